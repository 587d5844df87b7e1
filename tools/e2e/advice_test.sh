#!/bin/bash
# What the commands do and say after an operator's slips: endpoints that are followers or dead, a
# restore that is interrupted or has the wrong token, and a partition plan that is gone or outdated.
#   advice_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test advice "$1"
pids=()
trap 'end_processes "${pids[@]}"' EXIT

omits() { if grep -q -- "$1" "$folder/out"; then fail "did not expect '$1' in: $(cat "$folder/out")"; fi; }
refused() { if "$quadraft" "$@" >"$folder/out" 2>&1; then fail "$* is not refused"; fi; }

choose_kind 1
found_cluster 3
works --version
says '^state: format 7'
says '^cluster: formats up to [0-9]'
works update -e "$all" 'INSERT DATA { <urn:a> <urn:p> 1 }'
unset "${!AWS_@}"
export HOME=$folder AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret AWS_ENDPOINT_URL=http://127.0.0.1:${spare_ports[0]}/gateway
python3 "$here/lib/s3_mock.py" "${spare_ports[0]}" key secret >"$folder/mock.log" 2>&1 &
pids+=($!)
eventually curl -s -o /dev/null "$AWS_ENDPOINT_URL"
works backup create s3://stalling/a -e "$all"
works backup create "$folder/place" -e "$all"

# Only the leader can judge a change of the members, and at least two of these nodes are followers.
for node in "${nodes[@]}"; do
  refused member update 3 "$(peer 3)" -e "$(url "$node")"
  says 'nothing would change'
done

# The dead nodes come last among the endpoints, and must not hide the answer of the live one.
stop_node 2 KILL
stop_node 3 KILL
leaderless() { ! curl -fsS "$(url 1)/status" | grep -q '"leader": [1-9]'; }
eventually leaderless
refused update -e "$all" --timeout 2 'INSERT DATA { <urn:b> <urn:p> 1 }'
says '^quadraft: .*leader'
says "^  $(http 3): cannot connect"
omits 'is the cluster running'
refused member transfer 2 -e "$all" --timeout 1
says '^quadraft: node 1 knows no leader'
says "^  $(http 2): cannot connect"
delete_cluster

# The first admin's token is refused before the cluster is closed.
choose_kind 2 1
found_cluster 1 --auth required
eventually test -s "$folder/data1/admin-token"
token=$(cat "$folder/data1/admin-token")
QUADRAFT_TOKEN=$token refused backup restore "$folder/place" --into "$all"
says 'nothing was done: .*quadraft user add NAME --role admin'
omits 'restore is unfinished'
QUADRAFT_TOKEN=qr_first-admin_0123 refused backup restore "$folder/place" --into "$all"
says "each node has its own first admin's token"
echo a-long-enough-password >"$folder/password"
QUADRAFT_TOKEN=$token works user add root --role admin --password-file "$folder/password" -e "$all"
QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password works query -e "$all" 'ASK { ?s ?p ?o }'
delete_cluster

plan=$folder/plan.json
erases() { # The plan, which names both urn:gone and urn:kept.
  echo "$1" >"$plan"
  found_cluster 1 --partitioner "$plan"
  works update -e "$all" 'INSERT DATA { <urn:gone> <urn:gone> 1 .
    GRAPH <urn:g> { <urn:kept> <urn:kept> 1 . <http://localhost/a/b> <urn:p> 1 } }'
  works update -e "$all" 'DELETE DATA { <urn:gone> <urn:gone> 1 }'
  works compact --erase -e "$all"
}
lists_gone() {
  says '^NOT erased'
  [ "$(grep '^  "' "$folder/out")" = '  "urn:gone"' ] || fail "the unused IRIs of $(cat "$plan"): $(cat "$folder/out")"
}
is_redacted() {
  omits 'NOT erased'
  curl -fsS "$(url 1)/partitioner" | grep '"redacted"' | grep -qv urn: || fail "the plan is not redacted"
}
erases '{"by": "range", "splitters": ["urn:gone", "urn:h ", "urn:kept"]}'
lists_gone
for text in '{"by": "hybrid", "families": [{"buckets": 8192}, {"buckets": 8192, "predicates": ["urn:gone", "urn:kept"]}]}' \
  '{"by": "locality", "segments": 1, "prefixes": {"urn:gone": [0, 9], "urn:kept": [10, 19], "http://localhost/a": [9000, 9009]}}'; do
  # A cluster that release 3195bf9c has founded keeps its plan until the finalization.
  if find_release 3195bf9c; then
    delete_cluster
    quadraft=$released erases "$text"
    stop_nodes
    for node in "${nodes[@]}"; do start_node "$node"; done
    nodes_ready
    works compact --erase -e "$all"
    lists_gone
    works upgrade finalize -e "$all"
    works compact --erase -e "$all"
    is_redacted
  fi
  delete_cluster
  erases "$text"
  is_redacted
done

# Only a new folder needs the plan's file.
stop_node 1 KILL
rm "$plan"
refused start --data "$folder/new" --replicas 1 --partitioner "$plan"
says 'plan.json is missing'
start_node 1
nodes_ready
[ "$(curl -fsS "$all/partitioner" | from_json 'it["by"]')" = locality ] || fail "the cluster has lost its plan"

# This bucket does not send the first piece, so the restore stays unfinished until it is ended.
works update -e "$all" 'DROP ALL'
"$quadraft" backup restore s3://stalling/a --into "$all" >"$folder/restore.log" 2>&1 &
restore=$!
pids+=("$restore")
eventually grep -q stalls "$folder/mock.log"
kill "$restore"
if wait "$restore"; then fail "an interrupted restore has succeeded"; fi
grep -q 'the cluster stays closed' "$folder/restore.log" || fail "the interrupted restore does not say what follows"
refused query -e "$all" 'ASK { ?s ?p ?o }'
works backup restore s3://stalling/a --into "$all"

# A move reports its outcome.
cluster_flags=()
start_node 2
works member add 2 "$(peer 2)" -e "$all"
works balance pause -e "$all"
nodes_ready 2
moved() {
  local from
  from=$(curl -fsS "$all/shards" | from_json 'it[0]["voters"][0]')
  "$quadraft" shard move 1 --from "$from" --to $((3 - from)) -o json -e "$all" >"$folder/out" 2>/dev/null
}
eventually moved
says '"outcome": "done"'
says '"shard": 1'
echo "advice: ok"
