# Nodes 2 and 3 hold all shards, so the loss of one spares only the system group.
set_up() { :; }

prepare() {
  new_cluster 3 3 2 1
  found_cluster 3
  load_triples
  stop_node 3 KILL
  eventually quadraft shard recover 2
}
