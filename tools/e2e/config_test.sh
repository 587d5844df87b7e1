#!/bin/bash
# Settings of real nodes: where they come from, changes while a node runs, and those of the whole cluster.
#   config_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test config "$1"
plan_cluster 3

value() { # node, setting: its value and where that comes from
  "$quadraft" config show -e "http://$(http "$1")" -o json |
    from_json '*[(r["value"], r["origin"]) for r in it if r["name"] == sys.argv[1]][0]' "$2"
}

cat >"$folder/node1.toml" <<TOML
node = 1
peers = "$peers"
http = "$(http 1)"
data = "$folder/data1"
query-timeout = 7
query-memory-mb = 100
log-format = "json"
log-file = "$folder/node1.json"
shards = $shards
TOML
[ -z "$elastic" ] || printf 'replicas = %d\nweight = 0\n' "$replicas" >>"$folder/node1.toml"
"$quadraft" config check "$folder/node1.toml" >/dev/null || fail "the file is good"
QUADRAFT_QUERY_MEMORY_MB=200 QUADRAFT_SPILL_MB=300 run_node 1 --config "$folder/node1.toml" --query-memory-mb 250
for node in "${nodes[@]:1}"; do start_node "$node"; done
nodes_ready

expect "a flag counts most" "$(value 1 query-memory-mb)" "250 --query-memory-mb"
expect "then a variable" "$(value 1 spill-mb)" "300 QUADRAFT_SPILL_MB"
expect "then the file" "$(value 1 query-timeout)" "7 $folder/node1.toml:5"
expect "then the default" "$(value 1 priority)" "100 default"

# A file with an error changes nothing; a good one all that may change now.
sed -i 's/^query-timeout = 7/query-timeout = 8\nlog-level = "loud"/; s/^query-memory/priority = 5\nquery-memory/' "$folder/node1.toml"
if "$quadraft" config reload -e "http://$(http 1)" 2>"$folder/error"; then fail "a wrong file was taken"; fi
grep -q 'node1.toml:6.*log-level.*"loud".*one of debug' "$folder/error" || fail "the error should say where and what: $(cat "$folder/error")"
expect "nothing has changed" "$(value 1 query-timeout)" "7 $folder/node1.toml:5"
sed -i 's/"loud"/"debug"/' "$folder/node1.toml"
expect "a reload says what waits" "$("$quadraft" config reload -e "http://$(http 1)" | tr '\n' ';')" "changed: log-level, query-timeout;waits for a restart: priority;"
expect "the new value" "$(value 1 query-timeout)" "8 $folder/node1.toml:5"
sed -i 's/^query-timeout = 8/query-timeout = 9/' "$folder/node1.toml"
kill -HUP "${node_pids[1]}"
for _ in $(seq 50); do
  [ "$(value 1 query-timeout)" = "9 $folder/node1.toml:5" ] && break
  sleep 0.1
done
expect "SIGHUP does the same" "$(value 1 query-timeout)" "9 $folder/node1.toml:5"

# The log goes on in a new file when the old one was moved away; each line is JSON.
mv "$folder/node1.json" "$folder/node1.json.1"
sleep 1.1
kill -HUP "${node_pids[1]}"
for _ in $(seq 50); do
  [ -s "$folder/node1.json" ] && break
  sleep 0.1
done
python3 - "$folder/node1.json.1" "$folder/node1.json" <<'PY' || fail "the log should be JSON lines"
import json, sys
lines = [[json.loads(line) for line in open(name)] for name in sys.argv[1:]]
assert lines[1] and all(set(l) == {"time", "level", "node", "message"} for part in lines for l in part), lines
assert lines[0][0]["message"].startswith("quadraft "), lines[0][0]
PY

# What the cluster says counts on every node, for queries, too, and outlives restarts.
"$quadraft" update -e "$all" 'INSERT DATA { GRAPH <http://e/g> { <http://e/s> <http://e/p> 1 } }' >/dev/null
count() { "$quadraft" query -e "http://$(http "$1")" -o csv 'SELECT (COUNT(*) AS ?n) { ?s ?p ?o }' | tail -n 1 | tr -d '\r'; }
expect "the default graph is empty" "$(count 2)" 0
"$quadraft" config set union-default-graph true -e "http://$(http 2)" >/dev/null
"$quadraft" config set service-allow http://a/sparql http://b/sparql -e "$all" >/dev/null
for node in "${nodes[@]}"; do
  expect "the cluster's value on node $node" "$(count $node)" 1
  expect "a list on node $node" "$(value $node service-allow)" "['http://a/sparql', 'http://b/sparql'] cluster"
done
if "$quadraft" config set http 1.2.3.4:5 -e "$all" 2>"$folder/error"; then fail "http is each node's own"; fi
grep -q "each node's own" "$folder/error" || fail "$(cat "$folder/error")"
if "$quadraft" config set query-timeout soon -e "$all" 2>"$folder/error"; then fail "no number"; fi
grep -q 'expected: number of s' "$folder/error" || fail "$(cat "$folder/error")"
stop_node 3
run_node 3 --node 3 --peers "$peers" --http "$(http 3)" --data "$folder/data3" # The folder knows the kind of its cluster.
nodes_ready 3
expect "after a restart" "$(count 3)" 1
"$quadraft" config unset union-default-graph -e "$all" >/dev/null
for node in "${nodes[@]}"; do expect "each node's own again" "$(value $node union-default-graph)" "False default"; done

# Clusters with different names keep apart.
run_node 9 --node 2 --peers "$peers" --cluster-name other --http 127.0.0.1:0 --data "$folder/other" --bind 127.0.0.1:0
for _ in $(seq 50); do
  grep -q "belongs to cluster 'other'" "$folder/node1.json" "$folder/3.log" && break
  sleep 0.1
done
grep -q "belongs to cluster 'other', but this node belongs to 'quadraft'" "$folder/node1.json" "$folder/3.log" || fail "a node of another cluster was not refused"
echo "config: ok"
