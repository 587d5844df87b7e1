# The page starts the first of three founders, plans from node 9, and restores its backup.
set_up() {
  mkdir -p var/backups
  triples 1000 >lubm.nt
  new_cluster 3 12 3
}

prepare() {
  case $1 in
    serve*) for node in 2 3; do start_node "$node" --partitioner plan.json; done ;;
    *OLD_URL*)
      if [ ! -d data9 ]; then
        start_alone 9 data9
        quadraft load -e "$(url 9)" lubm.nt
      fi
      replace OLD_URL "$(url 9)"
      ;;&
    *NEW_URL*) replace NEW_URL "$(url 1)" ;;
  esac
}
