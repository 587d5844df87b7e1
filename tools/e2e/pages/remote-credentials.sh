# The page starts its own node. The remote servers become an unused port of loopback.
set_up() { new_cluster 1; }

prepare() {
  replace sparql.example.org "$(http 9)"
  replace data.example.org "$(http 9)"
}
