# The node has a settings file. The page's first check fails, since the graph is empty.
set_up() {
  touch quadraft.toml
  new_cluster 1
  found_cluster 1 --config quadraft.toml
}

lacks_vocabulary() { curl -s --no-fail "$(url 1)/readyz" | grep -q 'check vocabulary failed'; }
check_end() { eventually lacks_vocabulary; }
