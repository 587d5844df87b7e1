#!/bin/bash
# Backups of real elastic clusters, restores into running ones, and fsck and recover on their folders.
#   restore_into_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test restore_into "$1"
schedule=
trap 'end_processes $schedule' EXIT

digest() { "$quadraft" backup list "$1" -o json | from_json 'it[-1]["digest"]'; }
stderr_name=error
alone() { # PLACE DATA [FLAG...]. Starts a cluster of one node and sets `url`.
  start_alone "$@"
  url=$(url "$1")
}

# Nodes 1 and 2 hold all shards, and node 3 holds none.
choose_kind 4 2 3
found_cluster 3
python3 - >"$folder/data.nq" <<'PY'
for i in range(30000):
    subject = f'<http://example.org/s{i // 5}>' if i % 50 else f'_:b{i}'
    print(f'{subject} <http://example.org/p{i % 5}> "{i} some text" <http://example.org/g{i % 3}> .')
PY
"$quadraft" load "$folder/data.nq" -e "$all" --quiet
echo a-long-enough-password >"$folder/password"
"$quadraft" user add root --role admin --password-file "$folder/password" -e "$all" >/dev/null
warns_of_logins() { # PLACE
  "$quadraft" backup restore "$1" --data "$1-data" >/dev/null 2>"$folder/error" || fail "restore: $(cat "$folder/error")"
  grep -q -- '--auth required' "$folder/error"
}
"$quadraft" backup create "$folder/open" -e "$all" >/dev/null
warns_of_logins "$folder/open" || fail "a restore does not warn that its accounts are not enforced"
"$quadraft" config set auth required -e "$all" >/dev/null
as_root backup create "$folder/b" -e "http://$(http 3)" | grep -q ' 30000 quads' || fail "the backup lacks quads"
"$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null
if warns_of_logins "$folder/b"; then fail "a restore warns although logins are required"; fi

# Node 1 is recovered below, so it must have applied everything before it is killed.
holds_all() { as_root status -e "http://$(http 1)" | grep -qE ' 4 +30000$'; }
eventually holds_all

# The restored accounts require a login, which the restoring client does not have.
kill_nodes
alone 4 "$folder/data4" --shards 3 --replicas 1
"$quadraft" backup restore "$folder/b" --into "$url" >/dev/null
refused 'QUADRAFT_USER' backup restore "$folder/b" --into "$url"
as_root backup create "$folder/c" -e "$url" >/dev/null
[ "$(digest "$folder/c")" = "$(digest "$folder/b")" ] || fail "the restored cluster has other data"
if as_root backup restore "$folder/b" --into "$url" 2>"$folder/error"; then fail "a cluster with data is filled"; fi
grep -q 'has 30000 quads' "$folder/error" || fail "the refusal: $(cat "$folder/error")"
kill_nodes

# A node with all shards can go on alone, and one without cannot.
for node in 1 3; do "$quadraft" fsck "$folder/data$node" | grep -q 'is sound' || fail "fsck of node $node"; done
refused 'holds 0 of its 4 shards' recover --data "$folder/data3" --yes
"$quadraft" recover --data "$folder/data1" --yes >/dev/null
alone 5 "$folder/data1"
as_root backup create "$folder/d" -e "$url" >/dev/null
[ "$(digest "$folder/d")" = "$(digest "$folder/b")" ] || fail "the recovered cluster has other data"
kill_nodes

# A place has the archived log until its cluster grows, and archived increments afterwards.
alone 6 "$folder/data6"
eventually "$quadraft" upgrade finalize -e "$url" >/dev/null
"$quadraft" load "$folder/data.nq" -e "$url" --quiet
"$quadraft" backup create "$folder/e" -e "$url" >/dev/null
"$quadraft" update -e "$url" 'DELETE WHERE { GRAPH ?g { <http://example.org/s7> ?p ?o } }' >/dev/null
"$quadraft" backup schedule "$folder/e" -e "$url" >"$folder/schedule" &
schedule=$!
eventually grep -q 'backup 2 is whole' "$folder/schedule"
update() { "$quadraft" update -e "$url" "$1" | from_json 'it["log_index"]'; }
logged=$(update 'INSERT DATA { <urn:only-in-the-log> <urn:p> 1 }')
"$quadraft" cluster grow --replicas 1 --yes -e "$url" >/dev/null
eventually grep -q 'backup 3 is whole' "$folder/schedule"
"$quadraft" backup list "$folder/e" | grep -q '^3 *upon 2' || fail "the first backup after growing: $("$quadraft" backup list "$folder/e")"
"$quadraft" shard split 1 -e "$url" >/dev/null
split=$(update 'INSERT DATA { <urn:after-the-split> <urn:p> 1, 2 }')
update 'DROP ALL' >/dev/null
kill "$schedule"
wait "$schedule" || fail "SIGTERM ends schedule with exit code $?: $(cat "$folder/schedule")"
into() { # The expected number of quads, then the flags.
  "$quadraft" backup restore "$folder/e" --into "$url" --scratch "$folder" "${@:2}" >"$folder/out" 2>&1 || fail "$(cat "$folder/out")"
  grep -q ": $1 quads" "$folder/out" || fail "restore ${*:2} should give $1 quads: $(cat "$folder/out")"
  update 'DROP ALL' >/dev/null
}
into 29995 --number 2
into 29996 --to-index "$logged"
into 29998 --to-index "$split"
"$quadraft" backup verify "$folder/e" --scratch "$folder" | grep -q ': 0 quads' || fail "the newest moment is not whole"
"$quadraft" backup list "$folder/e" >"$folder/out"
grep -q '^Increments are archived' "$folder/out" && ! grep -q '^Gap' "$folder/out" || fail "list: $(cat "$folder/out")"
refused 'increments end at index' backup restore "$folder/e" --data "$folder/late" --to-index 1000000000
if grep -q 'Nothing was done' "$folder/schedule"; then fail "the schedule reports a failure: $(cat "$folder/schedule")"; fi
