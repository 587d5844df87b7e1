#!/bin/bash
# The commands of docs/scaling-out.md on real processes: a cluster grows, takes two nodes, moves a shard, and shrinks again.
# Then `recover` makes one survivor a cluster by itself, and `member replace` replaces a lost disk.
#   scaling_test.sh QUADRAFT [--older]
# With --older, it also checks that release eacbf9c refuses the recovered folder.
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test scaling "$1"
pick() { "$quadraft" "${@:2}" -o json | python3 -c "import json, sys; page = json.load(sys.stdin); print($1)"; } # expression, command

yields() { # value, expression, command
  pick "${@:2}" >"$folder/said.log" 2>&1 && [ "$(cat "$folder/said.log")" = "$1" ]
}
bundles() { # number of nodes whose balance the bundle must have
  rm -f "$folder/bundle.zip"
  prints 0 'has [0-9]+ pages' debug zip "$folder/bundle.zip" && [ "$(python3 -m zipfile -l "$folder/bundle.zip" | grep -c balance.json)" = "$1" ]
}

export QUADRAFT_ENDPOINT

choose_kind 6
found_cluster 3
QUADRAFT_ENDPOINT=$(url 1)
"$quadraft" update "INSERT DATA { $(seq 60 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null
curl -fsS -X POST "$(url 1)/sessions" >/dev/null
eventually yields 60 'page[0]["quads"]' status
eventually yields True 'page["finalized"]' upgrade status
digest=$(pick 'page[0]["digest"]' status)

# Wrong use, and a cluster that is not elastic yet.
must_print 2 'number is missing' node decommission
must_print 2 'takes no number' node list 2
must_print 2 'SHARD --from NODE --to NODE' shard move 1 --from 2
must_print 2 'expected copies, decommission' balance pause everything
must_print 2 'one move' balance cancel
must_print 2 '0 is not a number above 0' node decommission 0
must_print 0 '^3 +live ' node list
must_print 1 'cluster grow' shard split 1
eventually prints 0 'Nothing blocks that' cluster grow --replicas 3
must_print 1 'need as many nodes' cluster grow --replicas 4
must_print 1 'not elastic' balance status
must_print 0 'has 6 shards on 3 nodes' cluster grow --replicas 3 --yes
must_print 1 'Blocked: only 2 nodes would remain' node decommission 3 --dry-run

# Two nodes join, and get nothing while the balancer is paused.
must_print 0 'Paused: size, load' balance pause size load
for node in 4 5; do
  start_node $node
  must_print 0 "^$node +(learner|voter)" member add $node "$(peer $node)"
  nodes_ready $node
  eventually prints 0 "^$node +live .* 0 +0 +0 B" node list
done
eventually prints 0 'size +.*paused' balance status
eventually yields "60 $digest 1 0" 'page[0]["quads"], page[0]["digest"], page[0]["sessions"]["open"], page[0]["local"]["replicas"]' status -e "$(url 5)"
eventually yields '6 60' 'len(page), sum(shard["quads"] for shard in page)' shard list -e "$(url 5)"

must_print 0 'Shard 2 has moved from node 1 to node 4' shard move 2 --from 1 --to 4
eventually prints 0 '^2 .* 2,3,4 ' shard list
must_print 1 'no copy of shard 2' shard move 2 --from 1 --to 5
must_print 1 'move 99 is not running' balance cancel 99
eventually bundles 5

# A decommission says what blocks it and why it waits, and can be taken back.
must_print 1 'Blocked together: only 2 nodes' node decommission 1 2 3
must_print 0 'Paused: decommission' balance pause decommission
eventually prints 1 'waiting.*paused' node decommission 4 --wait 1
eventually prints 0 '^4 +decommissioning' node list
must_print 0 'Node 4 stays' node recommission 4
must_print 0 'balanced' balance resume

# The node that is asked leaves, and the command follows the others.
must_print 0 'Node 1 has left the cluster' node decommission 1
eventually prints 1 'has left the cluster' query --timeout 1 --consistency local 'ASK { ?s ?p ?o }'
eventually prints 0 '^1 +[^ ]+ +left' status -e "$(url 1)"
QUADRAFT_ENDPOINT=$(url 5)
must_print 1 'cannot be used again' member add 1 "$(peer 1)"
must_print 0 'system group' member remove 2
[ "$(pick '[(node["node"], node["replicas"]) for node in page["nodes"]]' node list)" = '[(3, 6), (4, 6), (5, 6)]' ] || fail "the nodes that remain"
eventually prints 0 "${digest:0:12} +6 +60" status
# The others may have committed the last changes without node 5, which is to be recovered below.
knows_members() { [ "$(curl -fsS "$(url 5)/members" | grep -o '"id"' | wc -l)" = 3 ]; }
eventually knows_members
must_print 0 '\b1830\b' query 'SELECT (SUM(?o) AS ?sum) { ?s <urn:p> ?o }'

recover_alone() { # node, the sum of all objects
  kill_nodes
  must_print 0 'is sound' fsck "$folder/data$1"
  must_print 0 'a cluster by itself now' recover --data "$folder/data$1" --yes
  run_node "$1" --node "$1" --listen "$(peer "$1")" --http "$(http "$1")" --data "$folder/data$1"
  nodes_ready "$1"
  QUADRAFT_ENDPOINT=$(url "$1")
  "$quadraft" update 'INSERT DATA { <urn:a> <urn:p> 1 . <urn:b> <urn:p> 2 }' >/dev/null
  must_print 0 "\b$(($2 + 3))\b" query 'SELECT (SUM(?o) AS ?sum) { ?s <urn:p> ?o }'
}

# The only survivor has all shards. Those of the young cluster are in its log alone.
recover_alone 5 1830
must_print 0 "^5 +live .* $(peer 5)$" node list
must_print 1 'is that of node 5' member add 6 "$(peer 5)"

# A program from before elastic clusters would serve this folder without its quads.
if [ "${2:-}" = --older ] && find_release eacbf9c; then
  kill_nodes
  quadraft=$released must_print 1 'shards' start --node 5 --listen "$(peer 5)" --http "$(http 5)" --data "$folder/data5"
fi
delete_cluster
choose_kind 1 3
found_cluster 3
"$quadraft" update -e "$(url 2)" "INSERT DATA { $(seq 60 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null
must_print 0 '\b1830\b' query -e "$(url 2)" 'SELECT (SUM(?o) AS ?sum) { ?s <urn:p> ?o }'
eventually yields '1 60' 'page[0]["local"]["replicas"], page[0]["local"]["held_quads"]' status -e "$(url 2)"
recover_alone 2 1830

# Node 2 loses its disk, and node 4 replaces it at the same address.
delete_cluster
choose_kind 2 3
found_cluster 3
QUADRAFT_ENDPOINT=$(url 1)
"$quadraft" update "INSERT DATA { $(seq 60 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null
stop_node 2 KILL
peer_ports[4]=${peer_ports[2]}
start_node 4
must_print 0 "^4 .* $(peer 2) " member replace 2 4 "$(peer 2)" --timeout 60
eventually yields '2 60' 'page[0]["local"]["replicas"], page[0]["local"]["held_quads"]' status -e "$(url 4)"
echo "scaling: ok"
