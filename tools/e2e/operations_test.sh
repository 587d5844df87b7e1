#!/bin/bash
# An operator uses the doctor, forecasts, events, tasks, dry runs and health checks of real nodes.
#   operations_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test operations "$1"

is_ready() { curl -fs -o /dev/null "$(url "$1")/readyz"; }
is_not_ready() { curl -s "$(url "$1")/readyz" | grep -q "$2"; }
metric_moves() { curl -s "$(url 2)/metrics" | grep -E "^$1 [0-9.]*[1-9]" >/dev/null; }

echo 'checks: []' >"$folder/checks.yml"
plan_cluster 3
cluster_flags=(--health-checks "$folder/checks.yml" --audit changes)
# Node 2 is cut off below. Once it had reconnected by itself, the balance would hand it a group.
follower=2
for node in "${nodes[@]}"; do start_node "$node" --priority $((node == follower ? 0 : 100)); done
nodes_ready
export QUADRAFT_ENDPOINT=$(url 1)
seq 3000 | sed 's/.*/<urn:s&> <urn:p> "&" ./' | "$quadraft" load --quiet --syntax nt -
must_print 0 'Nothing is unusual' doctor
must_print 0 '^2 +disk +[0-9.]+ [kMGT]B .* too few samples' forecast
"$quadraft" query -e "$(url 2)" 'ASK { ?s ?p ?o }' >/dev/null
for metric in 'quadraft_disk_written_bytes_total\{area="log"\}' quadraft_http_received_bytes_total quadraft_http_sent_bytes_total \
  quadraft_raft_election_timeout_seconds 'quadraft_query_phase_duration_seconds_count\{phase="plan"\}'; do
  metric_moves "$metric" || fail "$metric is zero"
done

# A query of node 2 is seen and cancelled through node 1.
"$quadraft" query -e "$(url 2)" 'SELECT (COUNT(*) AS ?n) { ?a ?p ?b . ?c ?q ?d . ?e ?r ?f FILTER(CONCAT(?b, ?d) != ?f) }' >/dev/null 2>&1 &
query=$!
eventually prints 0 '^2 +[0-9]+ .*COUNT' queries --all
must_print 0 cancelled queries cancel "$(awk 'NR == 2 { print $2 }' "$folder/said.log")" --node 2
! wait "$query" || fail "the query was not cancelled"

must_print 0 'nothing was changed' node drain 3 --dry-run
# A drained node stays unready, whereas a transfer of leadership makes it so only for a moment.
eventually is_ready 3
must_print 0 '^drained' node drain 3
is_not_ready 3 drain || fail "node 3 is still ready"
must_print 0 'in service' node undrain 3
must_print 0 'All nodes use 45 as query-timeout' config set query-timeout 45 --dry-run
must_print 0 '^query-timeout +60' config show
eventually prints 0 'dry-run=true.n45' audit export --data "$folder/data1"
must_print 0 '^expiry +idle' tasks --jobs
if [ -n "$elastic" ]; then
  must_print 0 'a new shard gets the buckets' shard split 1 --dry-run
  must_print 1 'elastic cluster changes its members by moves' member cancel 1
else
  "$quadraft" member add 9 "$(peer 9)" -e "$all" >/dev/null
  eventually prints 0 'members .* adds node 9' tasks
  change=$(awk '$2 == "members" { print $1 }' "$folder/said.log")
  must_print 0 'removes node 9' member cancel "$change" --dry-run
  must_print 0 'by node' member cancel "$change"
  ! prints 0 '^9 ' member list || fail "node 9 is still a member"
  must_print 1 'no change .* is under way' member cancel "$change"
  # A wrong address cuts a follower off, until that is undone.
  "$quadraft" member update "$follower" "$(peer 9)" -e "$all" >/dev/null
  sleep 3 # The leader would have dropped a complete change by now.
  must_print 0 "changes the address of node $follower" tasks
  must_print 0 "$(peer "$follower")" member cancel "$(awk '/changes the address/ { print $1 }' "$folder/said.log")"
fi

# A reload brings a check that fails until the data is there.
echo "checks: [{name: a, ask: 'SELECT * {}'}]" >"$folder/checks.yml"
must_print 1 'checks.yml: line 1: .*expected an ASK query' config reload
echo "checks: [{name: flag, ask: 'ASK { <urn:flag> ?p ?o }', every: 1s}]" >"$folder/checks.yml"
must_print 0 '^changed: health-checks' config reload
eventually is_not_ready 1 'check flag failed'
"$quadraft" update 'INSERT DATA { <urn:flag> <urn:p> 1 }' >/dev/null
eventually is_ready 1

stop_node 2
must_print 1 '^1. silent-node: No answer comes from node 2' doctor
start_node 2
nodes_ready 2
must_print 0 'Node 2 is stopping' events
must_print 0 'The health check flag of node 1 passes again' events
must_print 0 '^Earlier events: .* --before [0-9]+$' events --limit 1
must_print 0 '^20' events --before "$(awk 'END { print $NF }' "$folder/said.log")"
must_print 2 'expected a time' events --before yesterday
echo "operations: ok"
