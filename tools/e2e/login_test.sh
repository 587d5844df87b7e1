#!/bin/bash
# Who may do what, on real nodes that speak TLS: from the first admin to passwords, tokens and certificates, with the clients that people
# have: curl and, where they are installed, rdflib and Jena.
#   login_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test login "$1"
certs=$folder/certs
scheme=https
plan_cluster 3
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE

start() {
  read -ra flags < <("$quadraft" cert "$certs" "n$1" 127.0.0.1 "node:$1")
  start_node "$1" --auth required "${flags[@]}" --tls-client-ca "${client_ca:-$certs/ca.crt}" --tls-client-cert optional
}
for node in "${nodes[@]}"; do start $node; done
export QUADRAFT_TLS_CA=$certs/ca.crt CURL_CA_BUNDLE=$certs/ca.crt QUADRAFT_ENDPOINT=$all
nodes_ready

refused() { # command...: fails, and says what $says has
  if "$@" >"$folder/out" 2>&1; then fail "$* was not refused: $(cat "$folder/out")"; fi
  grep -q "$says" "$folder/out" || fail "$*: expected '$says', got $(cat "$folder/out")"
}

# The first admin is whoever can read the node's folder.
for _ in $(seq 100); do [ -s "$folder/data1/admin-token" ] && break; sleep 0.1; done
[ "$(stat -c %a "$folder/data1/admin-token")" = 600 ] || fail "others can read the first admin's token"
says="QUADRAFT_TOKEN" refused "$quadraft" query 'ASK {}'
echo 'correct horse' >"$folder/password"
QUADRAFT_ENDPOINT=$(url 1) QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") \
  "$quadraft" user add root --role admin --password-file "$folder/password" >/dev/null || fail "the first admin"
for node in "${nodes[@]}"; do
  for _ in $(seq 100); do [ -e "$folder/data$node/admin-token" ] || break; sleep 0.1; done
  [ ! -e "$folder/data$node/admin-token" ] || fail "node $node keeps the first admin's token"
done

as_root user add rita --role reader --password-file "$folder/password" >/dev/null
as_root user add carol --role writer >/dev/null
token=$(as_root token create ci --role writer --days 30 2>/dev/null)
QUADRAFT_TOKEN=$token "$quadraft" update 'INSERT DATA { <urn:s> <urn:p> 1 . GRAPH <urn:pay> { <urn:s> <urn:p> 2 } }' >/dev/null || fail "a token"
says="lacks the right 'operate'" QUADRAFT_TOKEN=$token refused "$quadraft" queries
says="lacks the right 'write'" QUADRAFT_USER=rita QUADRAFT_PASSWORD_FILE=$folder/password refused "$quadraft" update 'CLEAR ALL'

# A certificate logs in whom it names, and never passes for a node's.
"$quadraft" cert "$certs" carol >/dev/null
"$quadraft" whoami --tls-cert "$certs/carol.crt" --tls-key "$certs/carol.key" | grep -q '^carol' || fail "a certificate"
"$quadraft" update --tls-cert "$certs/carol.crt" --tls-key "$certs/carol.key" 'INSERT DATA { <urn:s> <urn:p> 3 }' >/dev/null || fail "carol writes"
"$quadraft" start --node 5 --join --listen "$(peer 5)" --http "$(http 5)" --data "$folder/data5" \
  --peers "$peers" --peer-ca "$certs/ca.crt" --peer-cert "$certs/carol.crt" --peer-key "$certs/carol.key" >"$folder/5.log" 2>&1 &&
  fail "a node began with a client's certificate"
grep -q serverAuth "$folder/5.log" || fail "why not: $(cat "$folder/5.log")"

# Rights on graphs.
as_root grant rita read --graph urn:pay --deny >/dev/null
sum='SELECT (SUM(?o) AS ?n) { { ?s ?p ?o } UNION { GRAPH ?g { ?s ?p ?o } } }'
[ "$(curl -fsS -u rita:"correct horse" "$(url 2)/sparql" --data-urlencode "query=$sum" -H 'accept: text/csv' | tail -n 1 | tr -d '\r')" = 4 ] ||
  fail "curl as rita sees another graph"
[ "$(curl -fsS -H "authorization: Bearer $token" "$(url 3)/sparql" --data-urlencode "query=$sum" -H 'accept: text/csv' | tail -n 1 | tr -d '\r')" = 6 ] ||
  fail "curl with the token"

# What people have.
if python3 -c 'import rdflib' 2>/dev/null || /usr/bin/python3 -c 'import rdflib' 2>/dev/null; then
  python=python3
  python3 -c 'import rdflib' 2>/dev/null || python=/usr/bin/python3
  SSL_CERT_FILE=$certs/ca.crt "$python" - "$(url 1)" <<'PY' || fail "rdflib"
import sys
from rdflib import Graph
from rdflib.plugins.stores.sparqlstore import SPARQLUpdateStore
store = SPARQLUpdateStore(sys.argv[1] + "/query", sys.argv[1] + "/update", auth=("rita", "correct horse"))
assert len(list(Graph(store).query("SELECT * { ?s ?p ?o }"))) == 2
PY
else
  skip_part "rdflib is not installed"
fi
if [ -e /usr/share/java/jena-arq.jar ] && command -v javac >/dev/null && command -v keytool >/dev/null; then
  mkdir -p "$folder/jena"
  # Debian's package keeps the messages of its XML library where that does not look for them.
  python3 - "$folder/jena" <<'PY'
import os, sys, zipfile
moved = "org/apache/jena/ext/xerces/"
with zipfile.ZipFile("/usr/share/java/jena-core.jar") as jar:
    for name in jar.namelist():
        if name.startswith(moved) and name.endswith(".properties"):
            path = os.path.join(sys.argv[1], "xerces", name[len(moved):])
            os.makedirs(os.path.dirname(path), exist_ok=True)
            open(path, "wb").write(jar.read(name))
PY
  cat >"$folder/jena/Client.java" <<'JAVA'
import java.net.Authenticator;
import java.net.PasswordAuthentication;
import java.net.http.HttpClient;
import org.apache.jena.rdfconnection.RDFConnectionRemote;

class Client {
  public static void main(String[] args) {
    var login = new Authenticator() {
      @Override protected PasswordAuthentication getPasswordAuthentication() {
        return new PasswordAuthentication("rita", "correct horse".toCharArray());
      }
    };
    var client = HttpClient.newBuilder().authenticator(login).build();
    try (var connection = RDFConnectionRemote.newBuilder().destination(args[0]).httpClient(client).build()) {
      connection.querySelect("SELECT ?o { ?s ?p ?o }", row -> System.out.println(row.get("o")));
    }
  }
}
JAVA
  keytool -importcert -noprompt -alias ca -file "$certs/ca.crt" -keystore "$folder/jena/trust" -storepass changeit 2>/dev/null
  jars=$(printf '%s:' /usr/share/java/{jena-*[a-z2],slf4j-api,slf4j-nop,commons-*[a-z],thrift,gson,protobuf,guava,caffeine,dexx.collection,titanium-json-ld,jakarta.json-api,httpclient,httpcore}.jar)
  java -Djavax.net.ssl.trustStore="$folder/jena/trust" -Djavax.net.ssl.trustStorePassword=changeit -cp "$folder/jena:$jars" "$folder/jena/Client.java" "$(url 1)/ds" >"$folder/jena/rows" 2>&1 || true
  [ "$(wc -l <"$folder/jena/rows")" = 2 ] || fail "Jena: $(head -n 5 "$folder/jena/rows")"
else
  skip_part "Jena or a JDK is not installed"
fi

# A right that was taken back is gone on every node, and after a restart.
as_root token remove ci >/dev/null
for node in "${nodes[@]}"; do says="401\|token" QUADRAFT_TOKEN=$token refused "$quadraft" query -e "$(url $node)" 'ASK {}'; done
stop_node 2
for name in root carol; do "$quadraft" cert "$folder/company" $name >/dev/null; done
client_ca=$folder/company/ca.crt start 2
nodes_ready 2
says="token" QUADRAFT_TOKEN=$token refused "$quadraft" query -e "$(url 2)" 'ASK {}'
[ ! -e "$folder/data2/admin-token" ] || fail "a restarted node lets a first admin in"
as_root whoami -e "$(url 2)" | grep -q '^root' || fail "root on the restarted node"

# Only the cluster's own authority can name a user who has a password here.
with_cert() { "$quadraft" whoami -e "$(url "$1")" --tls-cert "$2.crt" --tls-key "$2.key"; }
"$quadraft" cert "$certs" root >/dev/null
[[ $(with_cert 1 "$certs/root") == root* ]] || fail "root with a certificate of the cluster"
[[ $(with_cert 2 "$folder/company/carol") == carol* ]] || fail "carol with a certificate of another authority"
says="root has a password" refused with_cert 2 "$folder/company/root"
echo "login: ok"
