#!/bin/bash
# The nodes go from a released program to this one, back, and forward again, while clients write in
# sessions. Each write is done once, and none fails.
#   upgrade_test.sh QUADRAFT [--elastic-release | --older] [CLIENTS]
# The cluster begins with the newest release.
# With --elastic-release it begins with 3195bf9c. With --older it
# begins with cc73618, or with eacbf9c if it has several shards. Those have the bucketed layout, so the
# test then also checks that the nodes convert their stores in turn after the finalization.
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
release=newest
if [ "${2:-}" = --older ]; then
  shift
  if [ "$shards" -eq 1 ]; then release=cc73618; else release=eacbf9c; fi
elif [ "${2:-}" = --elastic-release ]; then
  shift
  release=3195bf9c
fi
clients=${2:-4}
find_release "$release" || exit 0
folder=${TEST_TMPDIR:?}/upgrade
mkdir -p "$folder"
writers=
trap 'end_processes $writers' EXIT

roll_to() { # PROGRAM [NODE...]: one node after the other, and all by default
  local program=$1 node
  shift
  for node in ${*:-${nodes[*]}}; do
    stop_node "$node"
    quadraft=$program start_node "$node"
    nodes_ready "$node"
  done
}
finalized() { "$quadraft" upgrade status -e "$all" -o json | from_json 'it["finalized"]'; }

layouts() { # of all members, with a * if one needs a restart
  "$quadraft" upgrade status -e "$all" -o json |
    from_json '*(m.get("layout", "?") + "*" * m.get("needs_restart", 0) for m in it["members"])'
}
loaded() { # node: the checksum of the quads that were loaded
  "$quadraft" query -e "http://$(http "$1")" -o csv 'SELECT * { GRAPH ?g { ?s ?p ?o } }' | sort | cksum
}

# Release 3195bf9c does not take these literals for numbers. In the elastic variant, node 1 holds
# no shard, so it must not leave the filter to the replicas that still run that release.
filters_wide_numbers() {
  local found
  found=$("$quadraft" query -e "$(url 1)" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/wide> ?o FILTER(?o > 1) }' | tail -n 1 | tr -d '\r')
  [ "$found" = 100 ] || fail "a cluster of both programs finds $found of 100 wide numbers"
}

# Only the erasure in one dataset waits for the finalization.
upgrade_from_newest() {
  local erase=("$quadraft" erase --dataset ds --subject http://e/nobody --no-compact)
  roll_to "$quadraft" 1 2
  "$quadraft" upgrade status -e "$(url 1)" >"$folder/status"
  grep -Eq '^3 +16 ' "$folder/status" || fail "the status does not show the program of node 3: $(cat "$folder/status")"
  "$quadraft" erase --subject http://e/nobody --no-compact -e "$(url 1)/ds/sparql" >/dev/null 2>"$folder/error" ||
    fail "an erasure at the path of the only dataset is refused: $(cat "$folder/error")"
  "$quadraft" dataset create further -e "$all" >/dev/null
  for node in 3 1; do
    if "${erase[@]}" -e "$(url "$node")" >"$folder/error" 2>&1; then fail "node $node has taken an erasure that the release cannot read"; fi
  done
  grep -q 'quadraft upgrade finalize' "$folder/error" || fail "the error should say what to do: $(cat "$folder/error")"
  "$quadraft" config set query-timeout 30 -e "$all" >/dev/null || fail "a cluster of both programs takes no setting"
  [ -z "$elastic" ] || "$quadraft" shard split 1 -e "$all" >/dev/null || fail "a cluster of both programs splits no shard"
  roll_to "$quadraft" "${nodes[@]:2}"
  [ "$(finalized)" = False ] || fail "the cluster has finalized the upgrade by itself"
  roll_to "$released" 1 2
  roll_to "$quadraft" 1 2
  "$quadraft" upgrade finalize -e "$all" >/dev/null
  "${erase[@]}" -e "$all" >/dev/null 2>"$folder/error" || fail "the finalized cluster refuses the erasure: $(cat "$folder/error")"
}

# A cluster of both programs can do everything that release 3195bf9c can.
upgrade_from_elastic_release() {
  local code=0
  "$released" update -e "$all" "INSERT DATA { $(seq 100 | awk '{ printf "<http://e/w%d> <http://e/wide> %d%060d . ", $1, $1, 0 }') }" >/dev/null
  roll_to "$quadraft" 1
  filters_wide_numbers
  roll_to "$quadraft" 2
  filters_wide_numbers
  "$quadraft" upgrade status -e "$(url 1)" >"$folder/status"
  if grep -q 'cannot open' "$folder/status"; then fail "the status denies the rollback"; fi
  grep -Eq '^3 +15 ' "$folder/status" || fail "the status does not show the program of node 3"
  if "$quadraft" upgrade finalize -e "$(url 1)" 2>"$folder/error"; then fail "a cluster of both programs was finalized"; fi
  grep -q 'node 3 runs an older program' "$folder/error" || fail "the refusal should name node 3: $(cat "$folder/error")"
  if "$quadraft" upgrade finalize -e "$(url 3)" 2>"$folder/error"; then fail "the older node has finalized the upgrade"; fi
  grep -q 'runs an older program' "$folder/error" || fail "the older node's refusal: $(cat "$folder/error")"
  "$quadraft" config set query-timeout 30 -e "$all" >/dev/null || fail "a cluster of both programs takes no setting"
  [ -z "$elastic" ] || "$quadraft" shard split 1 -e "$all" >/dev/null || fail "a cluster of both programs splits no shard"
  roll_to "$quadraft" "${nodes[@]:2}"
  roll_to "$released"
  roll_to "$quadraft"
  [ "$(finalized)" = False ] || fail "the cluster has finalized the upgrade by itself"
  "$quadraft" upgrade finalize -e "$(url 3)" >/dev/null
  [ "$(finalized)" = True ] || fail "the upgrade is not finalized"
  stop_node 3
  quadraft=$released start_node 3
  eventually grep -q needs-a-newer-quadraft "$folder/3.log"
  await_exit 3 || code=$?
  [ "$code" = 1 ] || fail "the release ended with $code on a finalized folder"
  start_node 3
  nodes_ready 3
  [ "$(layouts | tr ' ' '\n' | grep -cx dense)" = ${#nodes[@]} ] || fail "the layouts are $(layouts)"
}

upgrade_from_older() {
  roll_to "$quadraft"
  [ "$(finalized)" = False ] || fail "nobody has finalized the upgrade"
  if [ "$shards" -eq 1 ]; then # The release with shards reads the cluster's settings.
    if "$quadraft" config set query-timeout 30 -e "$all" 2>"$folder/error"; then fail "the released program could not read that"; fi
    grep -q 'quadraft upgrade finalize' "$folder/error" || fail "the error should say what to do: $(cat "$folder/error")"
  fi
  roll_to "$released"
  roll_to "$quadraft"
  [ "$(layouts)" = "bucketed bucketed bucketed" ] || fail "before the finalization the layouts are $(layouts)"

  "$quadraft" upgrade finalize -e "$all" >"$folder/finalize"
  [ "$(finalized)" = True ] || fail "the upgrade is not finalized: $(cat "$folder/finalize")"
  grep -q 'restart nodes 1, 2, 3' "$folder/finalize" || fail "the answer should say what comes next: $(cat "$folder/finalize")"
  "$quadraft" config set query-timeout 30 -e "$all" >/dev/null || fail "the new formats are not used"
  [ "$(layouts)" = "bucketed* bucketed* bucketed*" ] || fail "after the finalization the layouts are $(layouts)"
  roll_to "$quadraft"
  [ "$(layouts)" = "dense dense dense" ] || fail "after the restarts the layouts are $(layouts)"
  for node in "${nodes[@]}"; do
    grep -q 'has converted its store' "$folder/$node.log" || fail "node $node has not logged a conversion"
  done
}

quadraft=$released found_cluster 3
"$released" update -e "$all" 'INSERT DATA { <http://e/before> <http://e/is> 1 }' >/dev/null
# With more than 8,192 quads for each shard, every node that holds shards has stored runs.
seq $((8400 * shards)) | awk '{ printf "<http://e/s%d> <http://e/p%d> \"text number %d\" <http://e/g%d> .\n", $1 / 4, $1 % 7, $1 % 9000, $1 % 2 }' >"$folder/data.nq"
"$released" load -e "$all" "$folder/data.nq" >/dev/null 2>&1 || fail "the released program does not load the data"
before=$(loaded 1)
python3 "$(dirname "$0")/lib/real_writers.py" "${all//http:\/\//}" "$clients" "$folder/stop" sessions >"$folder/outcome" &
writers=$!

case $release in
  newest) upgrade_from_newest ;;
  3195bf9c) upgrade_from_elastic_release ;;
  *) upgrade_from_older ;;
esac

touch "$folder/stop"
wait "$writers"
writers=
read -r done errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "$errors errors beside $done writes: $(tail -n +2 "$folder/outcome")"
[ "$done" -ge 20 ] || fail "only $done writes were done beside the restarts"
held=$("$quadraft" query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/n> ?o }' | tail -n 1 | tr -d '\r')
[ "$held" -eq "$done" ] || fail "$done writes acknowledged, $held there"
for node in "${nodes[@]}"; do
  [ "$(loaded "$node")" = "$before" ] || fail "node $node has other quads than before the upgrade"
done
stop_node 3
"$quadraft" fsck "$folder/data3" >"$folder/fsck" 2>&1 || fail "the upgraded folder is not sound: $(cat "$folder/fsck")"
grep -q 'dense layout' "$folder/fsck" || fail "fsck should name the layout: $(cat "$folder/fsck")"
echo "upgrade: ok, $done writes of $clients clients through the upgrade from $release, back and forward again: each done once"
