#!/bin/bash
# Nodes register with a real Consul that requires tokens, find each other there, and report their health.
#   consul_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
enter_namespaces "$@"
needs consul
begin_test consul "$(readlink -f "$1")"

export CONSUL_HTTP_ADDR=127.0.0.1:8511
api() { curl -fsS -H 'X-Consul-Token: root' "http://$CONSUL_HTTP_ADDR/v1/$1"; }
"$quadraft" cert "$folder/ca" agent 127.0.0.1 >/dev/null
start_consul() {
  consul agent -dev -bind 127.0.0.1 -http-port 8511 -hcl 'disable_update_check = true' \
    -hcl "ports { https = 8512 } verify_incoming_https = true ca_file = \"$folder/ca/ca.crt\"" \
    -hcl "cert_file = \"$folder/ca/agent.crt\" key_file = \"$folder/ca/agent.key\"" \
    -hcl 'acl { enabled = true default_policy = "deny" tokens { master = "root" agent = "root" } }' >>"$folder/consul.log" 2>&1 &
  agent=$!
  eventually consul acl policy create -token root -name node \
    -rules 'service "rdf" { policy = "write" } node_prefix "" { policy = "read" }' >/dev/null 2>&1
  consul acl token create -token root -policy-name node | awk '/SecretID/ { print $2 }' >"$folder/token.new"
}
start() { # NODE FLAG...
  run_node "$1" --node "$1" --listen "127.0.0.$1:7001" --http "0.0.0.0:800$1" --insecure --data "$folder/data$1" \
    --discover consul:rdf --consul-token-file "$folder/token" "${@:2}"
}
health_is() { # THE_STATES_OF_THE_NODES
  [ "$(api health/service/rdf | from_json '*sorted(e["Service"]["Meta"]["node"] + ":" + c["Status"] for e in it for c in e["Checks"] if c["ServiceID"])')" = "$1" ]
}

start_consul
echo wrong >"$folder/token"
for node in 1 2 3; do start $node --founders 1,2,3 --replicas 3; done
eventually grep -q 'the node is not registered: .* HTTP 403 .* --consul-token-file' "$folder/1.log"
# With this token the nodes register, but Consul lists none of them.
consul acl policy create -token root -name blind -rules 'service "rdf" { policy = "write" }' >/dev/null
consul acl token create -token root -policy-name blind | awk '/SecretID/ { print $2 }' >"$folder/token"
eventually grep -q 'does not list it.*node_prefix' "$folder/1.log"
mv "$folder/token.new" "$folder/token"
eventually health_is "1:passing 2:passing 3:passing"

# A client that asks Consul gets an address at which the node answers, although it listens on all.
url=$(api 'health/service/rdf?passing' | from_json '"http://%(Address)s:%(Port)d" % it[1]["Service"]')
[ "$url" = http://127.0.0.2:8002 ] || fail "Consul has the address $url"
"$quadraft" update -e "$url" 'INSERT DATA { <urn:a> <urn:p> 1 }' >/dev/null

"$quadraft" node drain 3 -e "$url" >/dev/null
eventually health_is "1:passing 2:passing 3:critical"
api health/checks/rdf | grep -q 'drain' || fail "the check does not say why the node is not ready"
stop_node 3
health_is "1:passing 2:passing" || fail "a node that has stopped is still registered"

# A node of another cluster shares the service's name, and is not greeted. It reaches the agent over TLS.
CONSUL_HTTP_ADDR=127.0.0.1:8512 CONSUL_HTTP_SSL=1 CONSUL_CACERT=$folder/ca/ca.crt \
  CONSUL_CLIENT_CERT=$folder/ca/agent.crt CONSUL_CLIENT_KEY=$folder/ca/agent.key start 4 --cluster-name other
eventually health_is "1:passing 2:passing 4:passing"

# The agent comes back without its state.
kill -9 "$agent"
start_consul
mv "$folder/token.new" "$folder/token"
eventually health_is "1:passing 2:passing 4:passing"
! grep 'found 127.0.0.4' "$folder/1.log" || fail "a node of another cluster was greeted"
! grep -r "$(cat "$folder/token")" "$folder"/[1-4].log || fail "the token is in a log"

# A node stops even if the agent does not answer.
kill -STOP "$agent"
stop_node 4
! "$quadraft" start --node 1 --listen 127.0.0.1:1 --http 127.0.0.1:2 --data "$folder/x" --discover 'consul:a b' 2>"$folder/error.log" || fail "a wrong name was accepted"
grep -q 'expected consul:SERVICE' "$folder/error.log" || fail "the error does not name the form"
echo "consul: ok with $(consul version | head -n 1)"
