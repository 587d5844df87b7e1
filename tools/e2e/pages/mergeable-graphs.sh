# The hub is the usual cluster, and the ship a lone node at the addresses of node 4.
set_up() {
  found_cluster 3
  start_alone 4 "$folder/data4"
  eventually is_finalized
  eventually is_finalized 4
}
