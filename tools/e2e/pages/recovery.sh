# Each block gets a cluster that has suffered the loss that its section describes.
set_up() { :; }

prepare() {
  case $1 in
    *"shard recover"*)
      # Nodes 2 and 3 hold all shards, so the loss of one spares only the system group.
      new_cluster 3 3 2 1
      found_cluster 3
      load_triples
      stop_node 3 KILL
      eventually quadraft shard recover 2
      ;;
    *--report*)
      new_cluster 5 3 5
      found_cluster 5
      load_triples
      kill_nodes
      quadraft recover --data data5 --report node5.report
      replace DIR data4
      ;;
    *)
      new_cluster 3 1
      found_cluster 3
      ;;
  esac
}
