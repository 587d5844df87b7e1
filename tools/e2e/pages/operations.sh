# The sections on members, TLS and restarts each get a cluster of their own.
move_node_4() {
  stop_node 4
  peer_ports[4]=${peer_ports[9]}
  start_node 4
  await_live 4
}

let_node_3_lead() {
  quadraft member transfer 3 -e "$E" || true
  [ "$(curl -s "$(url 2)/cluster" | from_json 'it.get("leader")')" = 3 ]
}

# Stands in for `ssh nodeN systemctl restart quadraft`.
ssh() {
  stop_node "${1#node}"
  start_node "${1#node}"
  nodes_ready "${1#node}"
}

prepare() {
  case $1 in
    *"member add"*)
      start_node 4
      start_node 5 --witness
      start_node 6
      for node in 4 5 6; do await_live "$node"; done
      before '$Q member update' move_node_4
      # A transfer to the node that already leads is an error.
      before '$Q member transfer' 'eventually let_node_3_lead'
      E=$(url 2),$(url 3)
      ;;
    *--tls-cert*)
      scheme=https ready_options=(--cacert certs/ca.crt)
      new_cluster 1
      ;;
    *can-stop*)
      scheme=http ready_options=()
      new_cluster 6
      found_cluster 6
      replace '--wait 3600' '--wait 60'
      replace '|| break' ''
      ;;
  esac
}
