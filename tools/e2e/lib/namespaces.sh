# Gives a test a network of its own, in which it may use any address and port and reaches nothing else.
# It is sourced after real_nodes.sh.
#
#   enter_namespaces "$@"
#   needs consul

PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}:${QUADRAFT_SERVERS:-}/../sbin

# Skips the test unless all these programs are there.
needs() { # PROGRAM...
  local program
  for program in "$@"; do
    command -v "$program" >/dev/null || skip "$program is not there (tools/test_services fetches it)"
  done
}

# Runs the test again in new namespaces for the network, mounts and processes, so that all its servers
# end with it. /run is empty there.
enter_namespaces() { # THE_TEST'S_ARGUMENT...
  if [ -z "${IN_NAMESPACES:-}" ]; then
    needs unshare ip
    unshare --net --mount true 2>/dev/null || skip "this user may make no network namespace"
    exec env IN_NAMESPACES=1 unshare --net --mount --pid --fork --mount-proc --kill-child bash "$0" "$@"
  fi
  mount -t tmpfs tmpfs /run
  ip link set lo up
}
