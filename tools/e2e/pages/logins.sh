# The page starts its own node. The remote servers become an unused port of loopback.
set_up() { :; }

prepare() {
  replace sparql.example.org "$(http 9)"
  replace data.example.org "$(http 9)"
}
