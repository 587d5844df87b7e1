#!/bin/bash
# Backups of real nodes while clients write: whole, of changes, broken off and gone on with, restored as they were at any moment; and
# damage is found. s3_test.sh has the buckets.
#   backup_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test backup "$1"
others=()
trap 'end_processes "${others[@]}"' EXIT

found_cluster 3
last() { "$quadraft" backup list "$1" -o json | from_json 'it[-1][sys.argv[1]]' "$2"; }
stderr_name=error
cli() { "$quadraft" backup "$@"; }
update() { "$quadraft" update -e "$all" "$1" | from_json 'it["log_index"]'; }

# A new cluster gets its number when it is finalized, which it does by itself only before its first update.
eventually "$quadraft" upgrade finalize -e "$all" >/dev/null

python3 - >"$folder/data.nq" <<'PY'
for i in range(30000):
    print(f'<http://example.org/s{i // 5}> <http://example.org/p{i % 5}> "{i} some text" <http://example.org/g{i % 3}> .')
print('_:b <http://example.org/p> _:c .')
PY
"$quadraft" load "$folder/data.nq" -e "$all" --quiet 2>/dev/null
session=$(curl -fsS -X POST "http://$(http 1)/sessions" | from_json 'it["session"]')
in_session() { # URL, text
  curl -fsS -i "$1/sparql" -H "Quadraft-Session: $session" -H 'Quadraft-Sequence: 1' -H 'Content-Type: application/sparql-update' --data "$2" | tr -d '\r' | grep -i '^quadraft-outcome'
}
in_session "http://$(http 1)" 'INSERT DATA { <http://e/once> <http://e/is> 1 }' >/dev/null

# A full one and two of changes, while clients write.
python3 "$(dirname "$0")/lib/real_writers.py" "${all//http:\/\//}" 4 "$folder/stop" >"$folder/outcome" &
writers=$!
others+=("$writers")
"$quadraft" backup create "$folder/b" -e "$all" >/dev/null
"$quadraft" backup create "$folder/b" -e "$all" >/dev/null
touch "$folder/stop"
wait "$writers"
read -r _ errors <"$folder/outcome"
[ "$errors" -eq 0 ] || fail "writers saw errors beside a backup: $(cat "$folder/outcome")"
deleted=$(update 'DELETE WHERE { GRAPH <http://example.org/g1> { <http://example.org/s7> ?p ?o } }')
"$quadraft" backup create "$folder/b" -e "$all" >/dev/null
[ "$(last "$folder/b" index)" -ge "$deleted" ] || fail "a backup after log_index $deleted is at index $(last "$folder/b" index)"
[ "$(last "$folder/b" kind)" = "upon 2" ] || fail "the third backup should be of changes: $("$quadraft" backup list "$folder/b")"
[ "$(last "$folder/b" bytes)" -lt 20000 ] || fail "a few changes take $(last "$folder/b" bytes) bytes"
"$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null || fail "a good backup is refused"

# Restored: the same dataset, the same sessions, and a cluster of its own that others can join.
expected=$(canonical "http://$(http 1)")
"$quadraft" backup restore "$folder/b" --data "$folder/new" --cluster-name second >"$folder/restored"
start_alone 5 "$folder/new" --peers "$peers"
new=$(http 5)
[ "$(canonical "http://$new")" = "$expected" ] || fail "the restored dataset is another"
in_session "http://$new" 'INSERT DATA { <http://e/once> <http://e/is> 1 }' | grep -q repeated || fail "an update of a session is not known as done"
run_node 6 --node 2 --join --cluster-name second --data "$folder/new2" --listen "$(peer 6)" --http "$(http 6)"
"$quadraft" member add 2 "$(peer 6)" -e "http://$new" >/dev/null
"$quadraft" member promote 2 -e "http://$new" >/dev/null
[ "$(canonical "$(url 6)")" = "$expected" ] || fail "the second node has another dataset"

# Backups go neither among another cluster's, nor into a node's folder, and who only looks makes no folder.
if "$quadraft" backup create "$folder/b" -e "http://$new" 2>"$folder/error"; then fail "two clusters' backups are mixed"; fi
grep -q 'folder of its own' "$folder/error" || fail "$(cat "$folder/error")"
if "$quadraft" backup create "$folder/data1" -e "$all" 2>"$folder/error"; then fail "a backup went into a node's folder"; fi
if "$quadraft" backup list "$folder/mistyped" 2>"$folder/error" || [ -e "$folder/mistyped" ]; then fail "a folder that is not there was listed"; fi

stop_node 6
stop_node 5

# No restore writes into the folder of a stopped node, whatever number of shards it asks for.
listing() { find "$1" -printf '%p %s %T@\n' | sort; }
untouched=$(listing "$folder/new2")
for count in 1 3; do refused "already belongs to a node" restore "$folder/b" --data "$folder/new2" --node 2 --shards $count; done
[ "$(listing "$folder/new2")" = "$untouched" ] || fail "a refused restore changed a node's folder"

# Two at once: one of them may be refused, and none overwrites the other's.
"$quadraft" backup create "$folder/b" -e "$all" --full >/dev/null 2>"$folder/error" &
"$quadraft" backup create "$folder/b" -e "$all" --full >/dev/null 2>"$folder/error2" || grep -q 'another command takes a backup' "$folder/error2" || fail "$(cat "$folder/error2")"
wait $! || grep -q 'another command takes a backup' "$folder/error" || fail "$(cat "$folder/error")"
"$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null || fail "two backups at once are mixed up"

# Damage is found, and named.
piece=$(find "$folder/b/000001" -name '*.piece' | sort | tail -n 1)
printf x | dd of="$piece" bs=1 seek=500 conv=notrunc 2>/dev/null
if "$quadraft" backup verify "$folder/b" --number 1 --scratch "$folder" 2>"$folder/error"; then fail "damage was not found"; fi
grep -q "000001/.*damaged" "$folder/error" || fail "the error should name the piece: $(cat "$folder/error")"
rm "$piece"
if "$quadraft" backup restore "$folder/b" --number 3 --data "$folder/none" 2>"$folder/error"; then fail "a missing piece was not missed"; fi
grep -q "000001/.*missing" "$folder/error" || fail "$(cat "$folder/error")"
echo damaged >"$folder/b/000001/end.json"
"$quadraft" backup list "$folder/b" | grep -q '^1 *damaged' || fail "a damaged note is not shown: $("$quadraft" backup list "$folder/b")"
"$quadraft" backup verify "$folder/b" --scratch "$folder" >/dev/null || fail "one damaged note spoils the others"

# On a schedule. The one backup is older than the updates, so they come from the archived log or increments alone.
"$quadraft" backup schedule "$folder/s" -e "$all" --every 3600 >"$folder/schedule.log" 2>&1 &
schedule=$!
others+=("$schedule")
eventually grep -q 'backup 1 is whole' "$folder/schedule.log"
update 'INSERT DATA { <http://e/x> <http://e/v> 1 }' >/dev/null
before=$(update 'INSERT DATA { <http://e/x> <http://e/v> 2 }')
wanted=$(canonical "http://$(http 1)")
sleep 1 # Entries get their times when the node sends them to the archive, 20 times a second, and timestamps 5 times.
then=$(TZ=UTC-1 date +%Y-%m-%dT%H:%M:%S.%3N%:z)
update 'CLEAR ALL' >/dev/null
newest=$(update 'INSERT DATA { <http://e/last> <http://e/v> 3 }')
kill "$schedule"
wait "$schedule" || fail "SIGTERM ends schedule with exit code $?"
restored() { # The expected text, then the flags.
  rm -rf "$folder/other"
  "$quadraft" backup restore "$folder/s" --data "$folder/other" "${@:2}" >"$folder/restored" 2>&1 || fail "$(cat "$folder/restored")"
  grep -q -- "$1" "$folder/restored" || fail "restore ${*:2} should say '$1': $(cat "$folder/restored")"
}
archive='archived log ends' no_archive='no log is archived'
if [ "$shards" != 1 ]; then archive='increments end' no_archive='increments end'; fi
[ "$(last "$folder/s" log_end_index)" -ge "$newest" ] || fail "SIGTERM lost entries: $("$quadraft" backup list "$folder/s")"
"$quadraft" backup list "$folder/s" | grep -q "ends at index $(last "$folder/s" log_end_index), at 20" || fail "list does not say where the log ends"
restored ': 1 quads'
restored 'log is left out' --number 1
restored ": $(wc -l <"$folder/dump.nq") quads" --to-time "$then"
refused "$archive at index" restore "$folder/s" --data "$folder/then" --to-index $((newest + 1000000))
refused "$archive at .*20" restore "$folder/s" --data "$folder/then" --to-time 2999-01-01T00:00Z
refused "$no_archive" restore "$folder/b" --data "$folder/then" --to-time 2999-01-01T00:00Z
refused 'later than what was asked for' restore "$folder/s" --data "$folder/then" --number 1 --to-index 1
refused 'is not a time' restore "$folder/s" --data "$folder/then" --to-time 2026-02-31T10:00Z
refused 'the value is empty' restore "$folder/s" --data "$folder/then" --to-time ''
for index in '' 0 -1; do refused 'not a number above 0' restore "$folder/s" --data "$folder/then" --to-index "$index"; done
if [ "$shards" != 1 ]; then
  # No increment leads to this one.
  orphan=$folder/s/increments/00000000009000000001-9000000000-1-000000-end.piece
  touch "$orphan"
  restored 'the increment after index .* is missing'
  refused 'the increment after index .* is missing' verify "$folder/s" --scratch "$folder"
  rm "$orphan"
fi
# The refused restores have left nothing in the folder.
"$quadraft" backup restore "$folder/s" --to-index "$before" --data "$folder/then" >"$folder/restored"
start_alone 7 "$folder/then"
[ "$(canonical "$(url 7)")" = "$wanted" ] || fail "the dataset of index $before is another: $(cat "$folder/restored")"

# Killed while it is under way: the proxy holds the stream back behind the first piece, which has 16 MiB.
# The stream is compressed, and random base64 shrinks to three quarters, so that piece takes 12 of the stream's 18 MiB.
python3 -c 'import base64, random
for i in range(2500): print(f"<urn:large{i}> <urn:p> \"{base64.b64encode(random.Random(i).randbytes(7500)).decode()}\" .")' >"$folder/large.nt"
"$quadraft" load "$folder/large.nt" -e "$all" --quiet 2>/dev/null
echo "stall $((16 << 20))" >"$folder/mode"
python3 "$(dirname "$0")/lib/cutting_proxy.py" "${spare_ports[0]}" "${http_ports[1]}" "$folder/mode" >"$folder/proxy.log" 2>&1 &
others+=($!)
ready "http://127.0.0.1:${spare_ports[0]}"
first_piece=$folder/k/000001/00000000.piece
"$quadraft" backup create "$folder/k" -e "http://127.0.0.1:${spare_ports[0]}" >/dev/null &
killed=$!
others+=("$killed")
eventually test -e "$first_piece"
eventually grep -q stall "$folder/proxy.log"
kill -9 "$killed"
wait "$killed" 2>/dev/null || true
[ "$(last "$folder/k" kind)" = "not finished" ] || fail "the killed backup was not under way: $("$quadraft" backup list "$folder/k")"
"$quadraft" backup create "$folder/k" -e "$all" >"$folder/out" 2>&1
grep -q 'going on with piece 1' "$folder/out" && grep -q '^backup 1: 2501 quads' "$folder/out" || fail "it was not taken up: $(cat "$folder/out")"
pieces=$(cd "$folder/k/000001" && echo *.piece)
[ "$pieces" = "00000000.piece 00000001.piece" ] || fail "only the rest should have been sent: $pieces"
"$quadraft" backup verify "$folder/k" --scratch "$folder" >/dev/null || fail "a backup that went on is not whole"
echo "backup: ok"
