#!/bin/bash
# Real nodes that share a secret instead of certificates: strangers stay out, and the secret changes
# under writes without a restart.
#   peer_secret_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/hardening.sh"
begin_test secret "$1"
writer=
trap 'end_processes $writer' EXIT
plan_cluster 3
old=$(new_secret) new=$(new_secret) third=$(new_secret)

hold() { write_private "$folder/secret$1" "${@:2}"; } # NODE SECRET...
reload() { hold "$@" && [[ $("$quadraft" config reload -e "$(url "$1")") == $'changed: peer-secret\n'* ]]; }
ask() { "$quadraft" query -e "$(url "$1")" -o csv "${@:2}"; }

hold 9 "$old"
chmod 644 "$folder/secret9"
start_refused 'chmod 600' --peer-secret "$folder/secret9"
hold 9 'a passphrase'
start_refused 'line 1: a secret is a line of 64' --peer-secret "$folder/secret9"
start_refused 'peer-secret: cannot read' --peer-secret "$folder/missing"

for node in "${nodes[@]}"; do hold "$node" "$old"; done
found_cluster 3 --peer-secret "$folder/secret{node}" --peer-strict
for node in "${nodes[@]}"; do
  handshakes=$(curl -fsS "$(url "$node")/metrics" | awk '/^quadraft_tls_handshakes_(post_quantum_)?total/ { print $2 }' | uniq)
  [[ $handshakes =~ ^[1-9][0-9]*$ ]] || fail "node $node does not always use a post-quantum group: $handshakes"
done
[ -z "$(curl -fsS "$(url 1)/metrics" | grep ^quadraft_certificate_ends)" ] || fail "these certificates do not end"
refused 'certificate required' curl -sS --max-time 30 --insecure "https://$(peer 1)/"

# The three steps of a change fail no update.
write_until_told() {
  local count=0
  until [ -e "$folder/enough" ]; do
    count=$((count + 1))
    curl -fsS -o /dev/null "$(url "${nodes[count % ${#nodes[@]}]}")/sparql" \
      --data-urlencode "update=INSERT DATA { <urn:s:$count> <urn:p> 1 }"
    echo $count >>"$folder/written"
  done
}
write_until_told &
writer=$!
has_written() { [ "$(wc -l <"$folder/written")" -ge "$1" ] || ! kill -0 "$writer"; }
eventually test -s "$folder/written"
for secrets in "$old $new" "$new $old" "$new"; do
  for node in "${nodes[@]}"; do
    # shellcheck disable=SC2086 # These are one or two words.
    reload "$node" $secrets || fail "the reload of node $node"
  done
  eventually has_written $(($(wc -l <"$folder/written") + 2 * ${#nodes[@]}))
done
touch "$folder/enough"
wait "$writer" || fail "an update failed during the change"
writer=
ask 1 'SELECT (COUNT(*) AS ?n) { ?s ?p ?o }' | grep "^$(tail -n 1 "$folder/written")\b" >/dev/null ||
  fail "updates were lost"

# A damaged file changes nothing.
hold 1 "${third:0:40}"
refused 'with nodes keep using the previous certificates: .*secret1, line 1' "$quadraft" config reload -e "$(url 1)"
ask 1 'ASK {}' >/dev/null || fail "a damaged file has cut node 1 off"

# Node 3 misses the next change. Its open connections end, and it returns once it has the secret.
for secrets in "$new $third" "$third $new" "$third"; do
  for node in "${nodes[@]}"; do
    # shellcheck disable=SC2086 # These are one or two words.
    [ "$node" = 3 ] || reload "$node" $secrets || fail "the reload of node $node"
  done
done
eventually "$quadraft" update -e "$(url 1)" 'INSERT DATA { <urn:later> <urn:p> 1 }' >/dev/null 2>&1
eventually grep -q "uses the peer secret [0-9a-f]\{8\}, which is not" "$folder/3.log"
! curl -fsS --max-time 2 "$(url 3)/sparql?query=ASK%7B%7D" >/dev/null 2>&1 || fail "node 3 is still heard"
hold 3 "$third"
kill -HUP "${node_pids[3]}"
knows_later() { ask 3 'ASK { <urn:later> ?p ?o }' | grep true >/dev/null; }
eventually knows_later

for page in settings metrics cluster log; do curl -fsS "$(url 1)/$page"; done >"$folder/pages"
! grep -rqe "$old" -e "$new" -e "${third:0:40}" --exclude=reserve "$folder"/{*.log,pages,data?} ||
  fail "a secret has left its file"
echo "peer secret: ok"
