#!/bin/bash
# An operator's slips on real nodes: a node of another cluster is added, a node that has joined is
# restarted with --peers, and a node is started on an older copy of its folder.
#   slips_test.sh QUADRAFT
set -euo pipefail
quadraft=$(realpath "$1")
folder=${TEST_TMPDIR:?}/slips
source "$(dirname "$0")/lib/real_nodes.sh"
trap end_processes EXIT

insert() { "$quadraft" update -e "$1" "INSERT DATA { <urn:s$2> <urn:n> $2 }" >/dev/null; }
expect_numbers() { # URL NUMBERS
  local found
  found=$(curl -fsS "$1/sparql" -H 'accept: text/csv' --data-urlencode 'query=SELECT ?n { ?s <urn:n> ?n } ORDER BY ?n' | tr -d '\r' | tail -n +2 | xargs)
  [ "$found" = "$2" ] || fail "$1 has the numbers '$found' instead of '$2'"
}
await_line() { # FILE TEXT
  for _ in $(seq 200); do
    grep -qF "$2" "$1" && return
    sleep 0.1
  done
  fail "$1 does not say '$2'"
}
# The other cluster has the same name, and a node 1 of its own.
start_stranger() { # NODE SLOT
  "$quadraft" start --node "$1" --peers "1=$(peer 8),7=$(peer 7)" --http "$(http "$2")" --data "$folder/data$2" >>"$folder/$2.log" 2>&1 &
  node_pids[$2]=$!
}

found_cluster 3
insert "$all" 1
start_stranger 7 7
start_stranger 1 8
nodes_ready 7 8
insert "$(url 7)" 1000
await_line "$folder/data7/log/cluster" quadraft 2>/dev/null

if "$quadraft" member add 7 "$(peer 7)" -e "$all" >"$folder/said" 2>&1; then fail "a node of another cluster was added"; fi
grep -q "node 7 at $(peer 7) cannot be a member: it belongs to another cluster" "$folder/said" || fail "$(cat "$folder/said")"
if "$quadraft" member add 6 "$(peer 2)" -e "$all" >"$folder/said" 2>&1; then fail "a member's address was added again"; fi
insert "$(url 7)" 1001

# This node is new, and only its name for the cluster is wrong.
start_node 6 --cluster-name mistyped
eventually curl -s -o /dev/null "$(url 6)/readyz"
if "$quadraft" member add 6 "$(peer 6)" -e "$all" >"$folder/said" 2>&1; then fail "a node with another cluster name was added"; fi
grep -q "this cluster's --cluster-name" "$folder/said" || fail "$(cat "$folder/said")"
stop_node 6 KILL

# Nothing answers at that address while the node is added.
stop_node 7
"$quadraft" member add 7 "$(peer 7)" -e "$all" >/dev/null
start_stranger 7 7
await_line "$folder/7.log" "belongs to another cluster of the same name"
nodes_ready 7
insert "$all" 2
insert "$(url 7)" 1002
expect_numbers "$(url 7)" "1000 1001 1002"
expect_numbers "$(url 1)" "1 2"
stop_node 7
stop_node 8

start_node 5
"$quadraft" member add 5 "$(peer 5)" -e "$all" >/dev/null
nodes_ready 5
stop_node 5
nodes+=(5) peers+=,5=$(peer 5)
start_node 5
nodes_ready 5
expect_numbers "$(url 5)" "1 2"

stop_node 3
cp -a --sparse=always "$folder/data3" "$folder/older"
start_node 3
nodes_ready 3
insert "$(url 3)" 3
"$quadraft" config set query-timeout 99 -e "$(url 3)" >/dev/null
stop_node 3
mv "$folder/data3" "$folder/newest"
mv "$folder/older" "$folder/data3"
for _ in first second; do
  : >"$folder/3.log"
  start_node 3
  await_line "$folder/3.log" "older copy"
  if wait "${node_pids[3]}"; then fail "a node on an older copy ended with exit code 0"; fi
  grep -q "quadraft member replace 3" "$folder/3.log" || fail "the refusal gives no advice"
done
if "$quadraft" fsck "$folder/data3" >"$folder/said" 2>&1; then fail "fsck calls an older copy sound"; fi
grep -q "it is an older copy" "$folder/said" || fail "$(cat "$folder/said")"
insert "$(url 1)" 4

rm -r "$folder/data3"
mv "$folder/newest" "$folder/data3"
start_node 3
nodes_ready 3
expect_numbers "$(url 3)" "1 2 3 4"
