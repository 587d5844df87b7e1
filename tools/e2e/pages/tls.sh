# The page starts its own node.
set_up() {
  scheme=https ready_options=(--cacert certs/ca.crt)
  new_cluster 1
}
