#!/bin/bash
# A DROP ALL that replaces the shards' spaces leaves a saga in place, and its history outlasts
# kill -9. A backup then carries the saga into a folder and into a running cluster.
#   large_drop_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test large_drop "$1"

run() { "$quadraft" "$@" -e "$endpoint"; }
update() { run update "$1" | sed 's/.*"log_index": //; s/}//'; }
count() {
  run query -o csv "$@" 'SELECT (COUNT(*) AS ?n) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }' |
    tr -d '\r' | tail -1
}
has_saga() { run saga show note 1 2>&1 | grep ': done' >/dev/null; }

found_cluster 3
endpoint=$(url 1)
eventually is_finalized
echo '{"steps": [{"name": "one", "do": {"update": "INSERT DATA { <urn:a> <urn:p> 0 }"}}]}' >"$folder/note.json"
run saga define note "$folder/note.json" >/dev/null
run saga start note 1 '{}' --wait 30 >/dev/null
expect "the quads of users" "$(count)" 1

# A shard moves to a new space when it loses 100,000 quads.
quads=$((105000 * ${QUADRAFT_TEST_SHARDS:-1}))
seq "$quads" | sed 's|.*|<urn:s&> <urn:p> "&" .|' >"$folder/data.nt"
run load "$folder/data.nt" >/dev/null 2>&1
before=$(update 'INSERT DATA { <urn:b> <urn:p> 0 }')
run update 'DROP ALL' | grep "\"deleted\": $((quads + 2))," >/dev/null || fail "DROP ALL has another count"
update 'INSERT DATA { <urn:c> <urn:p> 0 }' >/dev/null

for node in "${nodes[@]}"; do stop_node "$node" KILL; done
for node in "${nodes[@]}"; do start_node "$node"; done
nodes_ready
eventually has_saga
expect "the present" "$(count)" 1
expect "the moment before DROP ALL" "$(count --at "$before")" $((quads + 2))

run backup create "$folder/backups" >/dev/null
for node in "${nodes[@]}"; do stop_node "$node" KILL; done
"$quadraft" backup restore "$folder/backups" --data "$folder/restored" >/dev/null
start_alone 1 "$folder/restored"
eventually has_saga
expect "the restored folder" "$(count)" 1
stop_node 1 KILL

start_alone 1 "$folder/elastic" --replicas 1 --shards 2
eventually is_finalized
"$quadraft" backup restore "$folder/backups" --into "$endpoint" >/dev/null
eventually has_saga
expect "the restored cluster" "$(count)" 1
