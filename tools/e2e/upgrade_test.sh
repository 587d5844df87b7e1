#!/bin/bash
# Three nodes go from the released program to this one, back, and forward again, while clients write in sessions: each write is done
# once, and none fails. Once the upgrade is finalized the new formats may be written, and the nodes convert their stores in turn.
#   upgrade_test.sh QUADRAFT [CLIENTS]       with $QUADRAFT_RELEASED (cc73618) and $QUADRAFT_RELEASED_WITH_SHARDS (eacbf9c)
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
clients=${2:-4}
released=${QUADRAFT_RELEASED:-}
flags=()
if [ "$shards" -gt 1 ]; then
  released=${QUADRAFT_RELEASED_WITH_SHARDS:-}
  flags=(--shards "$shards")
fi
[ -x "$released" ] || skip "the released program is missing; tools/test builds it with tools/released"
folder=${TEST_TMPDIR:?}/upgrade
mkdir -p "$folder"
three_places
pids=()
writers=
trap 'end_processes "${pids[@]}" $writers' EXIT

start() { # program, node
  "$1" start --node "$2" --peers "$peers" --http "$(http "$2")" --data "$folder/$2" "${flags[@]}" >>"$folder/$2.log" 2>&1 &
  pids[$2]=$!
}
roll_to() { # program: one node after the other
  for node in 1 2 3; do
    kill "${pids[node]}"
    wait "${pids[node]}" || fail "node $node did not end well"
    start "$1" "$node"
    ready "http://$(http "$node")"
  done
}
finalized() { "$quadraft" upgrade status -e "$all" -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["finalized"])'; }

layouts() { # of all members, with a * if one needs a restart
  "$quadraft" upgrade status -e "$all" -o json |
    python3 -c 'import json, sys; print(*(m.get("layout", "?") + "*" * m.get("needs_restart", 0) for m in json.load(sys.stdin)["members"]))'
}
loaded() { # node: the checksum of the quads that were loaded
  "$quadraft" query -e "http://$(http "$1")" -o csv 'SELECT * { GRAPH ?g { ?s ?p ?o } }' | sort | cksum
}

for node in 1 2 3; do start "$released" "$node"; done
for node in 1 2 3; do ready "http://$(http "$node")"; done
"$released" update -e "$all" 'INSERT DATA { <http://e/before> <http://e/is> 1 }' >/dev/null
# With more than 8,192 quads for each shard, every node has stored runs to convert.
seq $((8400 * shards)) | awk '{ printf "<http://e/s%d> <http://e/p%d> \"text number %d\" <http://e/g%d> .\n", $1 / 4, $1 % 7, $1 % 9000, $1 % 2 }' >"$folder/data.nq"
"$released" load -e "$all" "$folder/data.nq" >/dev/null 2>&1 || fail "the released program does not load the data"
before=$(loaded 1)
python3 "$(dirname "$0")/lib/real_writers.py" "$(http 1),$(http 2),$(http 3)" "$clients" "$folder/stop" sessions >"$folder/outcome" &
writers=$!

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

touch "$folder/stop"
wait "$writers"
writers=
read -r done errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "$errors errors beside $done writes: $(tail -n +2 "$folder/outcome")"
[ "$done" -ge 20 ] || fail "only $done writes were done beside the restarts"
held=$("$quadraft" query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/n> ?o }' | tail -n 1 | tr -d '\r')
[ "$held" -eq "$done" ] || fail "$done writes acknowledged, $held there"
for node in 1 2 3; do
  grep -q 'has converted its store' "$folder/$node.log" || fail "node $node has not logged a conversion"
  [ "$(loaded "$node")" = "$before" ] || fail "node $node has other quads than before the upgrade"
done
kill "${pids[3]}"
wait "${pids[3]}" || fail "node 3 did not end well"
"$quadraft" fsck "$folder/3" >"$folder/fsck" 2>&1 || fail "the converted folder is not sound: $(cat "$folder/fsck")"
grep -q 'dense layout' "$folder/fsck" || fail "fsck should name the layout: $(cat "$folder/fsck")"
echo "upgrade: ok, $done writes of $clients clients through twelve restarts, forward, back, forward and the conversion: each done once"
