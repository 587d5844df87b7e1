# What the fixtures of the pages on elastic clusters share.

add_node() { # NODE
  start_node "$1"
  await_live "$1"
  quadraft member add "$1" "$(peer "$1")"
  nodes_ready "$1"
}

# The example names work that is over by then, so the cluster must understand and refuse it.
refused() { # COMMAND...
  local code=0
  "$@" || code=$?
  [ "$code" = 1 ]
}
