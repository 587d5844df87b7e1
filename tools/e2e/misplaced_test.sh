#!/bin/bash
# Repairs a cluster in which a node without --shards has led, as docs/upgrading.md describes it. testdata/make_misplaced made the folders
# with a released program.
#   misplaced_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test misplaced "$1"
tar -C "$folder" --no-same-owner -xzf "$here/testdata/misplaced.tar.gz"
choose_kind 3
plan_cluster 1
export QUADRAFT_ENDPOINT=$all

count() { "$quadraft" query -o csv "SELECT (COUNT(*) AS ?n) { $1 }" | tail -n 1 | tr -d '\r'; }
# Counts the subjects <urn:w1> to <urn:w20> that a look-up finds.
found() {
  local sum=0
  for i in $(seq 20); do sum=$((sum + $(count "<urn:w$i> ?p ?o"))); done
  echo "$sum"
}

# The node that took the first shard for the whole dataset is refused.
"$quadraft" fsck "$folder/2" >"$folder/fsck.log" 2>&1 && fail "fsck calls a folder without its shards sound"
grep -q 'started without --shards.*quadraft member remove 2' "$folder/fsck.log" || fail "fsck does not say what to do"
timeout 20 "$quadraft" start --node 2 --join --listen "$(peer 1)" --http "$(http 1)" --data "$folder/2" >"$folder/2.log" 2>&1 && fail "node 2 started"
grep -q 'started without --shards' "$folder/2.log" || fail "node 2 does not say why it cannot start"

# The misplaced quads are in the log alone, and fsck finds them there.
"$quadraft" fsck "$folder/1" >"$folder/fsck.log" 2>&1 && fail "fsck calls a folder with misplaced quads sound"
grep -q ': 17 quads lie in the wrong shard' "$folder/fsck.log" || fail "fsck does not count them"
grep -qE '^<urn:w[0-9]+> +1 +[23]' "$folder/fsck.log" || fail "fsck names no subject"
grep -q 'backup restore --shards 3' "$folder/fsck.log" || fail "fsck does not name the repair"
start_alone 1 "$folder/1"
[ "$(found)" -lt 20 ] || fail "the archive has no quad that a look-up misses"
[ "$(count '?s ?p ?o')" -gt 50 ] || fail "the archive has no quad in two shards"
"$quadraft" backup create "$folder/backup" >"$folder/backup.log" 2>&1 || fail "backup create"
# After the upgrade the command first tries a backup by ranges, which such quads do not fit into.
"$quadraft" upgrade finalize >"$folder/upgrade.log" 2>&1 || fail "upgrade finalize"
"$quadraft" backup create "$folder/backup" >"$folder/backup.log" 2>&1 || fail "backup create after the upgrade"
grep -q 'misplaced; so this backup is full' "$folder/backup.log" || fail "the backup does not name the misplaced quads"
stop_node 1

"$quadraft" backup restore "$folder/backup" --data "$folder/new" --shards 3 >"$folder/restore.log" 2>&1 || fail "backup restore"
"$quadraft" fsck "$folder/new" >"$folder/fsck.log" 2>&1 || fail "the restored folder is not sound"
start_alone 1 "$folder/new"
[ "$(count '?s ?p ?o')" = 50 ] || fail "the restore has $(count '?s ?p ?o') quads"
[ "$(found)" = 20 ] || fail "look-ups still miss quads"
"$quadraft" update "DELETE DATA { $(for i in $(seq 20); do echo "<urn:w$i> <urn:p> $i ."; done) }" >/dev/null
[ "$(count '?s ?p ?o')" = 30 ] || fail "deletions still miss quads"
stop_node 1
"$quadraft" fsck "$folder/new" >"$folder/fsck.log" 2>&1 || fail "the repaired folder is not sound"
echo "misplaced: ok"
