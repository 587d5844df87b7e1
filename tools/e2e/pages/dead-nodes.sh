# Node 3 is dead, and node 4 can take its replicas.
source "$here/pages/elastic_common.sh"

set_up() {
  new_cluster 3 1 3
  found_cluster 3
  load_triples
  add_node 4 >/dev/null
  stop_node 3 KILL
  QUADRAFT_ENDPOINT=$(url 1)
}
