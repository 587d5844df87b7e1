# The page exports and converts the default graph.
set_up() {
  found_cluster 3
  load_triples
}
