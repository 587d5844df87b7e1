#!/bin/bash
# Sealed backups in a folder: every verb, wrong keys, damage, release 3195bf9c, and a program that
# decrypts the place by store/FORMAT.md. s3_test.sh has a sealed bucket.
#   sealed_backup_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test sealed-backup "$1"
place=$folder/place
mkdir -p "$folder/scratch"
schedule=
trap 'end_processes $schedule' EXIT
(umask 077 && for name in old new node; do "$quadraft" keys generate >"$folder/$name.key"; done)
old=file:$folder/old.key new=file:$folder/new.key master=file:$folder/node.key

stderr_name=error
cli() { "$quadraft" backup "$@" -e "$all" --scratch "$folder/scratch"; }
says() { grep -q -- "$1" "$folder/out" || fail "expected '$1' in: $(cat "$folder/out")"; }
# Inserts a quad with a marked text, and sets `index` to that of the update.
insert() { # WORD
  index=$(curl -fsS "$(url 1)/sparql" -H 'Content-Type: application/sparql-update' -H 'Accept: application/json' \
    --data "INSERT DATA { <urn:$1> <urn:p> 'marked-$1' }" | from_json 'it["log_index"]')
}
contents() { (cd "$1" && find . -type f ! -name schedule.lock -exec sha256sum {} + | sort -k 2); }
# Prints the records of all plain pieces below a folder. A piece's head has 40 bytes.
unpacked() { find "$1" -name '*.piece' | while read -r piece; do tail -c +41 "$piece" | zstd -dcq 2>/dev/null || true; done; }
start_schedule() { # FLAG...
  "$quadraft" backup schedule "$@" -e "$all" >"$folder/schedule.log" 2>&1 &
  schedule=$!
  eventually grep -qs 'is whole' "$folder/schedule.log"
}

found_cluster 1 --master-key "$master"
# Without these quads most of the data would change, and the second backup would be full.
"$quadraft" update -e "$all" "INSERT DATA { <urn:s> <urn:p> $(seq -s , 100) }" >/dev/null
insert first
works create "$place" --backup-key "$old"
says 'backup 1: 101 quads .* full, .* sealed'
insert second
insert third
third=$index
insert fourth
start_schedule "$place" --backup-key "$old"
# Another command begins a key while the schedule still archives under the first one.
works create "$place" --backup-key "$old" --full
insert fifth
kill "$schedule"
wait "$schedule" || fail "the schedule ended with $?"
[ "$(cd "$place" && echo */key)" = '000001/key 000003/key' ] || fail "the keys are $(echo "$place"/*/key)"
works list "$place" --backup-key "$old"
says 'upon 1'
says "sealed, and needs $old"
works verify "$place" --backup-key "$old"
says 'backup 3 is whole: 105 quads'
works restore "$place" --backup-key "$old" --to-index "$third" --data "$folder/at-third"
says ': 103 quads'
grep -q 'the restored folder is not encrypted' "$folder/error" || fail "a plain restore gives no warning"
grep -rq marked- "$folder/at-third" || fail "a search does not find the text in a plain folder"
[ -z "$(unpacked "$place")" ] && ! grep -rq 'marked-\|digest' "$place" || fail "the place shows its content"

python=${QUADRAFT_SERVERS:-}/../../conda/cryptography/bin/python
if [ -x "$python" ]; then
  "$python" -B "$here/lib/decrypt_backup.py" "$folder/old.key" "$place" "$folder/decrypted" || fail "the place cannot be decrypted"
  unpacked "$folder/decrypted" >"$folder/records"
  for word in first fifth; do grep -aq "marked-$word" "$folder/records" || fail "the decrypted place lacks the $word quad"; done
  works verify "$folder/decrypted"
  says 'backup 3 is whole: 105 quads'
else
  skip_part "Python's cryptography is not installed: tools/test_services installs it"
fi

# No verb takes a wrong or absent key for damage, and none changes a byte.
before=$(contents "$place")
for verb in create list verify schedule "prune --keep 1" "restore --data $folder/never"; do
  read -ra words <<<"$verb"
  refused "wrong key: it was wrapped by $old" "${words[0]}" "$place" "${words[@]:1}" --backup-key "$new"
  refused "needs --backup-key with the master key $old" "${words[0]}" "$place" "${words[@]:1}"
done
refused 'wrong key' rekey "$place" --backup-key "$new"
refused 'the value is empty' create "$place" --backup-key ''
refused 'lies inside' create "$folder" --backup-key "$old"
if find_release 3195bf9c; then
  quadraft=$released refused 'the note has format 2' create "$place"
  quadraft=$released refused 'the note has format 2' verify "$place"
fi
[ "$(contents "$place")" = "$before" ] && [ ! -e "$folder/never" ] || fail "a refused command has written"
works create "$folder/plain"
refused 'the place is not sealed' create "$folder/plain" --backup-key "$old"

# A copy of the place opens. A piece under another name does not, and keeps prune from deleting.
cp -r "$place" "$folder/copy"
works verify "$folder/copy" --backup-key "$old" --number 2
cp "$folder"/copy/00000{1,3}/00000000.piece
refused '000003/00000000.piece: .*renamed' verify "$folder/copy" --backup-key "$old"
refused 'nothing was deleted' prune "$folder/copy" --backup-key "$old" --keep 1

works rekey "$place" --backup-key "$new" --old-backup-key "$old"
says "Rewrapped 2 keys. The place needs $new"
refused 'wrong key' list "$place" --backup-key "$old"
# The archived log after backup 3 is under the key of backup 1, and outlives it.
works prune "$place" --backup-key "$new" --keep 1
[ ! -e "$place/000001" ] || fail "the key of the pruned backups is still there"
# A failed restore leaves no keyring behind, which would bind the next one to its master key.
refused renamed restore "$folder/copy" --backup-key "$old" --data "$folder/restored" --master-key "$old"
for count in 1 2; do
  [ "$count" = 1 ] || rm -r "$folder/restored"
  works restore "$place" --backup-key "$new" --data "$folder/restored" --master-key "$master" --shards "$count"
  says 'backup 3: 105 quads'
  ! grep -rq marked- "$folder/restored" || fail "the folder with $count shards has plain text"
done
start_alone 8 "$folder/restored" --master-key "$master"
start_alone 9 "$folder/data9" --replicas 1
works restore "$place" --backup-key "$new" --into "$(url 9)"
for node in 8 9; do
  "$quadraft" query -e "$(url "$node")" 'ASK { <urn:first> ?p "marked-first" . <urn:fifth> ?p "marked-fifth" }' | grep -q true ||
    fail "node $node lacks the restored quads"
done

# Turning encryption on ends a plain schedule, and plain backups then need a flag.
start_schedule "$folder/plain"
"$quadraft" config set encryption on -e "$all" >/dev/null
eventually grep -q 'the cluster is encrypted' "$folder/schedule.log"
! wait "$schedule" || fail "the plain schedule ended with 0"
for verb in create schedule; do refused 'allow a plain one with --plain' "$verb" "$folder/plain"; done
works create "$folder/plain" --plain
insert sixth
works create "$place" --backup-key "$new"
works verify "$place" --backup-key "$new"
says 'backup 4 is whole: 106 quads'
echo "sealed backup: ok"
