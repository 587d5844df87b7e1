# The page restarts six nodes.
set_up() {
  new_cluster 6
  found_cluster 6
}

# Stands in for `ssh nodeN systemctl restart quadraft`.
ssh() {
  stop_node "${1#node}"
  start_node "${1#node}"
  nodes_ready "${1#node}"
}

prepare() {
  replace '--wait 3600' '--wait 60'
  replace '|| break' ''
}
