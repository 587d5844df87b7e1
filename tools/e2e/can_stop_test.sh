#!/bin/bash
# `node can-stop` and `status` tell the truth while nodes stop and return.
#   can_stop_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test can-stop "$1"
waiter=
trap 'end_processes $waiter' EXIT

# Waits until `status`, asked of node 1, prints a line that matches the pattern.
await_status() { # PATTERN
  local output
  for _ in $(seq 60); do
    output=$("$quadraft" status -e "$(url 1)" "${@:2}" 2>&1) || fail "status failed: $output"
    if grep -Eq "$1" <<<"$output"; then return; fi
    sleep 0.5
  done
  fail "status does not say $1: $output"
}

found_cluster 3
first=${nodes[-1]} second=${nodes[-2]}
must_print 2 'the number of one node' node can-stop -e "$all"
must_print 0 "^node $first can stop" node can-stop "$first" --wait 30 -e "$all"

stop_node "$first" KILL
must_print 1 "^shards? 1.* would have no majority: node $first does not answer" \
  node can-stop "$second" -e "$(url "$first"),$all"
must_print 1 '"can_stop": false' node can-stop "$second" --wait 1 -o json -e "$all"
must_print 1 'it is not known whether' node can-stop "$second" -e "$(url "$first")"
await_status '^quadraft: the cluster is degraded'
await_status "^quadraft: node $first .* is silent"
await_status "^$first +- +silent" --all

"$quadraft" node can-stop "$second" --wait 60 -e "$all" >"$folder/waiter.log" 2>&1 &
waiter=$!
start_node "$first"
wait "$waiter" || fail "can-stop does not notice that node $first is back"
waiter=
await_status '"state": "well"' -o json

stop_node "$first" KILL
stop_node "$second" KILL
await_status '^quadraft: the cluster is unavailable'
[ -z "$elastic" ] || await_status '3 shards \(1, 2 and 3\) have no majority of live replicas'
echo "can-stop: ok"
