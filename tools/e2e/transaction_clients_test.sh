#!/bin/bash
# Real nodes serve transactions over several requests to the command line, RDF4J's Java client,
# rdflib and npm's graphdb. An upload that breaks dooms its transaction, and the audit log has the
# writes and the commit.
#   transaction_clients_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test transactions "$1"
clients=$(dirname "$0")/lib/clients

found_cluster 3 --audit changes
eventually is_finalized

at() { "$quadraft" "${@:2}" -e "$(url "$1")"; } # NODE COMMAND...
values() { at "$1" query -o csv "${@:2}" 'SELECT ?o { ?s ?p ?o } ORDER BY ?o' | tr -d '\r' | paste -sd' '; }
reset() { at 1 update 'DROP ALL' >/dev/null; }

# Each command goes to another node.
id=$(at 1 transaction begin)
at 2 update --transaction "$id" 'INSERT DATA { <urn:a> <urn:p> 1 }'
expect "inside" "$(values 3 --transaction "$id")" "o 1"
expect "outside" "$(values 3)" "o"
at 2 transaction list >"$folder/list"
grep -q "^ *${id%-*} " "$folder/list" || fail "the list lacks the transaction: $(cat "$folder/list")"
at 3 transaction commit "$id" | grep '"inserted": 1' >/dev/null || fail "the commit"
expect "after the commit" "$(values 2)" "o 1"
if at 2 transaction rollback "$id" 2>"$folder/said"; then fail "a committed transaction was rolled back"; fi
grep -q 'has committed' "$folder/said" || fail "rollback said: $(cat "$folder/said")"
has_record() { grep -r "$2" "$folder/data$1/audit" | grep "$3" >/dev/null; }
eventually has_record 2 "/sparql;transaction=${id%-*}" 204
eventually has_record 3 "/transactions/${id%-*}/commit" 200
if grep -rq "${id##*-}" "$folder"/data?/audit; then fail "the audit log has the secret of an id"; fi

id=$(at 1 transaction begin --read-only)
QUADRAFT_TRANSACTION=$id at 2 transaction rollback
expect "the list" "$(at 3 transaction list)" "No transaction is open."

# The connection ends in the middle of a body.
id=$(at 1 transaction begin)
at 1 update --transaction "$id" 'INSERT DATA { <urn:a> <urn:p> 2 }'
exec 3<>"/dev/tcp/127.0.0.1/${http_ports[2]}"
printf '%s\r\n' 'POST /store?default HTTP/1.1' 'Host: node' "Quadraft-Transaction: $id" \
  'Content-Type: text/turtle' 'Content-Length: 1000' '' '<urn:a> <urn:p> 3 .' >&3
exec 3>&-
has_ended() { at 1 transaction list | grep '^No transaction' >/dev/null; }
eventually has_ended
if at 3 transaction commit "$id" 2>"$folder/said"; then fail "half an upload was committed"; fi
grep -q 'did not arrive completely' "$folder/said" || fail "commit said: $(cat "$folder/said")"

shared=${QUADRAFT_SERVERS:-}/../share
if [ -d "$shared/rdf4j-client" ]; then
  reset
  jars=$(printf '%s:' /usr/share/java/{rdf4j-*[a-z],httpclient,httpcore,commons-logging,slf4j-api,slf4j-nop,commons-io,commons-text,commons-lang3,commons-codec,guava,jaxb-api,jackson-{annotations,core,databind},jsonld-java}.jar)
  jars+=$shared/rdf4j-client:$folder
  javac -J-XX:TieredStopAtLevel=1 -cp "$jars" -d "$folder" "$clients/Rdf4jTransactions.java"
  java -XX:TieredStopAtLevel=1 -cp "$jars" Rdf4jTransactions "$(url 1)" || fail "RDF4J's client"
else
  skip_part "RDF4J's Java client is not installed"
fi

if [ -x "${QUADRAFT_SERVERS:-}/rdfpipe" ]; then
  reset
  python=$(dirname "$(readlink "$QUADRAFT_SERVERS/rdfpipe")")/python
  NO_PROXY=127.0.0.1 "$python" "$clients/rdflib_transactions.py" "$(url 1)" || fail "rdflib"
else
  skip_part "rdflib 7.5 or later is not installed"
fi

if [ -d "$shared/npm-clients/node_modules/graphdb" ]; then
  reset
  NO_PROXY=127.0.0.1 no_proxy=127.0.0.1 NODE_PATH=$shared/npm-clients/node_modules \
    node "$clients/graphdb_transactions.js" "$(url 1)" || fail "npm's graphdb"
else
  skip_part "npm's graphdb is not installed"
fi
expect "what the clients have left open" "$(at 3 transaction list)" "No transaction is open."
