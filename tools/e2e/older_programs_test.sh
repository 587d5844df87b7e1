#!/bin/bash
# The released programs refuse every folder that is dense or about to become so, and change none of
# its files. An upgrade is not finalized while a member is down.
#   older_programs_test.sh QUADRAFT
# It needs $QUADRAFT_RELEASED (cc73618) and $QUADRAFT_RELEASED_WITH_SHARDS (eacbf9c).
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
releases=()
for commit in cc73618 eacbf9c; do
  find_release $commit || exit 0
  releases+=("$released")
done
folder=${TEST_TMPDIR:?}/older
guard=state/DO-NOT-REMOVE-this-data-needs-a-newer-quadraft.copy
mkdir -p "$folder"
trap end_processes EXIT

crash() { for node; do stop_node "$node" KILL; done; }
has_the_quad() { # NODE
  "$quadraft" query -e "http://$(http "$1")" -o csv 'SELECT ?o { <urn:s> <urn:p> ?o }' | grep -q '^kept' ||
    fail "node $1 has lost its data"
}
# Every program writes its process id into the lock file, and may resize the reserve.
files() { (cd "$1" && find . -type f ! -name quadraft.lock ! -name reserve -printf '%i ' -exec cksum {} \; | sort); }
# As one of three founders, a released program would give up a state that it cannot read.
refused() { # What the folder is, and its path.
  local before code
  before=$(files "$2")
  for program in "${releases[@]}"; do
    code=0
    timeout 20 "$program" start --node 1 --peers "$peers" --http "$(http 1)" --data "$2" >"$folder/said" 2>&1 || code=$?
    [ "$code" = 1 ] && grep -q -e "${guard%.copy}" -e '1000000000' "$folder/said" ||
      fail "$program on $1 ended with $code: $(cat "$folder/said")"
    [ "$(files "$2")" = "$before" ] || fail "$program has changed $1"
  done
}

quadraft=${releases[1]} found_cluster 3
"$quadraft" update -e "$all" 'INSERT DATA { <urn:s> <urn:p> "kept" }' >/dev/null
crash 1 2 3
for node in 1 2 3; do start_node "$node"; done
nodes_ready 1 2 3
crash 3
if "$quadraft" upgrade finalize -e "$all" 2>"$folder/said"; then fail "the upgrade was finalized without node 3"; fi
grep -q 'node 3 does not answer' "$folder/said" || fail "the refusal should name node 3: $(cat "$folder/said")"
quadraft=${releases[1]} start_node 3
nodes_ready 3
has_the_quad 3
crash 3
start_node 3
nodes_ready 1 2 3
"$quadraft" upgrade finalize -e "$all" >/dev/null
"$quadraft" backup create "$folder/backup" -e "$all" >/dev/null 2>&1 || fail "no backup was made"
crash 1
refused "a finalized folder" "$folder/data1"

restart_first() {
  start_node 1
  nodes_ready 1
  has_the_quad 1
  crash 1
}
restart_first
"$quadraft" fsck "$folder/data1" | grep -q 'dense layout' || fail "node 1 was not converted"
refused "a converted folder" "$folder/data1"

rm -r "${folder:?}/data1/${guard%.copy}"*
"$quadraft" fsck "$folder/data1" >/dev/null || fail "a folder without its guard should be sound"
[ ! -e "$folder/data1/$guard" ] || fail "fsck has changed the folder"
restart_first
refused "a folder that had lost its guard" "$folder/data1"

echo damaged >"$folder/data1/state/CURRENT"
refused "a damaged folder" "$folder/data1"
restart_first
[ -e "$folder/data1/state-damaged/CURRENT" ] || fail "node 1 has not replaced its state"
refused "a repaired folder with a rebuilt log" "$folder/data1"

crash 2 3
"$quadraft" recover --data "$folder/data2" --yes >"$folder/said" 2>&1 || fail "recover: $(cat "$folder/said")"
refused "a recovered folder" "$folder/data2"
"$quadraft" backup restore "$folder/backup" --data "$folder/restored" >"$folder/said" 2>&1 || fail "restore: $(cat "$folder/said")"
refused "a restored folder" "$folder/restored"

# The cluster is classic with one shard, and elastic with several.
delete_cluster
[ "$shards" -eq 1 ] || choose_kind "$shards" 3
found_cluster 3
crash 1 2 3
refused "a new folder" "$folder/data1"
echo "older programs: ok"
