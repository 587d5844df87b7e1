#!/bin/bash
# `quadraft member` on real processes. The founders know each other by their flags. Node 5 joins,
# although it knows no other node and none knows it. Node 6 replaces a node whose folder is deleted,
# while writes go on.
#   member_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test members "$1"
writer=
trap 'end_processes $writer' EXIT

member() { "$quadraft" member "$@" -e "$all" --timeout 30; }
leader() { member list -o json | from_json 'it["leader"]'; }
# Checks the last list. An elastic cluster chooses three or five voters, and its other members are learners.
has_members() { # COUNT
  local roles='leader|voter'
  [ -z "$elastic" ] || roles+='|learner'
  [ "$(grep -c -E "^[0-9]+ +($roles)" "$folder/list")" -eq "$1" ] || fail "expected $1 members: $(cat "$folder/list")"
}

# A single node that has grown to three says that it tolerates no failure, until the others vote.
if [ -z "$elastic" ]; then
  found_cluster 1
  for node in 2 3; do
    start_node $node
    member add $node "$(peer $node)" >/dev/null 2>"$folder/note.log" || fail "add"
  done
  nodes_ready 2 3
  grep -q 'quadraft member promote 2 3' "$folder/note.log" || fail "member add does not name the next step"
  status_warns() { "$quadraft" status -e "$all" 2>&1 | grep 'member promote for nodes 2 and 3' >/dev/null; }
  eventually status_warns
  ! "$quadraft" doctor -e "$all" >"$folder/doctor.log" && grep -q too-few-voters "$folder/doctor.log" || fail "the doctor finds nothing"
  member promote 2 3 >/dev/null || fail "promote"
  is_well() { curl -s "$all/cluster" | grep '"state": "well"' >/dev/null; }
  eventually is_well
  delete_cluster
fi

found_cluster 3
size=${#nodes[@]} joiner=$(url 5)
start_node 5
"$quadraft" update -e "$all" 'INSERT DATA { <http://e/a> <http://e/p> 1 }' >/dev/null
member list >"$folder/list" || fail "list"
has_members "$size"

# Until it is added, node 5 lives and answers nothing. A reload and a stop do not harm it.
code_of() { curl -s -o "$folder/body" -w '%{http_code}' "$joiner$1" || true; }
for _ in $(seq 100); do [ "$(code_of /livez)" = 200 ] && break; sleep 0.1; done
for path in /readyz '/sparql?query=ASK%7B%7D&consistency=local'; do
  [ "$(code_of "$path")" = 503 ] && grep -q 'quadraft member add 5' "$folder/body" || fail "$path of a waiting node: $(cat "$folder/body")"
done
stop_node 5
start_node 5
for _ in $(seq 100); do [ "$(code_of /livez)" = 200 ] && break; sleep 0.1; done
kill -HUP "${node_pids[5]}"
"$quadraft" update -e "$all" "INSERT DATA { GRAPH <http://e/g> { $(for i in $(seq 30); do echo "<http://e/s$i> <http://e/p> $i ."; done) } }" >/dev/null

member list -o json | python3 -c 'import json, sys; view = json.load(sys.stdin); sys.exit(view["node"] != view["leader"])' ||
  fail "the view is not the leader's"

member promote 5 2>"$folder/refused" && fail "a stranger was promoted"
why="is no learner: add it as one first"
[ -z "$elastic" ] || why="is not a member of the cluster"
grep -q "$why" "$folder/refused" || fail "why not: $(cat "$folder/refused")"
member add 5 "$(peer 1)" 2>"$folder/refused" && fail "two nodes at one address"
grep -q "is that of node" "$folder/refused" || fail "why not: $(cat "$folder/refused")"
member add 5 nowhere 2>"$folder/refused" && fail "an address without a port"
grep -q "is no HOST:PORT" "$folder/refused" || fail "why not: $(cat "$folder/refused")"
member add 5 "$(peer 5)" >"$folder/list" || fail "add"
grep -q "$(peer 5)" "$folder/list" || fail "the address of node 5: $(cat "$folder/list")"
member add 5 "$(peer 5)" 2>"$folder/refused" && fail "added twice"
grep -q "is a member already" "$folder/refused" || fail "why not: $(cat "$folder/refused")"
member promote 5 >"$folder/list" || fail "promote"
members=$((size + 1))
has_members "$members"
"$quadraft" query -e "$joiner" -o csv 'SELECT ?o { ?s ?p ?o }' | grep -q '^1' || fail "the joiner does not answer"
"$quadraft" query -e "$joiner" -o csv 'SELECT (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } }' | grep -q '^30' || fail "the joiner lacks shards"

was=$(leader)
member remove "$was" >/dev/null || fail "remove the leader"
for _ in $(seq 50); do
  now=$("$quadraft" member list -e "$joiner" -o json | from_json 'it.get("leader", 0)')
  [ "$now" != 0 ] && [ "$now" != "$was" ] && break
  sleep 0.1
done
[ "$now" != "$was" ] || fail "node $was still leads"
"$quadraft" update -e "$joiner" 'INSERT DATA { <http://e/b> <http://e/p> 2 }' >/dev/null || fail "an update without it"
if [ -n "$elastic" ]; then
  # The number of a node that has left an elastic cluster is never used again, so another voter takes the lead.
  member add "$was" "$(peer "$was")" 2>"$folder/refused" && fail "node $was came back"
  grep -q "cannot be used again" "$folder/refused" || fail "why not: $(cat "$folder/refused")"
  stop_node "$was"
  members=$((members - 1))
  was=$(member list | awk '$2 == "voter" && !found { print $1; found = 1 }')
else
  member add "$was" "$(peer "$was")" >/dev/null || fail "add it again"
  member promote "$was" >/dev/null || fail "promote it again"
fi
member transfer "$was" >/dev/null || fail "transfer"
[ "$(leader)" = "$was" ] || fail "node $was does not lead"
member transfer 1 2 2>/dev/null && fail "two cannot lead"
[ "$("$quadraft" query -e "http://$(http "$was")" -o csv 'SELECT (COUNT(*) AS ?n) { ?s ?p ?o }' | tail -n 1 | tr -d '\r')" = 2 ] ||
  fail "an acknowledged write is not there"

# Node 5 moves: the others are told by its word alone, and by the configuration once it is updated.
stop_node 5
peer_ports[5]=${spare_ports[0]}
start_node 5
member update 5 "$(peer 5)" >"$folder/list" || fail "update"
grep -q "$(peer 5)" "$folder/list" || fail "the new address: $(cat "$folder/list")"

# The leader loses its folder, while a client writes one number after the other.
lost=$(leader)
endpoints=$joiner,$all
(
  for number in $(seq 1 100000); do
    "$quadraft" update -e "$endpoints" --timeout 10 "INSERT DATA { <http://e/n> <http://e/number> $number }" >/dev/null 2>&1 &&
      echo "$number" >>"$folder/acknowledged"
  done
) &
writer=$!
eventually test -s "$folder/acknowledged"
stop_node "$lost" KILL
rm -rf "${folder:?}/data$lost"
start_node "$lost"
has_ended() { ! kill -0 "${node_pids[lost]}" 2>/dev/null; }
eventually has_ended
await_exit "$lost" && fail "node $lost ended as if all were well"
grep -q "quadraft member replace $lost NEW HOST:PORT" "$folder/$lost.log" || fail "node $lost does not say what to do"
start_node 6
before=$(wc -l <"$folder/acknowledged")
"$quadraft" member replace "$lost" 6 "$(peer 6)" -e "$endpoints" --timeout 60 >"$folder/list" || fail "replace"
grep -q -E "^$lost " "$folder/list" && fail "node $lost is still there: $(cat "$folder/list")"
has_members "$members"
has_written_since() { [ "$(wc -l <"$folder/acknowledged")" -gt "$before" ]; }
eventually has_written_since
kill "$writer" && wait "$writer" 2>/dev/null || true
"$quadraft" query -e "$(url 6)" -o csv 'SELECT ?n { <http://e/n> <http://e/number> ?n }' | tr -d '\r' | sort >"$folder/held"
missing=$(sort "$folder/acknowledged" | comm -23 - "$folder/held")
[ -z "$missing" ] || fail "acknowledged and lost: $missing"
echo "members: ok, $(wc -l <"$folder/acknowledged") writes acknowledged and there"
