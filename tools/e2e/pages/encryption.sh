# The page restarts node 1 twice with new flags, and the fixture does that for all three nodes.
set_up() {
  found_cluster 3 --audit changes
  load_triples
}

restart_all() { # FLAG...
  local node
  for node in "${nodes[@]}"; do
    stop_node "$node"
    start_node "$node" "$@"
    nodes_ready
  done
}

prepare() {
  case $1 in
    *"serve --node 1 --peers ..."*) replace 'serve --node 1 --peers ...' restart_all ;;
  esac
}

check_end() {
  [ ! -e data1/keyring ] || fail "node 1 still has a keyring"
  restart_all
}
