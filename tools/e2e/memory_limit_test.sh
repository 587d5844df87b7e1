#!/bin/bash
# A node stays up under a hard memory limit while greedy queries, a load and moves compete for it. The
# limit is a control group below the test's own, and the kernel would kill a node that exceeds it.
#   memory_limit_test.sh QUADRAFT [LIMIT_MB]
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test memory "$1"
limit_mb=${2:-512}
subjects=400000 clients=12

own=$(awk -F: '$2 == "memory" { print "/sys/fs/cgroup/memory" $3 }' /proc/self/cgroup) files=(memory.limit_in_bytes memory.swappiness memory.oom_control)
[ -n "$own" ] || own=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup) files=(memory.max memory.swap.max memory.events)
group=$own/quadraft-test-$$
mkdir "$group" 2>/dev/null || skip "this user may make no control group"
others=()
finish() {
  end_processes "${others[@]}"
  wait 2>/dev/null || true
  rmdir "$group"
}
trap finish EXIT
[ -e "$group/${files[0]}" ] || skip "the test's control group does not delegate the memory controller"
echo $((limit_mb << 20)) >"$group/${files[0]}"
[ ! -e "$group/${files[1]}" ] || echo 0 >"$group/${files[1]}"

choose_kind 4 1
plan_cluster 2
start_node 2
# shellcheck disable=SC2016
launcher=(sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group")
start_node 1
nodes_ready
export QUADRAFT_ENDPOINT=$(url 1)
"$quadraft" balance pause >/dev/null
triples() { # FIRST
  awk -v first="$1" -v count=$subjects 'BEGIN { srand(first); for (s = first; s < first + count; ++s) {
    printf "<urn:s:%d> <urn:text> \"%x%x%x%x%x%x%x%x\" .\n", s, r(), r(), r(), r(), r(), r(), r(), r()
    printf "<urn:s:%d> <urn:next> <urn:s:%d> .\n<urn:s:%d> <urn:group> <urn:g:%d> .\n", s, r() % count, s, s % 1000 } }
    function r() { return int(rand() * 2e9) }'
}
triples 0 | "$quadraft" load --quiet --syntax nt -

# Each of these would take several hundred megabytes, or far more, if nothing bounded it.
queries=(
  'SELECT * { ?s <urn:text> ?t ; <urn:next> ?n . ?n <urn:text> ?u } ORDER BY ?u ?t'
  'SELECT ?a ?b (COUNT(*) AS ?n) { ?a <urn:group> ?g . ?b <urn:group> ?g } GROUP BY ?a ?b'
  'SELECT ?g (GROUP_CONCAT(CONCAT(?t, ?t, ?t, ?t)) AS ?all) { ?s <urn:group> ?g ; <urn:text> ?t } GROUP BY ?g'
  'SELECT DISTINCT ?s ?t { ?s <urn:next>+ ?n . ?n <urn:text> ?t }'
)
ask_until_stopped() { # CLIENT
  until [ -e "$folder/stop" ]; do
    curl -s -o /dev/null -w '%{http_code}\n' -H 'Content-Type: application/sparql-query' -d "${queries[$1 % ${#queries[@]}]}" \
      "$(url 1)/sparql?timeout=8000" >>"$folder/statuses" || true
    sleep 0.5
  done
}
for client in $(seq $clients); do
  ask_until_stopped "$client" &
  others+=($!)
done
triples $subjects | "$quadraft" load --quiet --syntax nt - 2>"$folder/load.log" &
load=$!
others+=($load)
moves=0
for shard in $("$quadraft" shard list -o json | from_json '*(s["shard"] for s in it if s["voters"] == [2])'); do
  "$quadraft" shard move "$shard" --from 2 --to 1 >>"$folder/moves.log" 2>&1 || fail "the move of shard $shard failed"
  moves=$((moves + 1))
done
wait "$load" || fail "the load failed"
touch "$folder/stop"
wait "${others[@]:0:clients}"

grep -qx 'oom_kill 0' "$group/${files[2]}" && kill -0 "${node_pids[1]}" || fail "the kernel has killed the node"
[ "$moves" -gt 0 ] || fail "no shard has moved to the node"
count=$("$quadraft" query -o csv 'SELECT (COUNT(*) AS ?n) { ?s ?p ?o }' | tail -n 1 | tr -d '\r')
[ "$count" = $((6 * subjects)) ] || fail "the cluster has $count quads"
peak_mb=$(awk '$1 == "VmHWM:" { print int($2 / 1024) }' "/proc/${node_pids[1]}/status")
echo "memory limit: ok, $peak_mb of $limit_mb MB at the peak, $count quads, $moves moves, answers: $(sort "$folder/statuses" | uniq -c | awk '{ printf "%d x %s ", $1, $2 }')"
