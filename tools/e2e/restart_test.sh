#!/bin/bash
# Leaders are told to stop, one after the other, while clients write through all three nodes: no client sees an error, or is left in doubt.
#   restart_test.sh QUADRAFT [CLIENTS [RESTARTS]]
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
clients=${2:-8}
restarts=${3:-5}
folder=${TEST_TMPDIR:?}/restarts
mkdir -p "$folder"
three_places
pids=()
writers=
trap 'end_processes "${pids[@]}" $writers' EXIT

start() {
  "$quadraft" start --node "$1" --peers "$peers" --shards "$shards" --http "$(http "$1")" --data "$folder/$1" >>"$folder/$1.log" 2>&1 &
  pids[$1]=$!
}
for node in 1 2 3; do start "$node"; done
for node in 1 2 3; do ready "http://$(http "$node")"; done

python3 "$(dirname "$0")/lib/real_writers.py" "$(http 1),$(http 2),$(http 3)" "$clients" "$folder/stop" >"$folder/outcome" &
writers=$!

leader_now() { "$quadraft" member list -e "$all" -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["leader"])'; }
for _ in $(seq "$restarts"); do
  sleep 0.5
  leader=$(leader_now)
  kill "${pids[leader]}"
  wait "${pids[leader]}" || fail "node $leader did not end well"
  start "$leader"
  ready "http://$(http "$leader")"
done

# Out of service and back, without a stop.
drained=$(leader_now)
"$quadraft" node drain -e "http://$(http "$drained")" >/dev/null || fail "node $drained is not drained"
[ "$(leader_now)" -ne "$drained" ] || fail "node $drained still leads"
if curl -fsS "http://$(http "$drained")/readyz" >/dev/null 2>&1; then fail "node $drained is ready while it is drained"; fi
"$quadraft" node undrain -e "http://$(http "$drained")" >/dev/null
ready "http://$(http "$drained")"
touch "$folder/stop"
wait "$writers"
writers=
read -r done errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "$errors errors beside $done writes: $(tail -n +2 "$folder/outcome")"
[ "$done" -gt 0 ] || fail "nothing was written"
held=$("$quadraft" query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/n> ?o }' | tail -n 1 | tr -d '\r')
[ "$held" -eq "$done" ] || fail "$done writes acknowledged, $held there"
echo "restarts: ok, $done writes of $clients clients through $restarts restarts of leaders, no error"
