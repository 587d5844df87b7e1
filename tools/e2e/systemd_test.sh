#!/bin/bash
# A node does a day's work under the system call filter of the unit that `quadraft gen systemd` prints. Any forbidden call kills it.
#   systemd_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
quadraft=$(readlink -f "$1")
folder=${TEST_TMPDIR:?}/systemd
mkdir -p "$folder"
python=/usr/bin/python3 # Debian's modules are for Debian's Python.
command -v systemd-analyze >/dev/null || skip "systemd-analyze is not installed"
"$python" -c 'import seccomp' 2>/dev/null || skip "python3-seccomp is not installed"
read -ra ports < <(free_ports 2)
node=
trap 'end_processes $node' EXIT
ulimit -c 0
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE
killed_by_filter=159 # 128 + SIGSYS

read -ra tls < <("$quadraft" cert "$folder/certs" n1 localhost 127.0.0.1 node:1)
export QUADRAFT_TLS_CA=$folder/certs/ca.crt CURL_CA_BUNDLE=$folder/certs/ca.crt QUADRAFT_ENDPOINT=https://127.0.0.1:${ports[1]}
cat >"$folder/quadraft.toml" <<TOML
node = 1
shards = $shards
listen = "localhost:${ports[0]}"
http = "127.0.0.1:${ports[1]}"
data = "$folder/data"
auth = "required"
audit = "all"
discover = ["exec:echo 127.0.0.1:${ports[0]}", "dns:localhost:${ports[0]}"]
TOML
launch() { # unit
  "$python" "$here/lib/under_filter.py" "$1" "$quadraft" start --config "$folder/quadraft.toml" "${tls[@]}" 2>>"$folder/node.log" &
  node=$!
}
start() { launch "$1" && ready "$QUADRAFT_ENDPOINT"; }
run() { "$quadraft" "$@" >"$folder/command.log" 2>&1 || fail "quadraft $1 fails, perhaps because the filter killed the node"; }
digits=$(for digit in a b c d e f; do echo "VALUES ?$digit { 0 1 2 3 4 5 6 7 8 9 }"; done)
long_query="SELECT (COUNT(DISTINCT CONCAT(STR(?a), STR(?b), STR(?c), STR(?d), STR(?e), STR(?f))) AS ?n) { $digits }"

"$quadraft" gen systemd >"$folder/unit"
grep -qx SystemCallErrorNumber=EPERM "$folder/unit" || fail "a forbidden call would end the node"
start "$folder/unit"
grep -q '^Seccomp:\s*2' "/proc/$node/status" || fail "the node runs without a filter"
for _ in $(seq 100); do [ -s "$folder/data/admin-token" ] && break; sleep 0.1; done
echo 'correct horse' >"$folder/password"
QUADRAFT_TOKEN=$(cat "$folder/data/admin-token") run user add root --role admin --password-file "$folder/password"
export QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password
seq 60000 | sed 's|.*|<urn:s&> <urn:p> "&" .|' >"$folder/data.nt"
run load "$folder/data.nt"
run query -o csv "$long_query"
grep -q '^1000000' "$folder/command.log" || fail "the long query has another answer"
run update 'DELETE { ?s <urn:p> ?o } INSERT { ?s <urn:q> ?o } WHERE { ?s <urn:p> ?o FILTER(STRENDS(?o, "0")) }'
run backup create "$folder/backups"
run debug zip "$folder/debug.zip"
kill -HUP "$node" # As ExecReload does.
run query 'ASK {}'
kill "$node"
wait "$node" || fail "the node ended with $? ($killed_by_filter: it made a forbidden call)"

# The test can fail: without the exception for setpriority, the node opens its data and dies at its first long work.
grep -vx SystemCallFilter=setpriority "$folder/unit" >"$folder/stricter-unit"
launch "$folder/stricter-unit"
# On a busy machine the start itself is long work, so the node may die before it is ready.
for _ in $(seq 300); do
  if ! kill -0 "$node" 2>/dev/null || curl -fsS "$QUADRAFT_ENDPOINT/readyz" >/dev/null 2>&1; then break; fi
  sleep 0.1
done
! "$quadraft" query "$long_query" >"$folder/command.log" 2>&1 || fail "the stricter filter had no effect"
code=0
wait "$node" || code=$?
[ "$code" -eq "$killed_by_filter" ] || fail "under the stricter filter the node ended with $code"
echo "systemd: ok"
