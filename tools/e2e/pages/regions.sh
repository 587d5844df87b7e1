# The page starts the first founder, and the other two lie in other regions.
set_up() {
  new_cluster 3 1 3
  start_node 2 --region eu-central
  start_node 3 --region us-east
}
