# The page's blocks are separate examples, so this creates the nodes and shards that each one names.
set_up() {
  new_cluster 3 1 3
  start_node 2
  start_node 3
}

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

shard_at() { # POSITION
  quadraft shard list | awk 'NR > 1 { print $2 + 0, $1 }' | sort -n | awk -v n="$1" 'NR == n { print $2 }'
}

prepare() {
  [[ $1 != *"balance cancel"* ]] || replace '$Q balance cancel' 'refused $Q balance cancel'
  case $1 in
    *"cluster grow"*)
      new_cluster 3 1
      found_cluster 3
      load_triples
      ;;
    *"decommission 4 5"*)
      add_node 5
      replace '$Q node recommission' 'refused $Q node recommission'
      ;;
    *"decommission 3"*)
      add_node 6
      stop_node 3 KILL
      QUADRAFT_ENDPOINT=$(url 1)
      ;;
    *"shard move"*)
      quadraft balance pause zone size load
      add_node 7
      replace 'move 5' "move $(shard_at 1)"
      ;;
    *"shard split"*)
      replace 'split 5' "split $(shard_at 1)"
      replace 'merge 5 9' 'merge "$(shard_at 1)" "$(shard_at 2)"'
      ;;
  esac
}
