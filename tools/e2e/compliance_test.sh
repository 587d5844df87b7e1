#!/bin/bash
# Grants with a purpose and an end, browser logins and audit reports on real nodes.
#   compliance_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test compliance "$1"
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE QUADRAFT_PURPOSE

found_cluster 3 --auth required --audit all --audit-sign-every 1
export QUADRAFT_ENDPOINT
QUADRAFT_ENDPOINT=$(url 1)
eventually test -s "$folder/data1/admin-token"
echo 'correct horse' >"$folder/password"
QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") "$quadraft" user add root --role admin \
  --password-file "$folder/password" >/dev/null
export QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password
"$quadraft" user add alice --password-file "$folder/password" >/dev/null
"$quadraft" update 'INSERT DATA { GRAPH <urn:pay> { <urn:s> <urn:p> 1 } GRAPH <urn:lab> { <urn:t> <urn:p> 2 } }' >/dev/null

# Runs a command, which must end with that exit code and print that pattern.
exits_with() { # CODE PATTERN COMMAND...
  local code=0
  "${@:3}" >"$folder/said" 2>&1 || code=$?
  [ "$code" = "$1" ] && grep -Eq -- "$2" "$folder/said" ||
    fail "${*:3}: expected code $1 and '$2', got code $code and $(cat "$folder/said")"
}
alice() { QUADRAFT_USER=alice "$quadraft" "$@"; }
graphs='SELECT DISTINCT ?g { GRAPH ?g { ?s ?p ?o } }'

# A grant for a purpose counts on every node, by flag, variable or header, and for nothing else.
exits_with 0 'allow read,insert for billing graph urn:pay' \
  "$quadraft" grant alice read,insert --graph urn:pay --purpose billing
exits_with 2 'no purpose' "$quadraft" grant alice read --all --deny --purpose billing
exits_with 2 'empty' "$quadraft" grant alice read --all --until ''
exits_with 2 'a purpose is one word' alice query --purpose 'two words' "$graphs"
exits_with 1 'purpose: billing' alice query "$graphs"
exits_with 1 'lacks the right' alice query --purpose research "$graphs"
for node in 1 2 3; do
  exits_with 0 'inserted|^$' alice update -e "$(url "$node")" --purpose billing \
    "INSERT DATA { GRAPH <urn:pay> { <urn:n$node> <urn:p> 1 } }"
done
QUADRAFT_PURPOSE=billing exits_with 0 urn:pay alice query -e "$(url 2)" "$graphs"
exits_with 0 urn:n3 curl -fsS -u 'alice:correct horse' -H 'Quadraft-Purpose: billing' "$(url 3)/store?graph=urn:pay"
exits_with 0 'read +urn:pay +yes' "$quadraft" auth check alice --purpose billing 'ASK { GRAPH <urn:pay> { ?s ?p ?o } }'

# A grant with an end lasts until the leader removes it.
exits_with 0 'allow read until 2.*Z graph urn:lab' "$quadraft" grant alice read --graph urn:lab --until 1h
exits_with 0 urn:lab alice query "$graphs"
"$quadraft" grant alice read --graph urn:lab --until 3s >/dev/null
has_ended() { "$quadraft" user list >"$folder/users" && ! grep -q until "$folder/users"; }
eventually has_ended
exits_with 1 'lacks the right' alice query "$graphs"

# One of two browser logins ends, on all nodes.
for browser in lynx links; do
  curl -fsS -A "$browser" -c "$folder/$browser" -H 'Content-Type: application/json' \
    -d '{"user": "alice", "password": "correct horse"}' "$(url 2)/login"
done
exits_with 0 'alice +password .* links' alice user logins
id=$("$quadraft" user logins alice | awk '/lynx/ { print $1 }')
exits_with 0 "login $id of alice ended" "$quadraft" user logout "$id"
for node in "${nodes[@]}"; do
  exits_with 0 '^401$' curl -s -o /dev/null -w '%{http_code}' -b "$folder/lynx" "$(url "$node")/whoami"
  exits_with 0 '"alice"' curl -fsS -b "$folder/links" "$(url "$node")/whoami"
done
exits_with 1 'no such login' "$quadraft" user logout "$id"

# The report adds up the logs of all nodes.
report() { "$quadraft" audit report --since 2020-01-01 "$@"; }
exits_with 0 'The report is complete' report --graph urn:pay
for row in '^alice +billing +changed +3 ' '^alice +billing +read +2 ' '^root +- +changed +1 ' \
  '^user/alice +allow read,insert for billing' "DELETE /logins/$id"; do
  grep -Eq -- "$row" "$folder/said" || fail "the report lacks '$row': $(cat "$folder/said")"
done
exits_with 0 'END /users/alice/grants: allow read until' report --graph urn:lab
exits_with 0 '"complete": true' report --default -o json
exits_with 1 'lacks the right' alice audit report --graph urn:pay --since 2020-01-01
exits_with 2 'needs --since' "$quadraft" audit report --graph urn:pay
exits_with 2 'data' "$quadraft" audit verify
"$quadraft" revoke alice read,insert --graph urn:pay --purpose billing >/dev/null
exits_with 1 'lacks the right' alice query --purpose billing "$graphs"

# A stopped node is named, and so is a log that was altered meanwhile.
stop_node 3
exits_with 1 'node 3: it did not answer' report --graph urn:pay
exits_with 0 '^whole' "$quadraft" audit verify --data "$folder/data3"
sed -i 's/"purpose":"billing"/"purpose":"science"/' "$folder"/data3/audit/*.jsonl
start_node 3
nodes_ready 3
exits_with 1 'node 3: its log fails the verification' report --graph urn:pay
exits_with 0 '^quadraft_audit_chain_broken 1' curl -fsS -u 'root:correct horse' "$(url 3)/metrics"
stop_nodes
