# Only an elastic cluster builds a key index.
set_up() {
  new_cluster 3 3 3
  found_cluster 3
  quadraft update 'INSERT DATA { <urn:ada> <http://xmlns.com/foaf/0.1/mbox> <mailto:ada@example.org> }' >/dev/null
}
