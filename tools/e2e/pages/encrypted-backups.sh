# The cluster has data to back up.
set_up() {
  found_cluster 3
  load_triples
}
