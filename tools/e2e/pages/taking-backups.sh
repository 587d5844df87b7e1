# The cluster has data, and the schedule stops after its first report.
set_up() {
  mkdir -p srv
  found_cluster 3
  load_triples
}

prepare() {
  case $1 in
    *"--before 17"*) replace '--before 17' '--before 1' ;;
    *"backup schedule"*) replace quadraft 'until_it_prints backup quadraft' ;;
  esac
}
