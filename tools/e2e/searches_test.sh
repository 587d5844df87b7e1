#!/bin/bash
# Searches on real nodes. One node and an encrypted cluster of six give the same answers and scores
# while shards are split and moved. Searches obey transactions and the past, and an erasure leaves
# no word behind.
#   searches_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test searches "$1"
comparison=
trap 'end_processes $comparison' EXIT
(umask 077 && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/key")

check() { python3 "$here/searches_check.py" "$@" || fail "searches_check.py $1"; }
has_text() { [ -n "$(python3 "$here/privacy_check.py" search "$@")" ]; }
# Prints the number of a shard, a node that holds it, and one that does not.
some_shard() {
  "$quadraft" shard list -e "$all" -o json | python3 -c '
import json, sys
shard = json.load(sys.stdin)[int(sys.argv[1])]
print(shard["shard"], shard["voters"][0], min(set(range(2, 7)) - set(shard["voters"])))' "$1"
}
# The balancer may be at work on the same shard, so these two are tried until they succeed.
splits() { read -r shard _ < <(some_shard "$1") && "$quadraft" shard split "$shard" -e "$all" >"$folder/out" 2>&1; }
moves() {
  read -r shard from to < <(some_shard "$1") &&
    "$quadraft" shard move "$shard" --from "$from" --to "$to" -e "$all" >"$folder/out" 2>&1
}

choose_kind 4 3 1
found_cluster 6 --master-key "file:$folder/key" --encryption on
start_alone 7 "$folder/data7"
cluster=$(url 1) alone=$(url 7)
check write "$folder/data.nq"
for node in 1 7; do
  eventually is_finalized "$node"
  works load "$folder/data.nq" -e "$(url "$node")"
done

echo "Without indexes"
check compare "$alone" "$cluster" "$(url 2)"
for url in "$cluster" "$alone"; do
  works index create texts --text --analyzer stems --predicate '<urn:text>' -e "$url" --no-wait
  works index create places --geo --relations -e "$url" --no-wait
  works index create vectors --vector --dimensions 8 --predicate '<urn:vector>' -e "$url" --no-wait
done

echo "While indexes are built, and shards are split and moved"
python3 "$here/searches_check.py" compare "$alone" "$cluster" "$(url 2)" --until "$folder/stop" &
comparison=$!
for number in 0 2; do
  eventually splits "$number"
  eventually moves "$number"
done
touch "$folder/stop"
wait "$comparison" || fail "the answers differ"
comparison=
for name in texts places vectors; do works index verify "$name" -e "$cluster"; done

echo "Transactions, races and the past"
for url in "$cluster" "$alone"; do check transact "$url"; done

echo "An erasure"
# Only a companion holds this word in lower case.
for url in "$cluster" "$alone"; do
  works update -e "$url" 'INSERT DATA { <urn:gone> <urn:text> "ZQXERASEDMARKQZ" . <urn:kept> <urn:text> "YQXKEPTMARKQZ" }'
  works compact -e "$url"
done
eventually has_text erasedmarkqz "$folder/data7"
for url in "$cluster" "$alone"; do
  works update -e "$url" 'DELETE WHERE { <urn:gone> ?p ?o }'
  works compact --erase -e "$url"
done
! has_text erasedmarkqz "$folder/data7" || fail "a companion still has the erased word"
eventually has_text keptmarkqz "$folder/data7"
! has_text keptmarkqz "$folder"/data[1-6] || fail "a companion of the encrypted cluster is readable"
check compare "$alone" "$cluster" "$(url 2)"
echo "searches: ok"
