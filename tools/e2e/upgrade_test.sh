#!/bin/bash
# Three nodes go from the released program to this one, back, and forward again, while clients write in sessions: each write is done
# once, and none fails. Once the upgrade is finalized the new formats may be written.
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

for node in 1 2 3; do start "$released" "$node"; done
for node in 1 2 3; do ready "http://$(http "$node")"; done
"$released" update -e "$all" 'INSERT DATA { <http://e/before> <http://e/is> 1 }' >/dev/null
python3 "$(dirname "$0")/lib/real_writers.py" "$(http 1),$(http 2),$(http 3)" "$clients" "$folder/stop" sessions >"$folder/outcome" &
writers=$!

roll_to "$quadraft"
if [ "$shards" -eq 1 ]; then # The release with shards reads all formats of this program.
  [ "$(finalized)" = False ] || fail "nobody has finalized the upgrade"
  if "$quadraft" config set query-timeout 30 -e "$all" 2>"$folder/error"; then fail "the released program could not read that"; fi
  grep -q 'quadraft upgrade finalize' "$folder/error" || fail "the error should say what to do: $(cat "$folder/error")"
fi
roll_to "$released"
roll_to "$quadraft"
touch "$folder/stop"
wait "$writers"
writers=
read -r done errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "$errors errors beside $done writes: $(tail -n +2 "$folder/outcome")"
[ "$done" -ge 20 ] || fail "only $done writes were done beside the restarts"
held=$("$quadraft" query -e "$all" -o csv 'SELECT (COUNT(*) AS ?n) { ?s <http://e/n> ?o }' | tail -n 1 | tr -d '\r')
[ "$held" -eq "$done" ] || fail "$done writes acknowledged, $held there"

"$quadraft" upgrade finalize -e "$all" >"$folder/finalize"
[ "$(finalized)" = True ] || fail "the upgrade is not finalized: $(cat "$folder/finalize")"
"$quadraft" config set query-timeout 30 -e "$all" >/dev/null || fail "the new formats are not used"
echo "upgrade: ok, $done writes of $clients clients through nine restarts, forward, back and forward: each done once"
