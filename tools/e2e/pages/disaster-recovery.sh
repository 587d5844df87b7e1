# Only nodes 4 and 5 of five survive.
set_up() { :; }

prepare() {
  new_cluster 5 3 5
  found_cluster 5
  load_triples
  kill_nodes
  quadraft recover --data data5 --report node5.report
  replace DIR data4
}
