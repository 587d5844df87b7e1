#!/bin/bash
# Real nodes die for good but for one: `fsck` reads its folder, `recover` makes it a cluster by itself, and the old nodes stay apart.
# Then a backup of that cluster is restored with another number of shards. restore_test.cc has logs that end at different points.
#   recover_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test recover "$1"

outcome() { # URL: what becomes of the first update of the session
  curl -sS -o /dev/null -w '%header{quadraft-outcome}' "$1/sparql" -H "Quadraft-Session: $session" -H 'Quadraft-Sequence: 1' \
    -H 'Content-Type: application/sparql-update' --data 'INSERT DATA { <http://e/once> <http://e/b> 1 }'
}

found_cluster 3
survivor=$(url 2)
restored_shards=$((shards == 1 ? 4 : 2))
python3 - >"$folder/data.nq" <<'PY'
for i in range(20000):
    print(f'<http://example.org/s{i // 4}> <http://example.org/p{i % 4}> "{i}" <http://example.org/g{i % 3}> .')
print('_:b <http://example.org/p> _:c .')
PY
"$quadraft" load "$folder/data.nq" -e "$all" --quiet 2>/dev/null
"$quadraft" update -e "$all" 'INSERT DATA { <http://e/a> <http://e/b> 1, 2, 3 }' >/dev/null
expected=$(canonical "$survivor") # Linearizable: node 2 has all of it.
kill_nodes

"$quadraft" fsck "$folder/data2" >"$folder/fsck" || fail "a sound folder is refused: $(cat "$folder/fsck")"
grep -q "is sound" "$folder/fsck" || fail "$(cat "$folder/fsck")"
"$quadraft" recover --data "$folder/data2" >"$folder/looked"
grep -q "Nothing was changed" "$folder/looked" || fail "recover changes a folder without --yes"
if [ "$shards" != 1 ]; then
  grep -q "no later one is torn" "$folder/looked" || fail "recover says nothing about updates of several shards: $(cat "$folder/looked")"
fi
"$quadraft" recover --data "$folder/data2" --yes --cluster-name rescued >"$folder/recovered" || fail "recover: $(cat "$folder/recovered")"

# The old nodes come back, too, at the addresses that all of them know, with a majority of the old cluster.
# No node is told the number of shards or replicas again.
for node in "${nodes[@]}"; do shards=1 elastic= start_node "$node"; done
nodes_ready
[ "$(canonical "$survivor")" = "$expected" ] || fail "the recovered dataset is another"
"$quadraft" update -e "$survivor" 'INSERT DATA { <http://e/new> <http://e/b> 1 }' >/dev/null
"$quadraft" update -e "http://$(http 1)" 'INSERT DATA { <http://e/old> <http://e/b> 1 }' >/dev/null
ask='ASK { <http://e/old> ?p ?o }'
"$quadraft" query -e "$survivor" "$ask" -o json | grep -q false || fail "the old cluster writes into the new one"
"$quadraft" query -e "http://$(http 3)" 'ASK { <http://e/new> ?p ?o }' -o json | grep -q false || fail "the new cluster writes into the old one"

session=$(curl -fsS -X POST "$survivor/sessions" | from_json 'it["session"]')
[ "$(outcome "$survivor")" = done ] || fail "an update in a session is not done"
"$quadraft" backup create "$folder/b" -e "$survivor" >/dev/null
expected=$(canonical "$survivor")
"$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null || fail "a good backup is refused"
kill_nodes
"$quadraft" backup restore "$folder/b" --data "$folder/new" --shards "$restored_shards" >/dev/null || fail "a backup is not restored in $restored_shards shards"
start_alone 1 "$folder/new"
[ "$(canonical "http://$(http 1)")" = "$expected" ] || fail "the dataset restored in $restored_shards shards is another"
[ "$(outcome "http://$(http 1)")" = repeated ] || fail "the session is lost in a restore into $restored_shards shards"
curl -fsS "http://$(http 1)/shards" | python3 -c 'import json, sys; sys.exit(len(json.load(sys.stdin)) != int(sys.argv[1]))' "$restored_shards" ||
  fail "not $restored_shards shards: $(curl -fsS "http://$(http 1)/shards")"
"$quadraft" update -e "http://$(http 1)" 'DELETE WHERE { <http://e/new> ?p ?o }; INSERT DATA { <http://e/x> <http://e/b> 1 . <http://e/y> <http://e/b> 1 }' >/dev/null
echo "recover: ok"
