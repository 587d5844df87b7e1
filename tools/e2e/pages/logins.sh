# The page starts its own nodes. The remote servers become an unused port of loopback.
set_up() { :; }

prepare() {
  new_cluster 1
  [[ $1 == *remote-logins* ]] || return 0
  replace sparql.example.org "$(http 9)"
  replace data.example.org "$(http 9)"
}
