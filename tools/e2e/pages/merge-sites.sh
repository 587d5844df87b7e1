# The hub is the usual cluster, and the ship a lone node at the addresses of node 4.
set_up() {
  found_cluster 3
  start_alone 4 "$folder/data4"
  eventually is_finalized
  eventually is_finalized 4
  local graph=urn:quadraft:merge:stock
  quadraft merge create "$graph" --sum urn:count >/dev/null
  quadraft update "INSERT DATA { GRAPH <$graph> { <urn:lamp> <urn:count> 10 } }" >/dev/null
  quadraft merge join "$graph" --peer "$(url 1)" --every 5s -e "$(url 4)" >/dev/null
}
