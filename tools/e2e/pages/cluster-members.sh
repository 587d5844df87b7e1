# Nodes 4 to 6 wait to be added.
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

prepare() {
  case $1 in
    *"member add 4"*)
      start_node 4
      start_node 5 --witness
      start_node 6
      for node in 4 5 6; do await_live "$node"; done
      E=$(url 2),$(url 3)
      export QUADRAFT_ENDPOINT=$E
      ;;
    *)
      before 'quadraft member update' move_node_4
      # A transfer to the node that already leads is an error.
      before 'quadraft member transfer' 'eventually let_node_3_lead'
      ;;
  esac
}
