#!/bin/bash
# What real nodes show of the whole cluster, of slow queries, and what `quadraft debug zip` makes of it.
#   views_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
quadraft=$1
folder=${TEST_TMPDIR:?}/views
mkdir -p "$folder"
three_places
pids=()
trap 'end_processes "${pids[@]}"' EXIT

expect() { # what, found, expected
  [ "$2" = "$3" ] || fail "$1: found '$2', expected '$3'"
}
show() { # node, path, Python expression about the answer `a`
  curl -fsS "http://$(http "$1")$2" | python3 -c 'import json, sys; a = json.load(sys.stdin); print(eval(sys.argv[1]))' "$3"
}

for node in 1 2 3; do
  "$quadraft" start --node $node --peers "$peers" --http "$(http $node)" --data "$folder/data$node" --slow-query 0 --shards "$shards" \
    --service-allow 'https://ada:pass@example.org/sparql?key=secret' --discover 'exec:/bin/false key=secret' 2>"$folder/$node.log" &
  pids[node]=$!
done
for node in 1 2 3; do ready "http://$(http $node)"; done
"$quadraft" update -e "$all" 'INSERT DATA { <urn:a> <urn:name> "Ada" }' >/dev/null
"$quadraft" query -e "http://$(http 1)" 'SELECT ?s { ?s <urn:name> "Ada" }' >/dev/null

expect "all answer" "$(show 1 /cluster '[n["answers"] for n in a["nodes"]], a["quorum"], "leader" in a')" "([True, True, True], True, True)"
expect "what each says of itself" "$(show 2 /cluster '[(n["http"], n["memory_bytes"] > 1e6, n["disk"]["total_bytes"] > 0) for n in a["nodes"]]')" \
  "[('http://$(http 1)', True, True), ('http://$(http 2)', True, True), ('http://$(http 3)', True, True)]"
"$quadraft" queries --slow -e "$all" >"$folder/slow"
grep -q 'SELECT ?s { ?s <urn:name> "_" }' "$folder/slow" || fail "the query should be there: $(cat "$folder/slow")"
expect "its plan" "$("$quadraft" queries --slow -e "$all" -o json | grep -c '"plan": "project')" 1

"$quadraft" debug zip "$folder/one.zip" -e "localhost:$(http 1 | cut -d: -f2)" >"$folder/about"
expect "one node leads to the others, and each is asked once" "$(python3 -m zipfile -l "$folder/one.zip" | grep -c /status.json)" 3

kill -9 "${pids[3]}"
sleep 1
"$quadraft" debug zip "$folder/all.zip" -e "$all" >"$folder/about"
grep -q "http://$(http 3)/status is missing" "$folder/about" || fail "the dead node should be named: $(cat "$folder/about")"
mkdir "$folder/bundle"
python3 -m zipfile -e "$folder/all.zip" "$folder/bundle"
expect "two nodes with twelve pages, and a text about it" "$(find "$folder/bundle" -type f | wc -l)" 25
grep -rq 'https://_@example.org/sparql?_' "$folder/bundle" || fail "the setting should be there"
grep -q 'warning discover: exec:/bin/false _$' "$folder"/bundle/*/log.txt || fail "the log should be there"
if grep -rE 'Ada|ada:pass|key=secret' "$folder/bundle"; then fail "data or secrets are in the bundle"; fi
if "$quadraft" debug zip "$folder/all.zip" -e "$all" >/dev/null 2>&1; then fail "a file was written over"; fi

kill -9 "${pids[2]}"
sleep 2
expect "without a quorum" "$(show 1 /cluster '[n["answers"] for n in a["nodes"]], a["quorum"]')" "([True, False, False], False)"
expect "who did not say" "$(show 1 /tasks 'a["unknown"]')" "[2, 3]"
"$quadraft" debug zip "$folder/alone.zip" -e "$(http 1)" >"$folder/about"
expect "the members that are not in it" "$(grep -c '^node [23] is missing' "$folder/about")" 2

"$quadraft" cert "$folder/certs" two 127.0.0.1 >/dev/null
"$quadraft" start --node 2 --peers "$peers" --http "$(http 2)" --data "$folder/data2" --shards "$shards" --tls-cert "$folder/certs/two.crt" \
  --tls-key "$folder/certs/two.key" 2>>"$folder/2.log" &
pids[2]=$!
export CURL_CA_BUNDLE=$folder/certs/ca.crt QUADRAFT_TLS_CA=$folder/certs/ca.crt
ready "https://$(http 2)"
curl -fsS "https://$(http 2)/cluster" | grep -F "http://$(http 1)" >/dev/null || fail "node 2 should name node 1"
"$quadraft" debug zip "$folder/tls.zip" -e "https://$(http 2)" >"$folder/about"
expect "a member without TLS is not asked after one with it" "$(python3 -m zipfile -l "$folder/tls.zip" | grep -c /status.json)" 1
grep -q '^node 1 is missing' "$folder/about" || fail "it should be named: $(cat "$folder/about")"
echo "all good"
