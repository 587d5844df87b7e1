# The last step starts a node of its own, which may reach only an address on loopback.
mkdir -p srv/rdf

prepare() {
  case $1 in
    serve*)
      new_cluster 1
      replace HOST "$(http 9)"
      ;;
  esac
}
