#!/bin/bash
# What real nodes show of the whole cluster, of slow queries, and what `quadraft debug zip` makes of it.
#   views_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test views "$1"

show() { # node, path, Python expression about the answer `a`
  curl -fsS "$(url "$1")$2" | python3 -c 'import json, sys; a = json.load(sys.stdin); print(eval(sys.argv[1]))' "$3"
}

found_cluster 3 --slow-query 0 --service-allow 'https://ada:pass@example.org/sparql?key=secret' --discover 'exec:/bin/false key=secret'
size=${#nodes[@]}
# A node without shards then copies the one quad, and evaluates the query itself.
eventually is_finalized
"$quadraft" update -e "$all" 'INSERT DATA { <urn:a> <urn:name> "Ada" }' >/dev/null
"$quadraft" query -e "http://$(http 1)" 'SELECT ?s { ?s <urn:name> "Ada" }' >/dev/null

expect "all answer" "$(show 1 /cluster 'sum(n["answers"] for n in a["nodes"]), len(a["nodes"]), a["quorum"], "leader" in a')" "($size, $size, True, True)"
expect "what each says of itself" \
  "$(show 2 /cluster '",".join(n["http"] for n in a["nodes"] if n["memory_bytes"] > 1e6 and n["disk"]["total_bytes"] > 0)')" "$all"
"$quadraft" queries --slow -e "$all" >"$folder/slow"
grep -q 'SELECT ?s { ?s <urn:name> "_" }' "$folder/slow" || fail "the query should be there: $(cat "$folder/slow")"
expect "its plan" "$("$quadraft" queries --slow -e "$all" -o json | grep -c '"plan": "project')" 1

"$quadraft" debug zip "$folder/one.zip" -e "localhost:$(http 1 | cut -d: -f2)" >"$folder/about"
expect "one node leads to the others, and each is asked once" "$(python3 -m zipfile -l "$folder/one.zip" | grep -c /status.json)" "$size"

stop_node 3 KILL
if "$quadraft" queries shapes -e "$(http 2)" >"$folder/shapes" 2>&1; then fail "a list that lacks a node should exit with 1"; fi
grep -qF 'SELECT ?v1 { ?v1 <urn:name> _ . }' "$folder/shapes" || fail "node 2 should list the query of node 1: $(cat "$folder/shapes")"
grep -qF 'does not include node 3 (no answer)' "$folder/shapes" || fail "the dead node should be named: $(cat "$folder/shapes")"
"$quadraft" debug zip "$folder/all.zip" -e "$all" >"$folder/about"
grep -q "http://$(http 3)/status is missing" "$folder/about" || fail "the dead node should be named: $(cat "$folder/about")"
mkdir "$folder/bundle"
python3 -m zipfile -e "$folder/all.zip" "$folder/bundle"
pages=12
[ -z "$elastic" ] || pages=14 # The nodes and the balance of an elastic cluster have a page each.
expect "the pages of the live nodes, and a text about them" "$(find "$folder/bundle" -type f | wc -l)" $(((size - 1) * pages + 1))
grep -rq 'https://_@example.org/sparql?_' "$folder/bundle" || fail "the setting should be there"
grep -q 'warning discover: exec:/bin/false _$' "$folder"/bundle/*/log.txt || fail "the log should be there"
if grep -rE 'Ada|ada:pass|key=secret' "$folder/bundle"; then fail "data or secrets are in the bundle"; fi
if "$quadraft" debug zip "$folder/all.zip" -e "$all" >/dev/null 2>&1; then fail "a file was written over"; fi

for node in 2 "${nodes[@]:3}"; do stop_node "$node" KILL; done
lacks_quorum() { [ "$(show 1 /cluster 'a["quorum"]')" = False ]; }
eventually lacks_quorum
expect "without a quorum" "$(show 1 /cluster '[n["node"] for n in a["nodes"] if n["answers"]], len(a["nodes"])')" "([1], $size)"
expect "who did not say" "$(show 1 /tasks '" ".join(map(str, a["unknown"]))')" "${nodes[*]:1}"
"$quadraft" debug zip "$folder/alone.zip" -e "$(http 1)" >"$folder/about"
expect "the members that are not in it" "$(grep -c '^node [2-4] is missing' "$folder/about")" $((size - 1))

"$quadraft" cert "$folder/certs" two 127.0.0.1 >/dev/null
start_node 2 --tls-cert "$folder/certs/two.crt" --tls-key "$folder/certs/two.key"
for node in "${nodes[@]:3}"; do start_node "$node"; done
export CURL_CA_BUNDLE=$folder/certs/ca.crt QUADRAFT_TLS_CA=$folder/certs/ca.crt
ready "https://$(http 2)"
curl -fsS "https://$(http 2)/cluster" | grep -F "http://$(http 1)" >/dev/null || fail "node 2 should name node 1"
"$quadraft" debug zip "$folder/tls.zip" -e "https://$(http 2)" >"$folder/about"
expect "a member without TLS is not asked after one with it" "$(python3 -m zipfile -l "$folder/tls.zip" | grep -c /status.json)" 1
grep -q '^node 1 is missing' "$folder/about" || fail "it should be named: $(cat "$folder/about")"
echo "all good"
