# Node 9 is the empty elastic cluster that the first block restores into.
set_up() {
  mkdir -p srv var/lib
  found_cluster 3
  load_triples
  start_alone 9 data9 --replicas 1
  NEW=$(url 9)
}

prepare() {
  [[ $1 != *"--before 17"* ]] || replace '--before 17' '--before 1'
  case $1 in
    *"backup schedule"*)
      replace /var/lib/quadraft '/var/lib/quadraft >restore.log'
      replace '$Q backup schedule' 'until_it_prints backup $Q backup schedule'
      ;;
    *--cluster-name*)
      new_cluster 1
      replace restored-1d776e08 "$(grep -om 1 'restored-[0-9a-f]*' restore.log)"
      ;;
    *--replicas*)
      new_cluster 3 1 3
      start_node 2
      start_node 3
      ;;
  esac
}
