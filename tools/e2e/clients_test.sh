#!/bin/bash
# Real nodes answer the clients of RDF4J and Fuseki: requests by curl, RDF4J's Java client and
# rdflib's RDF4JStore. Stored prefixes reach the audit log and survive a backup. GraphDB's client
# logs in, and Jena reads the quads of a CONSTRUCT.
#   clients_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test clients "$1"
clients=$(dirname "$0")/lib/clients

found_cluster 3 --audit changes
url=$(url 1)
# Prefixes need the newest formats, which a new cluster allows by itself only before it has data.
eventually is_finalized
prefix='PREFIX : <http://example/>'

status() { curl -s -o "$folder/body" -w '%{http_code}' "$@"; }
rows() { # PATH QUERY: prints the lines of the CSV answer on one line.
  curl -s "$url$1" -H 'Accept: text/csv' --data-urlencode "query=$prefix $2" |
    tr -d '\r' | sed 's|http://example/|:|g' | paste -sd' '
}
update() { # PATH UPDATE: prints the counts.
  curl -s "$url$1" --data-urlencode "update=$prefix $2" | sed 's/, "log_index.*//; s/[{"]//g'
}
reset() { update /update "DROP ALL; INSERT DATA { $1 }" | grep -q inserted || fail "reset: $1"; }

# At RDF4J's paths an update sees what the same query sees.
reset 'GRAPH :people { :a a :Person } GRAPH :notes { :a :note "in use" . :gone :note "orphan" }'
where='WHERE { GRAPH :notes { ?s :note ?n } FILTER NOT EXISTS { ?s a :Person } }'
statements=/repositories/ds/statements
expect "orphans" "$(rows /repositories/ds "SELECT ?n $where")" "n orphan"
expect "deleted orphans" "$(update $statements "DELETE { GRAPH :notes { ?s :note ?n } } $where")" \
  "inserted: 0, deleted: 1"
expect "DELETE without GRAPH" "$(update $statements 'DELETE WHERE { ?s a :Person }')" \
  "inserted: 0, deleted: 1"
expect "persons" "$(rows /repositories/ds 'ASK { ?s a :Person }')" false

# Special graph names.
reset ':a :name "red apple" GRAPH :g { :b :name "green apple" }'
names() { rows "$1" "SELECT ?s FROM <$2> { ?s :name ?n } ORDER BY ?s"; }
expect UnionGraph "$(rows /ds/query 'SELECT ?s { GRAPH <urn:x-arq:UnionGraph> { ?s :name ?n } }')" "s :b"
expect DefaultGraph "$(names /ds/query urn:x-arq:DefaultGraph)" "s :a"
expect onto:explicit "$(names /repositories/ds http://www.ontotext.com/explicit)" "s :a :b"
expect rdf4j:nil "$(names /repositories/ds 'http://rdf4j.org/schema/rdf4j#nil')" "s :a"
update /ds/update 'INSERT DATA { GRAPH <urn:x-arq:DefaultGraph> { :c :p 1 } }' >/dev/null
expect "a write to DefaultGraph" "$(rows /sparql 'ASK { :c :p 1 }')" true

# Fuseki's parameters.
expect graph=default "$(status -X PUT "$url/ds/data?graph=default" -H 'Content-Type: text/turtle' -d '<urn:a> <urn:p> 1 .')" 204
expect graph=union "$(curl -s "$url/ds/data?graph=union&output=nt")" '<http://example/b> <http://example/name> "green apple" .'
type_of() { curl -s -o /dev/null -w '%{content_type}' "$url/ds/query" "$@"; }
expect output=csv "$(type_of -G -d output=csv --data-urlencode 'query=SELECT * {}')" "text/csv; charset=utf-8"
expect "format=xml in a form" "$(type_of -d format=xml -d 'query=ASK{}' | cut -d';' -f1)" application/sparql-results+xml
expect "a format that does not fit" "$(type_of -d format=csv -d 'query=CONSTRUCT{}{}' | cut -d';' -f1)" text/turtle

# npm's graphdb sends a window in the form, and repeats it in the URL.
reset ':a :n 1, 2, 3 . :b :n 1, 2, 3'
window='distinct=true&offset=1&limit=1'
expect "a window" "$(curl -s "$url/repositories/ds?$window" -H 'Accept: text/csv' -d "$window" \
  --data-urlencode 'query=SELECT ?n { ?s ?p ?n } ORDER BY ?n' | tr -d '\r' | paste -sd' ')" "n 2"
reset 'GRAPH :g { :b :name "green apple" }'

# JSON that yields no triples leaves the graph alone.
echo '{"id": "http://example/a", "name": "new name"}' >"$folder/plain.json"
echo '{"@context": {"@vocab": "http://example/"}, "@id": "http://example/a b", "name": "x"}' >"$folder/space.jsonld"
for file in plain.json:application/json space.jsonld:application/ld+json; do
  expect "$file" "$(status -X PUT "$url/store?graph=http://example/g" -H "Content-Type: ${file#*:}" --data-binary "@$folder/${file%%:*}")" 400
  expect "the graph after $file" "$(rows /sparql 'ASK { GRAPH :g { ?s ?p ?o } }')" true
done
if "$quadraft" load --quiet -e "$url" "$folder/plain.json" 2>"$folder/said"; then fail "load accepted plain JSON"; fi
grep -q 'no key of the JSON document is an IRI.*@context' "$folder/said" || fail "load said: $(cat "$folder/said")"

# A client that accepts compression gets the same rows and statements, in fewer bytes.
reset "$(for i in $(seq 3000); do echo ":s$i :p $i ."; done)"
for path in '/sparql?query=SELECT*%7B?s?p?o%7DORDER%20BY?o' '/store?default' $statements; do
  curl -s "$url$path" | sort >"$folder/plain"
  for coding in gzip zstd; do
    [ $coding = gzip ] || curl --version | grep zstd >/dev/null || continue
    bytes=$(curl -s --compressed -H "Accept-Encoding: $coding" -o "$folder/body" -w '%{size_download}' "$url$path")
    sort "$folder/body" | cmp -s - "$folder/plain" || fail "$path differs with $coding"
    [ $((3 * bytes)) -lt "$(wc -c <"$folder/plain")" ] || fail "$path took $bytes bytes with $coding"
  done
done

rdf4j_client=${QUADRAFT_SERVERS:-}/../share/rdf4j-client
if [ -d "$rdf4j_client" ]; then
  reset ''
  jars=$(printf '%s:' /usr/share/java/{rdf4j-*[a-z],httpclient,httpcore,commons-logging,slf4j-api,slf4j-nop,commons-io,commons-text,commons-lang3,commons-codec,guava,jaxb-api,jackson-{annotations,core,databind},jsonld-java}.jar)
  jars+=$rdf4j_client:$folder
  javac -J-XX:TieredStopAtLevel=1 -cp "$jars" -d "$folder" "$clients/Rdf4jClient.java"
  rdf4j() { java -XX:TieredStopAtLevel=1 -cp "$jars" Rdf4jClient "$url" "$1" || fail "RDF4J's client: $1"; }
  rdf4j calls
  reset ":a :p $(seq -s, 1000)"
  "$quadraft" config set query-timeout 1 -e "$url" >/dev/null
  rdf4j timeout
  "$quadraft" config set query-timeout 60 -e "$url" >/dev/null
else
  skip_part "RDF4J's Java client is not installed"
fi

if [ -f /usr/share/java/jena-arq.jar ] && command -v javac >/dev/null; then
  reset ''
  # Debian's jena-core has the messages of its copy of Xerces in another package than the classes.
  (cd "$folder" && jar xf /usr/share/java/jena-core.jar org/apache/jena/ext)
  jars=$(printf '%s:' /usr/share/java/{jena-*[a-z],commons-{codec,compress,csv,io,lang3},dexx*collection,gson,guava,http{client,client-cache,core},jackson-{core,databind},jsonld-java,jakarta.json*,protobuf,slf4j-{api,nop},*thrift,titanium-json-ld}.jar)
  java -XX:TieredStopAtLevel=1 -cp "$jars$folder/org/apache/jena/ext" "$clients/JenaClient.java" "$url" || fail "Jena's client"
else
  skip_part "Jena is not installed"
fi

if [ -x "${QUADRAFT_SERVERS:-}/rdfpipe" ]; then
  python=$(dirname "$(readlink "$QUADRAFT_SERVERS/rdfpipe")")/python
  reset ''
  NO_PROXY=127.0.0.1 "$python" "$clients/rdflib_store.py" "$url" || fail "rdflib's RDF4JStore"
else
  skip_part "rdflib 7.5 or later is not installed"
fi

# A stored prefix is audited and backed up.
expect "a prefix" "$(status -X PUT "$url/repositories/ds/namespaces/kept" -H 'Content-Type: text/plain' -d urn:kept:)" 204
"$quadraft" backup create "$folder/backup" -e "$all" >/dev/null
"$quadraft" backup restore "$folder/backup" --data "$folder/restored" --cluster-name second >/dev/null
start_alone 9 "$folder/restored"
expect "the restored prefix" "$(curl -s "$(url 9)/repositories/ds/namespaces/kept")" urn:kept:
grep -rq /repositories/ds/namespaces/kept "$folder/data1/audit" || fail "the audit log has no record of the prefix"

npm_clients=${QUADRAFT_SERVERS:-}/../share/npm-clients/node_modules
if [ -d "$npm_clients/graphdb" ]; then
  password='correct horse'
  echo "$password" >"$folder/password"
  "$quadraft" user add root --role admin --password-file "$folder/password" -e "$url" >/dev/null
  "$quadraft" config set auth required -e "$url" >/dev/null
  needs_login() { [ "$(status "$url/whoami")" = 401 ]; }
  eventually needs_login
  NO_PROXY=127.0.0.1 no_proxy=127.0.0.1 NODE_PATH=$npm_clients \
    node "$clients/graphdb_logins.js" "$url" "$password" || fail "npm's graphdb"
  expect "a login with JSON" "$(status "$url/rest/login" -d "{\"username\": \"root\", \"password\": \"$password\"}")" 200
  logins_are_audited() { grep -rq '"/rest/login"' "$folder/data1/audit"; }
  eventually logins_are_audited
  if grep -rq "$password" "$folder/data1/audit"; then fail "the audit log has the password"; fi
else
  skip_part "npm's graphdb is not installed"
fi
