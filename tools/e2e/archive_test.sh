#!/bin/bash
# The upkeep of a backup place: pruning beside a schedule in a folder and in a bucket, what `list`
# and `verify` say of the archive, and the advice of a restore to a time that the archive lacks.
#   archive_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test archive "$1"
place=$folder/place
pids=()
trap 'end_processes "${pids[@]}"' EXIT

cli() { "$quadraft" backup "$@" -e "$all" --scratch "$folder"; }
insert() { "$quadraft" update -e "$all" "INSERT DATA { <urn:$1> <urn:p> 1 }" | from_json 'it["log_index"]'; }
start_schedule() { # PLACE, then the number of the backup that the schedule takes first.
  "$quadraft" backup schedule "$1" -e "$all" >"$folder/schedule.log" 2>&1 &
  schedule=$!
  pids+=("$schedule")
  eventually grep -q "backup $2 is whole" "$folder/schedule.log"
}
stop_schedule() {
  kill "$schedule"
  wait "$schedule" || fail "the schedule ended with exit code $?"
}

choose_kind 1
found_cluster 1
eventually "$quadraft" upgrade finalize -e "$all" >/dev/null
start_schedule "$place" 1
refused 'another `backup schedule` is running' schedule "$place"
insert a >/dev/null
stop_schedule
works verify "$place"
says 'includes the archive after it. The backup alone has 0 quads'

# An update while no schedule runs has no time.
untimed=$(insert b)
start_schedule "$place" 2
works create "$place" --full
third=$(insert c)
stop_schedule
# The pause ends at that update, or at a mark of the history that follows it.
read -r paused resumed < <(sed -n 's/^log: the log was not being archived .* between index \([0-9]*\) and index \([0-9]*\)$/\1 \2/p' "$folder/schedule.log") ||
  fail "the schedule does not mention its pause"
((paused < untimed && untimed <= resumed && resumed < third)) || fail "the pause from $paused to $resumed does not end with the update at $untimed"
works list "$place"
says "^Untimed: .* and index $resumed"

# Pruning runs beside a schedule, and also deletes what a killed command has left.
start_schedule "$place" 4
echo quads >"$place/000001/00000007.piece.part"
refused 'give either --before' prune "$place"
refused 'go with backup prune only' create "$place" --dry-run
refused 'backup 9 cannot be restored' prune "$place" --before 9
works prune "$place" --keep 2 --dry-run
says '^Would delete backups 1, 2, '
works verify "$place" --number 1
works prune "$place" --before 3 -o json
[ "$(from_json 'it["backups"]' <"$folder/out")" = '[1, 2]' ] || fail "prune has deleted $(cat "$folder/out")"
[ ! -e "$place/000001" ] || fail "backup 1 has left $(ls "$place/000001")"
insert d >/dev/null
stop_schedule
works restore "$place" --data "$folder/third" --number 3 --to-index "$third"
says 'backup 3: 3 quads'

# A schedule goes on at the last backup when pruning has deleted the whole log.
works create "$place" --full
works prune "$place" --keep 1
[ ! -e "$place/log" ] || fail "the log before the only backup stays: $(ls "$place/log")"
missed=$(insert e)
insert f >/dev/null
start_schedule "$place" 6
last=$(insert g)
stop_schedule
# A mark of the history may follow the last update.
logged=$(sed -n 's/^log: archived up to index //p' "$folder/schedule.log" | tail -1)
[ "$logged" -ge "$last" ] || fail "the schedule has archived up to $logged, and not the update at $last"
works restore "$place" --data "$folder/fifth" --to-index "$missed"
says 'backup 5: 5 quads'

# Only the first backup after growing has the next update. The archived log is certain up to its end.
"$quadraft" cluster grow --replicas 1 --yes -e "$all" >/dev/null
grown=$(insert h)
sleep 2.1
then=$(date -u +%Y-%m-%dT%H:%M:%S.%3N)
insert i >/dev/null
works create "$place"
refused "--to-index $logged restores what is certain" restore "$place" --data "$folder/then" --to-time "$then"
works restore "$place" --data "$folder/then" --to-index "$grown"
says ': 8 quads.* up to a moment between'
works list "$place"
if grep -q 'newer than the end of the log' "$folder/out"; then fail "list misses the log of a grown cluster"; fi

# This bucket refuses every write without If-None-Match.
unset "${!AWS_@}"
export HOME=$folder AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret AWS_ENDPOINT_URL=http://127.0.0.1:${spare_ports[0]}/gateway
python3 "$here/lib/s3_mock.py" "${spare_ports[0]}" key secret >"$folder/mock.log" 2>&1 &
pids+=($!)
eventually curl -s -o /dev/null "$AWS_ENDPOINT_URL"
bucket=s3://conditional/a
start_schedule $bucket 1
insert j >/dev/null
stop_schedule
works verify $bucket
says 'backup 1 is whole: 10 quads'
start_schedule $bucket 2
works create $bucket --full
works prune $bucket --before 2 --dry-run
says 'They build upon backup 1'
works prune $bucket --before 3
says '^Deleted backups 1, 2, 0 pieces of the log and [1-9]'
insert k >/dev/null
stop_schedule
works verify $bucket
says 'backup 3 is whole: 11 quads'
echo "archive: ok"
