#!/bin/bash
# Real nodes serve the past through kill -9, `quadraft diff` and `quadraft patch` undo a mistake, the
# audit log has the patch, and rdflib applies diffs and writes patches.
#   history_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test history "$1"
clients=$(dirname "$0")/lib/clients

found_cluster 3 --audit changes
url=$(url 1)
eventually is_finalized

run() { "$quadraft" "$1" -e "$all" "${@:2}"; }
update() { run update "$1" | sed 's/.*"log_index": //; s/}//'; }
objects() { run query -o csv "$@" 'SELECT ?o { ?s <urn:p> ?o } ORDER BY ?o' | tr -d '\r' | paste -sd' '; }
tag() { curl -sI "$url/store?all" | grep -i '^etag'; }
now() { date -u +%Y-%m-%dT%H:%M:%S.%6NZ; }
exit_code() { "$@" >"$folder/out" 2>&1 && echo 0 || echo $?; }

if [ -x "${QUADRAFT_SERVERS:-}/rdfpipe" ]; then
  python=$(dirname "$(readlink "$QUADRAFT_SERVERS/rdfpipe")")/python
  NO_PROXY=127.0.0.1 "$python" "$clients/rdflib_patches.py" "$url" || fail "rdflib's patches"
else
  skip_part "rdflib 7.1 or later is not installed"
fi

good=$(update 'DROP ALL; INSERT DATA { [] <urn:p> "a" . GRAPH <urn:g> { <urn:s> <urn:p> "b\u202E" } }')
good_tag=$(tag)
is_marked() { [ "$(objects --at "$(now)" 2>/dev/null)" = "o a" ]; }
eventually is_marked
time=$(now)
update 'DROP ALL; INSERT DATA { <urn:s> <urn:p> "slip" }' >/dev/null

for node in "${nodes[@]}"; do stop_node "$node" KILL; done
for node in "${nodes[@]}"; do start_node "$node"; done
nodes_ready
expect "the present" "$(objects)" "o slip"
expect "a timestamp" "$(objects --at "$good")" "o a"
expect "a time" "$(objects --at "$time")" "o a"

expect "a filtered diff" "$(run diff --from "$good" --default-graph --object '"slip"' | grep -v '^H')" \
  $'TX .\nA <urn:s> <urn:p> "slip" .\nTC .'
run diff --from now --to "$time" >"$folder/undo.rdfp"
expect "a dry run" "$(run patch --dry-run "$folder/undo.rdfp")" '{"inserted": 2, "deleted": 1}'
expect "a patch that is cut off" "$(head -n -1 "$folder/undo.rdfp" | exit_code run patch -)" 1
grep -q "cut off" "$folder/out" || fail "the message is: $(cat "$folder/out")"
expect "an empty patch" "$(exit_code run patch - </dev/null)" 2
expect "an empty filter" "$(exit_code run diff --from 0 --subject '')" 2
expect "a time before the history" "$(exit_code run diff --from 2001-01-01T00:00:00Z)" 1
grep -q "oldest mark" "$folder/out" || fail "the message is: $(cat "$folder/out")"
expect "the present after refusals" "$(objects)" "o slip"
run patch - <"$folder/undo.rdfp" >/dev/null
expect "the digest after the undo" "$(tag)" "$good_tag"

is_audited() { cat "$folder"/data*/audit/* | grep '"PATCH"' | grep 'urn:g"' >/dev/null; }
eventually is_audited
