# The page starts its own node.
set_up() { new_cluster 1; }

check_end() {
  [ "$(grep -c 'peer secrets: this node uses' "$folder/1.log")" = 4 ] ||
    fail "the node has not taken over each step of the change"
}
