# The location has a backup and a schedule's archive. Each restore gets a new cluster.
set_up() {
  mkdir -p srv var/lib
  found_cluster 3
  load_triples
  quadraft backup create srv/backups >backup.log
  until_it_prints backup quadraft backup schedule srv/backups --every 3600
}

prepare() {
  case $1 in
    *--cluster-name*)
      new_cluster 1
      replace restored-1d776e08 "$(grep -om 1 'restored-[0-9a-f]*' restore.log)"
      ;;
    *--replicas*)
      new_cluster 3 1 3
      start_node 2
      start_node 3
      ;;
    *) replace /var/lib/quadraft '/var/lib/quadraft >restore.log' ;;
  esac
}
