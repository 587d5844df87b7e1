#!/bin/bash
# `quadraft index` on real nodes: creation with prefixes, the list, verification, a node that is
# down, the audit log, and the definitions after a recovery and after a restore.
#   indexes_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test indexes "$1"

found_cluster 3 --audit changes
url=$(url 1)
eventually is_finalized

index() { "$quadraft" index -e "$url" "$@"; }
# Runs `quadraft index`, and expects an exit code and a piece of its output.
index_says() { # CODE TEXT ARGUMENT...
  local code=0
  index "${@:3}" >"$folder/out" 2>&1 || code=$?
  [ "$code" = "$1" ] && grep -qF -- "$2" "$folder/out" || fail "index ${*:3}: exit code $code, $(cat "$folder/out")"
}
definitions() { curl -fsS "$url/indexes?figures=false"; }

python3 - >"$folder/data.nt" <<'PY'
for i in range(3000):
    s = f"<http://example.org/s{i}>"
    print(f'{s} <http://www.w3.org/2004/02/skos/core#prefLabel> "Sea bass {i}"@en .')
    print(f'{s} <http://example.org/text> "the red fox jumps {i}" .')
    print(f'{s} <http://www.opengis.net/ont/geosparql#asWKT> "POINT({i % 90} {i // 90})"'
          '^^<http://www.opengis.net/ont/geosparql#wktLiteral> .')
    print(f'{s} <http://example.org/embedding> "[{i % 7},{i % 11},1]"^^<urn:quadraft:vector> .')
PY
"$quadraft" load "$folder/data.nt" -e "$all" --quiet 2>/dev/null

# ---- Wrong commands, and creation
index_says 2 "needs one of --text, --geo and --vector" create texts
index_says 2 "needs --dimensions" create embeddings --vector
index_says 2 "--relations requires --geo" create texts --text --relations
index_says 2 "only \`index create\` takes --text" drop texts --text
index_says 2 "the prefix ex: is neither stored" create texts --text --predicate ex:text
curl -fsS -X PUT "$url/repositories/ds/namespaces/ex" -H 'Content-Type: text/plain' --data 'http://example.org/'
index_says 0 "nothing was changed" create texts --text --predicate ex:text --dry-run
expect "after a dry run" "$(definitions)" "[]"

index_says 0 "The index labels is built" create labels --text --analyzer keyword --predicate skos:prefLabel --predicate skos:altLabel
index_says 0 '"mean_length": 5.0' create texts --text --fold-accents --predicate ex:text -o json
index_says 0 "is in use" create places --geo --relations --no-wait
index_says 0 "is built" create embeddings --vector --dimensions 3 --metric dot --predicate '<http://example.org/embedding>'
index_says 1 "the text index labels covers" create all --text
index_says 0 "keyword, mean length 1" list
expect "the order" "$(index list | awk 'NR > 1 { print $1 }' | paste -sd' ')" "labels texts places embeddings"
index_says 0 "agrees with the data" verify texts
index_says 1 "there is no index none" verify none
if [ -z "${elastic:-}" ]; then
  index_says 0 "only an elastic cluster builds" create keys --key --predicate ex:id
  expect "the share of an unused index" "$(index list | awk '$1 == "keys" { print $3 }')" "-"
  index_says 1 "nothing was compared: a classic cluster" verify keys
  index_says 0 "Dropped" drop keys
fi

# ---- A node is down
stop_node 3 KILL
index_says 1 "node 3: it does not answer" verify texts
index_says 0 "node 3: it does not answer" drop places
start_node 3
nodes_ready 3
expected=$(definitions)
expect "the restarted node" "$(url=$(url 3) definitions)" "$expected"
"$quadraft" audit show --data "$folder/data1" >"$folder/audit"
grep 'PUT.*/indexes/labels' "$folder/audit" >/dev/null && grep 'DELETE.*/indexes/places' "$folder/audit" >/dev/null ||
  fail "the audit log lacks the changes: $(cat "$folder/audit")"

# ---- A restore and a recovery
"$quadraft" backup create "$folder/backup" -e "$all" >/dev/null
kill_nodes
"$quadraft" backup restore "$folder/backup" --data "$folder/restored" >/dev/null
start_alone 1 "$folder/restored"
expect "after a restore" "$(definitions)" "$expected"
index_says 0 "is built" create texts --text --fold-accents --predicate ex:text
index_says 0 "agrees with the data" verify texts

"$quadraft" recover --data "$folder/data2" --yes --cluster-name rescued >/dev/null
shards=1 elastic= start_node 2
nodes_ready 2
expect "after a recovery" "$(url=$(url 2) definitions)" "$expected"
echo "ok"
