#!/bin/bash
# TLS on real processes: nodes that talk to each other and to clients by TLS alone, with certificates of `quadraft cert`. curl, which
# has another library for it, is one of the clients. Node 3 answers only clients with a certificate.
#   tls_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test tls "$1"
certs=$folder/certs
scheme=https
plan_cluster 3
invitations=127.0.0.1:${spare_ports[0]}

for node in "${nodes[@]}"; do
  "$quadraft" cert "$certs" "n$node" 127.0.0.1 "node:$node" >"$folder/flags" || fail "cert"
  read -ra flags <"$folder/flags"
  flags+=(--peer-strict)
  [ "$node" = 3 ] && flags+=(--tls-client-ca "$certs/ca.crt")
  start_node "$node" "${flags[@]}" --tls-ca "$certs/ca.crt" --service-allow "$(url 2)/sparql"
done
export QUADRAFT_TLS_CA=$certs/ca.crt
"$quadraft" cert "$certs" alice >/dev/null || fail "a client's certificate"
ready_options=(--cacert "$certs/ca.crt" --cert "$certs/alice.crt" --key "$certs/alice.key")
nodes_ready
"$quadraft" update -e "$(url 1)" 'INSERT DATA { <http://e/a> <http://e/p> 1 }' >/dev/null

ask='SELECT ?o { SERVICE <'$(url 2)/sparql'> { <http://e/a> <http://e/p> ?o } }'
"$quadraft" query -e "$(url 1)" -o csv "$ask" >"$folder/answer" || fail "a query that asks another server by https"
grep -q '^1' "$folder/answer" || fail "its answer: $(cat "$folder/answer")"
QUADRAFT_TLS_CA='' "$quadraft" query -e "$(url 1)" 'ASK {}' 2>"$folder/refused" && fail "an authority that nobody named was believed"
grep -q "CERTIFICATE_VERIFY_FAILED" "$folder/refused" || fail "why not: $(cat "$folder/refused")"

curl -sS --cacert "$certs/ca.crt" "$(url 2)/sparql?query=ASK%7B%7D" -H 'accept: text/csv' >"$folder/answer" || fail "curl"
grep -q true "$folder/answer" || fail "the answer to curl: $(cat "$folder/answer")"
curl -sS --cacert "$certs/ca.crt" "$(url 2)/cluster" >"$folder/cluster.log"
[ "$(grep -c '"certificates": \[{"name": "clients", "ends": [1-9]' "$folder/cluster.log")" = ${#nodes[@]} ] || fail "each node should say when its certificates end"
curl -sS "http://$(http 2)/livez" | grep -q "use https://" || fail "plain http is not told what to do"

curl -sS --cacert "$certs/ca.crt" "$(url 3)/livez" 2>"$folder/refused" && fail "node 3 answers anybody"
grep -q "certificate required" "$folder/refused" || fail "what it says: $(cat "$folder/refused")"
curl -fsS --cacert "$certs/ca.crt" --cert "$certs/alice.crt" --key "$certs/alice.key" "$(url 3)/livez" >/dev/null || fail "alice is refused"
"$quadraft" query -e "$(url 3)" --tls-cert "$certs/alice.crt" --tls-key "$certs/alice.key" 'ASK {}' >/dev/null || fail "alice is refused by node 3"

# As `systemctl reload` does, or a terminal that is closed.
kill -HUP "${node_pids[1]}"
for _ in $(seq 100); do grep -q "reloaded" "$folder/1.log" && break; sleep 0.1; done
grep -q "certificates were reloaded" "$folder/1.log" || fail "SIGHUP reads no certificates"
curl -fsS --cacert "$certs/ca.crt" "$(url 1)/livez" >/dev/null || fail "SIGHUP ended node 1"

# A reload refuses a damaged certificate and that of another node.
reload_fails() { # REASON
  if "$quadraft" config reload -e "$(url 1)" 2>"$folder/refused"; then fail "a reload should say: $1"; fi
  grep -q "previous certificates: .*$1" "$folder/refused" || fail "the reload says: $(cat "$folder/refused")"
}
cp "$certs"/n1.{crt,key} "$folder"
echo junk >"$certs/n1.crt"
reload_fails "n1.crt is not a certificate"
for part in crt key; do cp "$certs/n2.$part" "$certs/n1.$part"; done
reload_fails "not for node:1"
cp "$folder"/n1.{crt,key} "$certs"
said=$("$quadraft" config reload -e "$(url 1)") || fail "the node's own certificate is refused"
[[ $said == changed:*tls-cert*tls-key* ]] || fail "the reload does not name the new files: $said"
said=$("$quadraft" config reload -e "$(url 1)") || fail "a further reload"
[[ $said == $'changed: nothing\n'* ]] || fail "a further reload names changes: $said"

# Another machine gets its certificate for an invitation, which is good once, and can talk to the others with it.
"$quadraft" cert invite "$certs" n5 127.0.0.1 node:5 --at "$invitations" >"$folder/invitation" 2>"$folder/invite.log" &
inviting=$!
until [ -s "$folder/invitation" ]; do sleep 0.05; done
read -r _ _ _ _ invitation <"$folder/invitation"
"$quadraft" cert join "$folder/other" "qi_00${invitation#qi_??}" 2>"$folder/refused" && fail "a guessed invitation"
grep -q "ask for another one" "$folder/refused" || fail "what it says: $(cat "$folder/refused")"
"$quadraft" cert join "$folder/other" "$invitation" >"$folder/flags" || fail "join"
wait "$inviting" || fail "the invitation was used: $(cat "$folder/invite.log")"
[ ! -e "$certs/n5.key" ] || fail "the key is the other machine's"
curl -fsS --cacert "$folder/other/ca.crt" --cert "$folder/other/n5.crt" --key "$folder/other/n5.key" "$(url 3)/livez" >/dev/null || fail "n5 is refused"
"$quadraft" cert list "$certs" | grep -q '^n5 .*node:5.* good' || fail "the list: $("$quadraft" cert list "$certs")"

# Whoever ends the wait leaves no key behind.
mkdir "$folder/passing"
TMPDIR=$folder/passing "$quadraft" cert invite "$certs" n6 --at "$invitations" >"$folder/invitation6" 2>/dev/null &
inviting=$!
until [ -s "$folder/invitation6" ]; do sleep 0.05; done
[ -n "$(ls "$folder/passing")" ] || fail "the test looks in the wrong place"
kill "$inviting"
wait "$inviting" && fail "nobody has used that invitation"
[ -z "$(ls "$folder/passing")" ] || fail "left behind: $(ls "$folder/passing")"

# Nobody without a certificate is heard where the nodes talk.
curl -sS --max-time 5 --cacert "$certs/ca.crt" "https://$(peer 1)/" 2>"$folder/refused" && fail "a stranger among the nodes"
grep -q "certificate required" "$folder/refused" || fail "what a stranger is told: $(cat "$folder/refused")"

stop_node 1 KILL
start_node 1 --tls-cert "$certs/n2.crt" --tls-key "$certs/n2.key" --peer-ca "$certs/ca.crt"
eventually grep -q "n2.crt the other nodes would refuse this node" "$folder/1.log"
echo "TLS: ok"
