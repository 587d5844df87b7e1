# The page's blocks are separate examples, so this creates the nodes and shards that each one names.
source "$here/pages/elastic_common.sh"

set_up() {
  new_cluster 3 1 3
  found_cluster 3
  load_triples
}

shard_at() { # POSITION
  quadraft shard list | awk 'NR > 1 { print $2 + 0, $1 }' | sort -n | awk -v n="$1" 'NR == n { print $2 }'
}

prepare() {
  [[ $1 != *"balance cancel"* ]] || replace 'quadraft balance cancel' 'refused quadraft balance cancel'
  case $1 in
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
