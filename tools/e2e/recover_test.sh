#!/bin/bash
# Three real nodes die for good but for one: `fsck` reads its folder, `recover` makes it a cluster by itself, and the old nodes stay apart.
# Then a backup of that cluster is restored with another number of shards. restore_test.cc has logs that end at different points.
#   recover_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
pids=()
trap 'end_processes "${pids[@]}"' EXIT

start() { # node, its other flags
  local node=$1
  shift
  "$quadraft" start --node "$node" --http "$(http "$node")" --data "$folder/$node" "$@" 2>>"$folder/$node.log" &
  pids[node]=$!
}
stop_all() {
  kill -9 "${pids[@]}"
  wait "${pids[@]}" 2>/dev/null || true
  pids=()
}
canonical() {
  curl -fsS "$1/store" -H 'Accept: application/n-quads' >"$folder/dump.nq"
  "$quadraft" convert "$folder/dump.nq" --to canonical | sha256sum | cut -d' ' -f1
}
outcome() { # URL: what becomes of the first update of the session
  curl -sS -o /dev/null -w '%header{quadraft-outcome}' "$1/sparql" -H "Quadraft-Session: $session" -H 'Quadraft-Sequence: 1' \
    -H 'Content-Type: application/sparql-update' --data 'INSERT DATA { <http://e/once> <http://e/b> 1 }'
}

recover() { # number of shards, another one for the restored cluster
  folder=${TEST_TMPDIR:?}/recover-$1
  mkdir -p "$folder"
  read -ra ports < <(free_ports 6)
  local peers="1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]},3=127.0.0.1:${ports[2]}" node
  local all=http://$(http 1),http://$(http 2),http://$(http 3) survivor=http://$(http 2)
  for node in 1 2 3; do start $node --peers "$peers" --shards "$1"; done
  for node in 1 2 3; do ready "http://$(http $node)"; done
  python3 - >"$folder/data.nq" <<'PY'
for i in range(20000):
    print(f'<http://example.org/s{i // 4}> <http://example.org/p{i % 4}> "{i}" <http://example.org/g{i % 3}> .')
print('_:b <http://example.org/p> _:c .')
PY
  "$quadraft" load "$folder/data.nq" -e "$all" --quiet 2>/dev/null
  "$quadraft" update -e "$all" 'INSERT DATA { <http://e/a> <http://e/b> 1, 2, 3 }' >/dev/null
  local expected
  expected=$(canonical "$survivor") # Linearizable: node 2 has all of it.
  stop_all

  "$quadraft" fsck "$folder/2" >"$folder/fsck" || fail "a sound folder is refused: $(cat "$folder/fsck")"
  grep -q "is sound" "$folder/fsck" || fail "$(cat "$folder/fsck")"
  "$quadraft" recover --data "$folder/2" >"$folder/looked"
  grep -q "Nothing was changed" "$folder/looked" || fail "recover changes a folder without --yes"
  if [ "$1" != 1 ]; then
    grep -q "no later one is torn" "$folder/looked" || fail "recover says nothing about updates of several shards: $(cat "$folder/looked")"
  fi
  "$quadraft" recover --data "$folder/2" --yes --cluster-name rescued >"$folder/recovered" || fail "recover: $(cat "$folder/recovered")"

  # The old nodes come back, too, at the addresses that all of them know, with a majority of the old cluster.
  for node in 1 2 3; do start $node --peers "$peers"; done
  for node in 1 2 3; do ready "http://$(http $node)"; done
  [ "$(canonical "$survivor")" = "$expected" ] || fail "the recovered dataset is another"
  "$quadraft" update -e "$survivor" 'INSERT DATA { <http://e/new> <http://e/b> 1 }' >/dev/null
  "$quadraft" update -e "http://$(http 1)" 'INSERT DATA { <http://e/old> <http://e/b> 1 }' >/dev/null
  local ask='ASK { <http://e/old> ?p ?o }'
  "$quadraft" query -e "$survivor" "$ask" -o json | grep -q false || fail "the old cluster writes into the new one"
  "$quadraft" query -e "http://$(http 3)" 'ASK { <http://e/new> ?p ?o }' -o json | grep -q false || fail "the new cluster writes into the old one"

  session=$(curl -fsS -X POST "$survivor/sessions" | python3 -c 'import json, sys; print(json.load(sys.stdin)["session"])')
  [ "$(outcome "$survivor")" = done ] || fail "an update in a session is not done"
  "$quadraft" backup create "$folder/b" -e "$survivor" >/dev/null
  expected=$(canonical "$survivor")
  "$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null || fail "a good backup is refused"
  stop_all
  "$quadraft" backup restore "$folder/b" --data "$folder/new" --shards "$2" >/dev/null || fail "a backup is not restored in $2 shards"
  rm -r "$folder/1" && mv "$folder/new" "$folder/1"
  start 1 --listen "127.0.0.1:${ports[0]}"
  ready "http://$(http 1)"
  [ "$(canonical "http://$(http 1)")" = "$expected" ] || fail "the dataset restored in $2 shards is another"
  [ "$(outcome "http://$(http 1)")" = repeated ] || fail "the session is lost in a restore into $2 shards"
  curl -fsS "http://$(http 1)/shards" | python3 -c 'import json, sys; sys.exit(len(json.load(sys.stdin)) != int(sys.argv[1]))' "$2" ||
    fail "not $2 shards: $(curl -fsS "http://$(http 1)/shards")"
  "$quadraft" update -e "http://$(http 1)" 'DELETE WHERE { <http://e/new> ?p ?o }; INSERT DATA { <http://e/x> <http://e/b> 1 . <http://e/y> <http://e/b> 1 }' >/dev/null
  stop_all
}

recover "$shards" $((shards == 1 ? 4 : 2))
echo "recover: ok"
