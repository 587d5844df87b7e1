#!/bin/bash
# Leaders are told to stop, one after the other, while clients write through all nodes: no client sees an error, or is left in doubt.
#   restart_test.sh QUADRAFT [CLIENTS [RESTARTS]]
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test restarts "$1"
clients=${2:-8}
restarts=${3:-5}
writers=
trap 'end_processes $writers' EXIT
found_cluster 3

python3 "$(dirname "$0")/lib/real_writers.py" "${all//http:\/\//}" "$clients" "$folder/stop" >"$folder/outcome" &
writers=$!

leader_now() { "$quadraft" member list -e "$all" -o json | from_json 'it["leader"]'; }
shard_leader() { "$quadraft" shard list -e "$all" -o json | from_json 'it[-1]["leader"]'; }
for round in $(seq "$restarts"); do
  sleep 0.5
  # With several shards, the leader of the members and the leader of the last shard take turns.
  if ((round % 2)); then leader=$(leader_now); else leader=$(shard_leader); fi
  stop_node "$leader"
  start_node "$leader"
  nodes_ready "$leader"
done

# Out of service and back, without a stop.
drained=$(leader_now)
"$quadraft" node drain -e "$(url "$drained")" >/dev/null || fail "node $drained is not drained"
[ "$(leader_now)" -ne "$drained" ] || fail "node $drained still leads"
if curl -fsS "$(url "$drained")/readyz" >/dev/null 2>&1; then fail "node $drained is ready while it is drained"; fi
"$quadraft" node undrain -e "$(url "$drained")" >/dev/null
ready "$(url "$drained")"
touch "$folder/stop"
wait "$writers"
writers=
read -r done errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "$errors errors beside $done writes: $(tail -n +2 "$folder/outcome")"
[ "$done" -gt 0 ] || fail "nothing was written"
held=$("$quadraft" query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/n> ?o }' | tail -n 1 | tr -d '\r')
[ "$held" -eq "$done" ] || fail "$done writes acknowledged, $held there"

# A node that is told twice does not wait for its workers. This query would run for an hour.
values="{ $(seq -s ' ' 1000) }"
endless="SELECT (SUM(?a * ?b * ?c * ?d) AS ?n) { VALUES ?a $values VALUES ?b $values VALUES ?c $values VALUES ?d $values }"
curl -s -o /dev/null "$(url 2)/sparql?timeout=3600000" --data-urlencode "query=$endless" &
writers=$!
until curl -fsS "$(url 2)/queries" | grep -q VALUES; do
  kill -0 "$writers" || fail "the endless query has ended"
  sleep 0.1
done
sleep 0.2
kill -INT "${node_pids[2]}"
stop_node 2
echo "restarts: ok, $done writes of $clients clients through $restarts restarts of leaders, no error"
