# The nodes have a settings file, which the page checks and reloads.
set_up() {
  printf '%s\n' 'node = 1' "peers = \"$peers\"" "http = \"$(http 1)\"" 'data = "data1"' >node.toml
  found_cluster 3 --config node.toml
}
