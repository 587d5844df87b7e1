#!/bin/bash
# Erasures on real nodes: every kind of restore leaves the erased data out, the status follows the
# backup place, and the audit log has only a hash. It also runs both exports and lets a graph expire.
# The place of an elastic cluster is sealed.
#   privacy_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test privacy "$1"
place=$folder/place
mkdir -p "$folder/scratch"
schedule=
proxies=()
trap 'end_processes $schedule "${proxies[@]}"' EXIT
(umask 077 && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$folder/key")
sealed=()
[ -z "$elastic" ] || sealed=(--backup-key "file:$folder/key")
# The dictionary stores only what a term does not share with its neighbour, so the marks come last.
alice=urn:person:ERASED-MARK

stderr_name=error
cli() { "$quadraft" "$@" -e "$all"; }
backup() { works backup "$1" "$place" "${@:2}" "${sealed[@]}" --scratch "$folder/scratch"; }
# Inserts quads, and sets `index` to that of the update.
insert() { # DATA
  index=$(curl -fsS "$(url 1)/sparql" -H 'Content-Type: application/sparql-update' -H 'Accept: application/json' \
    --data-binary "INSERT DATA { $1 }" | from_json 'it["log_index"]')
}
dump() { curl -fsS -H 'Accept: application/n-quads' "$(url "$1")/store?all" | sort; }
has_text() { # TEXT FOLDER...
  python3 "$here/privacy_check.py" search "$@" >"$folder/found" || fail "the search has failed"
  [ -s "$folder/found" ]
}
# Starts a proxy before a node, and sets `proxy` to its URL. The file `mode` makes requests fail.
start_proxy() { # NODE
  : >"$folder/mode"
  python3 "$here/lib/cutting_proxy.py" "${spare_ports[$1]}" "${http_ports[$1]}" "$folder/mode" >>"$folder/proxy.log" 2>&1 &
  proxies+=($!)
  proxy=http://127.0.0.1:${spare_ports[$1]}
  ready "$proxy"
}

# Compares what node 5 serves with a dump, and searches its folder once it has stopped.
check_restored() { # EXPECTED
  dump 5 | diff - "$folder/$1" || fail "the restore differs from $1"
  [ "$(curl -fsS "$(url 5)/erasures" | from_json 'it["count"], it["on_nodes"]')" = "3 0" ] ||
    fail "the restored cluster lacks the erasure list"
  stop_node 5
  ! has_text ERASED-MARK "$folder/restored" || fail "the restore of $1 has erased text"
  has_text KEPT-MARK "$folder/restored" || fail "the search does not even find text that is there"
  [ -z "$(ls -A "$folder/scratch")" ] && [ ! -e "$folder/restored/restoring" ] || fail "a scratch folder is left"
  rm -rf "$folder/restored"
}
into_folder() { # EXPECTED FLAG...
  backup restore --data "$folder/restored" "${@:2}"
  start_alone 5 "$folder/restored"
  check_restored "$1"
}
into_cluster() { # EXPECTED FLAG...
  start_alone 5 "$folder/restored" --peers "1=$(peer 5)" --replicas 1 --shards 2
  eventually is_finalized 5
  backup restore --into "$(url 5)" "${@:2}"
  [ -z "$elastic" ] || says "the restored cluster is not encrypted"
  check_restored "$1"
}

found_cluster 1 --audit all --audit-text
eventually is_finalized

echo "An erasure while a schedule runs"
insert "<$alice> <urn:home> [ <urn:street> 'old ERASED-MARK' ] . <urn:bob> <urn:knows> <$alice> ; <urn:name> 'Bob KEPT-MARK' ; <urn:pet> [ <urn:name> 'Rex' ] .
  <urn:bob> <urn:says> <<( <$alice> <urn:age> 41 )>> . <urn:back> <urn:name> 'first ERASED-MARK' .
  GRAPH <urn:graph:ERASED-MARK> { <urn:bob> <urn:note> 'in the graph ERASED-MARK' }"
dump 1 | grep -v ERASED-MARK >"$folder/first"
"$quadraft" backup schedule "$place" -e "$all" "${sealed[@]}" >"$folder/schedule.log" 2>&1 &
schedule=$!
eventually grep -q "backup 1 is whole" "$folder/schedule.log"
works update "DELETE WHERE { <$alice> <urn:home> ?home . ?home ?p ?o }"
insert "<$alice> <urn:home> [ <urn:street> 'new ERASED-MARK' ] . <urn:carol> <urn:name> 'Carol'"
middle=$index
dump 1 | grep -v ERASED-MARK >"$folder/middle"
works export --subject "$alice"
[ "$(wc -l <"$folder/out")" = 4 ] || fail "the export has: $(cat "$folder/out")"
ends_with 2 "is no absolute IRI" erase --subject "$alice" --subject alice
# None of these lists may erase its first line, which the numbers of the later erasures show.
list_is_refused() { # MESSAGE FORMAT [FLAG...]
  printf '%b' "$2" >"$folder/subjects"
  ends_with 2 "$1" erase --subjects "$folder/subjects" "${@:3}"
}
list_is_refused "line 2: no quad names this IRI, but .* before ','" "urn:carol\r$alice,2026-01-05\r"
list_is_refused "line 2: .* before a no-break space" "urn:carol\r\n$alice\xc2\xa0\r\n"
list_is_refused "line 2, column 8: .*not UTF-8" "urn:carol\nurn:ren\xe9\n"
list_is_refused "line 2: no quad names this IRI;" "urn:carol\nurn:nobody\n" --must-match
ends_with 2 "not UTF-8" erase --subject urn:carol --subject $'urn:ren\xe9'
printf '%s\n' "<$alice,1>" "$alice,_Texas" urn:nobody,1 urn:nobody | works erase --subjects - --dry-run
works erase --subject "$alice" --dry-run --must-match
says "Would delete 4 quads with 1 blank node"
works erase --subject urn:back --no-compact
insert "<urn:back> <urn:name> 'Back again'"
dump 1 | grep -v ERASED-MARK >"$folder/last"
kill "$schedule" && wait "$schedule" || fail "the schedule has failed"
schedule=
ends_with 1 "The nodes still have traces" erase status
! grep -q "has not confirmed" "$folder/out" || fail "the schedule has not copied the list"
works status
says "1 erasure is unfinished"
start_proxy 1
for page in /whoami /erasures; do
  echo "fail-once $page" >"$folder/mode"
  all=$proxy works status
  says "cannot tell whether all erasures are finished"
done
ends_with 1 "compact --erase" backup expire "$place" --erased "${sealed[@]}"

echo "An erasure that the place has not heard of"
works erase --subject "<$alice>"
says "Erasure 2 has deleted 4 quads"
says "$place has not confirmed 1 "
hash=$(sed -n 's/.*Its hash is \([0-9a-f]*\)\./\1/p' "$folder/out")
works erase --graph urn:graph:ERASED-MARK
for node in "${nodes[@]}"; do
  ! has_text ERASED-MARK "$folder/data$node"/{log,state} || fail "node $node has erased text"
done
# The updates are in the audit log with their texts, as --audit-text asks.
grep -rh '"/erasures"\|"/export"' "$folder"/data*/audit >"$folder/audited"
[ "$(grep -c "$hash" "$folder/audited")" -ge 2 ] || fail "the audit log lacks the hash: $(cat "$folder/audited")"
! grep -q "ERASED-MARK\|urn:back" "$folder/audited" || fail "the audit log has an erased IRI"
backup confirm
ends_with 1 "holds the text of 3 of the erasures, from backup 1 " erase status
! grep -q "has not confirmed" "$folder/out" || fail "confirm has not reached the cluster"

echo "Restores"
into_folder first --number 1
says "3 erasures after that moment"
into_folder middle --to-index "$middle" --shards 2
into_folder last
into_cluster first --number 1
into_cluster middle --to-index "$middle"
if [ -n "$elastic" ]; then
  # The target of a sealed backup does not say whether it is encrypted.
  start_alone 5 "$folder/restored" --peers "1=$(peer 5)" --replicas 1 --shards 2
  eventually is_finalized 5
  start_proxy 5
  echo "fail-once /status" >"$folder/mode"
  backup restore --into "$proxy" --number 1
  says "the restored cluster may not be encrypted"
  check_restored first
fi

echo "A damaged list"
list=("$place"/erasures-*.list)
[ ${#list[@]} = 1 ] || fail "the place has these lists: ${list[*]}"
truncate -s -1 "${list[0]}"
ends_with 1 "would bring erased data back" backup restore "$place" --data "$folder/restored" "${sealed[@]}"
backup confirm
backup verify

echo "Old backups expire"
backup expire --erased
says "No backup there holds erased data any more"
works erase status
works status
! grep -q unfinished "$folder/error" || fail "status has: $(cat "$folder/error")"
into_folder last
backup expire --erased
says "nothing was deleted"
works erase forget "$place"
ends_with 2 "backup expire --erased" backup expire "$place"

echo "Old backups expire while a schedule has changes to store"
"$quadraft" backup schedule "$folder/busy" -e "$all" >"$folder/schedule.log" 2>&1 &
schedule=$!
eventually grep -q "backup 1 is whole" "$folder/schedule.log"
insert "<urn:late> <urn:name> 'Late'"
works erase --subject urn:late
works backup expire "$folder/busy" --erased
kill "$schedule" && wait "$schedule" || fail "the schedule has failed"
schedule=
works backup confirm "$folder/busy"
works erase status

echo "A place with an erasure that another cluster lacks"
backup restore --data "$folder/restored"
start_alone 5 "$folder/restored"
"$quadraft" backup confirm "$folder/busy" --foreign -e "$(url 5)" >"$folder/out" 2>"$folder/error" || fail "$(cat "$folder/error")"
says "the place has 1 erasure that this cluster lacks"
stop_node 5
works erase forget "$folder/busy"

echo "A first backup that fails"
# A folder is in the way of the first piece.
mkdir -p "$folder/broken/000001/00000000.piece"
! try_cli backup create "$folder/broken" || fail "the backup has not failed"
ends_with 1 "$folder/broken holds the text" erase status
works erase forget "$folder/broken"

echo "A graph expires"
insert "GRAPH <urn:short> { <urn:a> <urn:p> 1 }"
ends_with 2 "whole seconds" graph expire urn:short --after 30
works graph expire urn:long --after 30d --erase
works graph expire urn:short --after 1s
is_gone() { [ "$(dump 1 | grep -c urn:short)" = 0 ]; }
eventually is_gone
works graph rules
says "urn:long .* erased"
works graph expire urn:long --cancel

echo "An anonymized export"
python3 "$here/privacy_check.py" write "$folder/clinic.nq" "$folder/rules"
works load "$folder/clinic.nq"
dump 1 >"$folder/source.nq"
works export --anonymize "$folder/rules" --key-file "$folder/key" --scratch "$folder/scratch"
cp "$folder/out" "$folder/export.nq"
python3 "$here/privacy_check.py" check "$folder/source.nq" "$folder/export.nq" || fail "the export is not anonymous"
works export --anonymize "$folder/rules" --key-file "$folder/key"
cmp -s "$folder/out" "$folder/export.nq" || fail "one key gives two exports"
works export --anonymize "$folder/rules"
! cmp -s "$folder/out" "$folder/export.nq" || fail "an export without a key can be joined with another"
echo "<urn:p> blur" >>"$folder/rules"
ends_with 2 "rules: line 1[0-9]: expected keep" export --anonymize "$folder/rules"
stop_nodes
echo PASSED
