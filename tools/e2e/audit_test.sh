#!/bin/bash
# The audit log of real nodes: what it has a record of, what `quadraft audit` makes of it, and that changed records show.
#   audit_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test audit "$1"
data=$folder/data1
others=()
trap 'end_processes "${others[@]}"' EXIT
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE

# A syslog server by TCP: it writes down each message, which its length comes before (RFC 6587).
cat >"$folder/syslog.py" <<'PY'
import socketserver, sys
class Messages(socketserver.StreamRequestHandler):
    def handle(self):
        while length := b"".join(iter(lambda: self.rfile.read(1), b" ") if self.rfile.peek(1) else []):
            with open(sys.argv[2], "ab") as out:
                out.write(self.rfile.read(int(length)) + b"\n")
socketserver.TCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Messages).serve_forever()
PY
plan_cluster 1
syslog_port=${spare_ports[0]}
python3 "$folder/syslog.py" "$syslog_port" "$folder/copies" 2>"$folder/syslog.log" &
others+=($!)
for _ in $(seq 100); do (: </dev/tcp/127.0.0.1/"$syslog_port") 2>/dev/null && break; sleep 0.1; done

found_cluster 1 --auth required --audit all --audit-text --audit-sign-every 2 --audit-syslog "127.0.0.1:$syslog_port"
url=$(url 1)
export QUADRAFT_ENDPOINT=$url

audit() { "$quadraft" audit "$@" --data "$data"; }
# A record that a Python expression is true of comes soon.
recorded() {
  for _ in $(seq 50); do
    audit export >"$folder/records"
    python3 - "$1" "$folder/records" <<'PY' && return
import collections, json, sys
records = [collections.defaultdict(lambda: None, json.loads(line)) for line in open(sys.argv[2])]
sys.exit(not any(eval(sys.argv[1], {"r": r}) for r in records))
PY
    sleep 0.1
  done
  fail "no record with $1 in $(cat "$folder/records")"
}

# Who did what, from where, with which right, and what came of it.
for _ in $(seq 100); do [ -s "$data/admin-token" ] && break; sleep 0.1; done
echo 'correct horse' >"$folder/password"
QUADRAFT_TOKEN=$(cat "$data/admin-token") "$quadraft" user add root --role admin --password-file "$folder/password" >/dev/null || fail "the first admin"
as_root user add rita --role reader --password-file "$folder/password" >/dev/null
as_root update 'INSERT DATA { <urn:s> <urn:p> 1, 2 . GRAPH <urn:pay> { <urn:s> <urn:p> 3 } }' >/dev/null
as_root config set query-timeout 20 >/dev/null
rita() { curl -sS -o "$folder/answer" -w '%{http_code}\n' -u 'rita:correct horse' "$url/sparql" "$@"; }
[ "$(rita --data-urlencode 'query=SELECT * { ?s ?p ?o }')" = 200 ] || fail "rita reads"
[ "$(rita --data-urlencode 'update=CLEAR ALL')" = 403 ] || fail "rita writes"
[ "$(curl -sS -o "$folder/answer" -w '%{http_code}' -u 'rita:wrong' "$url/sparql?query=ASK%7B%7D")" = 401 ] || fail "a wrong password"
here='r["event"] == "request" and r["from"].startswith("127.0.0.1:")'
recorded "$here and r['user'] == 'first-admin' and r['method'] == 'PUT' and r['path'] == '/users/root' and r['right'] == 'admin' and r['status'] == 201"
recorded "$here and r['user'] == 'root' and r['path'] == '/users/rita' and r['proof'] == 'password'"
recorded "$here and r['user'] == 'root' and r['path'] == '/sparql' and r['rows'] == 3 and r['status'] == 200 and r['index'] > 0 and 'INSERT' in r['text']"
recorded "$here and r['user'] == 'root' and r['path'] == '/settings/query-timeout' and r['text'] == '20\\n'"
recorded "$here and r['user'] == 'rita' and r['status'] == 200 and r['rows'] == 2 and 'SELECT' in r['text'] and len(r['fingerprint']) == 64"
recorded "$here and r['user'] == 'rita' and r['status'] == 403 and 'write' in r['reason']"
recorded "$here and r['user'] is None and r['status'] == 401 and r['login'] == 'rita' and 'wrong' in r['reason']"
if grep -rq 'correct horse' "$data/audit"; then fail "the log has a password"; fi

# Texts of users stay texts: they begin no line and no field, and do nothing to a terminal.
text=$'\e[2J"}\n{"n":1,"event":"request","user":"root"}\xe2\x80\xae'
rita --data-urlencode "query=ASK { ?s ?p '''$text''' }" >/dev/null
curl -sS -o "$folder/answer" -u "$text:wrong" "$url/whoami"
recorded "r['user'] == 'rita' and '\"user\":\"root\"' in (r['text'] or '')"
recorded "'{\"n\"' in (r['login'] or '')"
audit show >"$folder/shown"
if grep -q $'\e\|\xe2\x80\xae' "$folder/shown" "$data"/audit/*; then fail "a terminal would do what a user wrote"; fi
grep -q '^20.* rita .* 403 ' "$folder/shown" || fail "audit show: $(cat "$folder/shown")"
audit show --user rita --outcome refused --since 2020-01-01 | tail -n +2 >"$folder/shown"
[ "$(wc -l <"$folder/shown")" = 1 ] && grep -q "lacks the right 'write'" "$folder/shown" || fail "audit show --user --outcome: $(cat "$folder/shown")"
audit export -o csv | python3 -c 'import csv, sys; assert any(r["user"] == "rita" and r["rows"] == "2" for r in csv.DictReader(sys.stdin))' || fail "audit export -o csv"

# Of a running node, and of one that has ended. Every two seconds it signs what there is, and the cluster keeps that.
audit verify >"$folder/verified" || fail "audit verify of a running node"
grep -q '^whole: ' "$folder/verified" || fail "audit verify: $(cat "$folder/verified")"
for _ in $(seq 300); do
  curl -fsS -u 'root:correct horse' "$url/audit/heads" >"$folder/heads"
  [ -s "$folder/heads" ] && break
  sleep 0.1
done
stop_nodes
audit verify >"$folder/verified" || fail "audit verify of a stopped node"
key=$(sed -n 's/^signed: .* key \([0-9a-f]*\);.*/\1/p' "$folder/verified")
audit verify --key "$key" --heads "$folder/heads" >/dev/null || fail "audit verify --key '$key' --heads: $(cat "$folder/heads" "$folder/verified")"

# The copy is the log, line by line.
last=$(audit export | tail -n 1)
for _ in $(seq 100); do grep -qF -- "$last" "$folder/copies" && break; sleep 0.1; done # The server may still be writing.
grep -q '<[0-9]*>1 .*"user":"rita"' "$folder/copies" || fail "no copies: $(cat "$folder/copies")"
audit export | while IFS= read -r line; do grep -qF -- "$line" "$folder/copies" || fail "syslog lacks $line"; done

# What somebody does to the files shows.
cp -r "$data" "$folder/kept"
bad() { # what was done, and what verify says of it
  if audit verify "${@:3}" >"$folder/verified" 2>&1; then fail "$1 is not found"; fi
  grep -q -- "$2" "$folder/verified" || fail "$1: expected '$2', got $(cat "$folder/verified")"
  rm -r "$data/audit" && cp -r "$folder/kept/audit" "$data/audit"
}
log=$(echo "$data"/audit/*.jsonl)
sed -i 's/"user":"rita"/"user":"rite"/' "$log"
bad "a changed byte" "$(basename "$log")"
sed -i 4d "$log"
bad "a removed line" "$(basename "$log")"
sed -i "/^$(cut -d, -f1 "$folder/heads"),/,\$d" "$log" # From the head that the cluster knew.
bad "a cut tail" "the end was cut off" --heads "$folder/heads"

# The node goes on with its log; with a cut one it says so.
sed -i '/"event":"head"/,$d' "$log"
for node in "${nodes[@]}"; do start_node "$node"; done
nodes_ready
recorded "r['event'] == 'broken'"
stop_nodes

# Changes only, and none without a record.
delete_cluster
found_cluster 1 --audit changes --audit-must
url=$(url 1)
export QUADRAFT_ENDPOINT=$url
"$quadraft" update 'INSERT DATA { <urn:s> <urn:p> 1 }' >/dev/null || fail "an update"
audit export | grep -q '"path":"/sparql"' || fail "an update was answered before it had a record"
recorded "r['path'] == '/sparql' and r['status'] == 200 and r['rows'] == 1 and r['index'] > 0 and r['user'] is None and r['text'] is None"
"$quadraft" query 'SELECT * { ?s ?p ?o }' >/dev/null
curl -fsS "$url/sparql?query=ASK%7B%7D" >/dev/null
curl -fsS "$url/status" >/dev/null
"$quadraft" update 'DELETE DATA { <urn:s> <urn:p> 1 }' >/dev/null
recorded "r['rows'] == 1 and r['method'] == 'POST' and r['n'] > 2"
if audit export | grep '"method":"GET"\|SELECT'; then fail "reads are recorded"; fi
stop_nodes
audit verify >/dev/null || fail "audit verify of changes"

# A real rsyslog with its default limit gets a long record as one message.
unpacked=${QUADRAFT_SERVERS:-/usr/bin}/..
[ -x "$unpacked/sbin/rsyslogd" ] || unpacked=/usr
if [ -x "$unpacked/sbin/rsyslogd" ]; then
  delete_cluster
  plan_cluster 1
  cat >"$folder/rsyslog.conf" <<CONF
module(load="imtcp")
input(type="imtcp" address="127.0.0.1" port="${spare_ports[0]}")
template(name="line" type="string" string="%app-name% %msg%\n")
if \$inputname == "imtcp" then action(type="omfile" file="$folder/rsyslog.out" template="line")
CONF
  libraries=$(echo "$unpacked"/lib/*-linux-gnu)
  LD_LIBRARY_PATH=$libraries "$unpacked/sbin/rsyslogd" -n -f "$folder/rsyslog.conf" -i "$folder/rsyslog.pid" -M "$libraries/rsyslog" \
    >"$folder/rsyslog.log" 2>&1 &
  others+=($!)
  found_cluster 1 --audit changes --audit-text --audit-syslog "127.0.0.1:${spare_ports[0]}"
  "$quadraft" update -e "$(http 1)" "INSERT DATA { <urn:s> <urn:p> '$(printf 'long %.0s' $(seq 4000))' }" >/dev/null
  for _ in $(seq 100); do grep -qs '"line_cut_from_bytes":2[0-9]*}$' "$folder/rsyslog.out" && break; sleep 0.1; done
  grep -q '^quadraft {"n":.*long.*"line_cut_from_bytes":2[0-9]*}$' "$folder/rsyslog.out" || fail "rsyslog lacks the long record"
  if grep -v '^quadraft {"n":' "$folder/rsyslog.out"; then fail "rsyslog split a record"; fi
  stop_nodes
else
  skip_part "rsyslog is not there (tools/test_services fetches it)"
fi
echo "audit: ok"
