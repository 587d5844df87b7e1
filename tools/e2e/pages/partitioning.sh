# The page starts the first of three founders, and plans from node 9.
set_up() {
  triples 1000 >lubm.nt
  new_cluster 3 12 3
}

prepare() {
  case $1 in
    serve*) for node in 2 3; do start_node "$node" --partitioner plan.json; done ;;
    *"partition plan -e"*)
      start_alone 9 data9
      quadraft load -e "$(url 9)" lubm.nt
      ;;
  esac
}
