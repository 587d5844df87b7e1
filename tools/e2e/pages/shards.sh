# The page starts the first of three founders.
set_up() {
  new_cluster 3 7
  start_node 2
  start_node 3
}
