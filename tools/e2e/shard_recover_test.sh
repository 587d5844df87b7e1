#!/bin/bash
# The commands of docs/recovery.md on real processes: a shard loses its majority, and then the system group does.
#   shard_recover_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test shard_recover "$1"
schedule=
trap 'end_processes $schedule' EXIT
stop() { for node; do stop_node "$node" KILL; done; }
has_all() { prints 0 '\b60\b' query -e "$(url "$1")" --consistency local "$count"; }
count='SELECT (COUNT(*) AS ?n) { ?s ?p ?o }'
export QUADRAFT_ENDPOINT

# Nodes 4 and 5 hold no shard.
choose_kind 2 3 4 5
found_cluster 5
QUADRAFT_ENDPOINT=$(url 4)
eventually prints 0 'Paused' balance pause size load merge
eventually prints 0 '' update "INSERT DATA { $(seq 60 | sed 's/.*/<urn:s&> <urn:p> & ./') }"
eventually has_all 3
must_print 2 'shard recover SHARD' shard recover
must_print 2 'with shard recover only' shard list --yes
eventually prints 1 'has a live majority' shard recover 1
must_print 1 'never been recovered' shard recover 1 --last

stop 1 2
eventually prints 0 'would be barred .*: 1, 2' shard recover 1
must_print 0 'Node 3 became the only voter' shard recover 1 --yes
must_print 0 'Shard 1 serves again' shard recover 1 --last

# The system group is lost while shard 2 still is.
stop 3 4 5
for node in 3 4 5; do must_print 0 'Wrote the report' recover --data "$folder/data$node" --report "$folder/$node.report"; done
cp "$folder/4.report" "$folder/shared.report"
must_print 0 'held the report of node 4' recover --data "$folder/data5" --report "$folder/shared.report"
must_print 1 'report of node 3 is missing' recover --data "$folder/data3" --with "$folder/4.report"
must_print 1 'no file that' recover --data "$folder/data3" --with "$folder/3.log"
must_print 1 'start them as they are' recover --data "$folder/data3" --with "$folder"/{3,4,5}.report --yes
must_print 0 'will need .quadraft shard recover.: 2' recover --data "$folder/data3" --with "$folder/3.report"
must_print 0 'belongs to the cluster recovered-' recover --data "$folder/data3" --with "$folder/3.report" --yes
must_print 1 'has changed since' recover --data "$folder/data3" --with "$folder/3.report" --yes
start_node 3
QUADRAFT_ENDPOINT=$(url 3)
nodes_ready 3
eventually prints 0 'Shard 2 serves again' shard recover 2 --yes
eventually prints 0 '[0-9]{10}' update 'INSERT DATA { <urn:new> <urn:p> 1 }'
must_print 0 '\b61\b' query "$count"
# In a new cluster, a running schedule goes on with increments after a recovery.
delete_cluster
choose_kind 1 3 4 5
found_cluster 5
QUADRAFT_ENDPOINT=$(url 4)
eventually prints 0 '' update 'INSERT DATA { <urn:before> <urn:p> 1 }'
eventually prints 0 '\b1\b' query -e "$(url 3)" --consistency local "$count"
"$quadraft" backup schedule "$folder/backups" --every 3600 >"$folder/schedule.log" 2>&1 &
schedule=$!
eventually grep -q 'backup 1 is whole' "$folder/schedule.log"
stop 1 2
eventually prints 0 'Shard 1 serves again' shard recover 1 --yes
eventually grep -q 'backup 2 is whole' "$folder/schedule.log"
eventually prints 0 '' update 'INSERT DATA { <urn:after> <urn:p> 1 }'
kill "$schedule"
wait "$schedule" || fail "the schedule has not archived everything: $(cat "$folder/schedule.log")"
schedule=
must_print 0 ': 2 quads' backup verify "$folder/backups" --scratch "$folder"
echo "shard_recover: ok"
