#!/bin/bash
# A node does a day's work under the system call filter of the unit that `quadraft gen systemd` prints. Any forbidden call kills it.
#   systemd_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
begin_test systemd "$(readlink -f "$1")"
python=/usr/bin/python3 # Debian's modules are for Debian's Python.
command -v systemd-analyze >/dev/null || skip "systemd-analyze is not installed"
"$python" -c 'import seccomp' 2>/dev/null || skip "python3-seccomp is not installed"
scheme=https
plan_cluster 1
peers=${peers//127.0.0.1/localhost} # The nodes look up a name.
ulimit -c 0
unset QUADRAFT_TOKEN QUADRAFT_USER QUADRAFT_PASSWORD_FILE
killed_by_filter=159 # 128 + SIGSYS

export QUADRAFT_TLS_CA=$folder/certs/ca.crt CURL_CA_BUNDLE=$folder/certs/ca.crt QUADRAFT_ENDPOINT
QUADRAFT_ENDPOINT=$(url 1)
cat >"$folder/quadraft.toml" <<TOML
auth = "required"
audit = "all"
io-threads = 2
cpus = "$(sed -n 's/^Cpus_allowed_list:\s*//p' /proc/self/status)"
discover = ["exec:echo $(peer 1)", "dns:localhost:${peer_ports[1]}"]
TOML
start_under() { # UNIT NODE
  read -ra tls < <("$quadraft" cert "$folder/certs" "n$2" localhost 127.0.0.1 "node:$2")
  launcher=("$python" "$here/lib/under_filter.py" "$1")
  start_node "$2" --config "$folder/quadraft.toml" "${tls[@]}"
}
run() { "$quadraft" "$@" >"$folder/command.log" 2>&1 || fail "quadraft $1 fails, perhaps because the filter killed the node"; }
digits=$(for digit in a b c d e f; do echo "VALUES ?$digit { 0 1 2 3 4 5 6 7 8 9 }"; done)
long_query="SELECT (COUNT(DISTINCT CONCAT(STR(?a), STR(?b), STR(?c), STR(?d), STR(?e), STR(?f))) AS ?n) { $digits }"

"$quadraft" gen systemd >"$folder/unit"
grep -qx SystemCallErrorNumber=EPERM "$folder/unit" || fail "a forbidden call would end the node"
for node in "${nodes[@]}"; do start_under "$folder/unit" "$node"; done
nodes_ready
for pid in "${node_pids[@]}"; do grep -q '^Seccomp:\s*2' "/proc/$pid/status" || fail "a node runs without a filter"; done
for _ in $(seq 100); do [ -s "$folder/data1/admin-token" ] && break; sleep 0.1; done
echo 'correct horse' >"$folder/password"
QUADRAFT_TOKEN=$(cat "$folder/data1/admin-token") run user add root --role admin --password-file "$folder/password"
export QUADRAFT_USER=root QUADRAFT_PASSWORD_FILE=$folder/password
seq 60000 | sed 's|.*|<urn:s&> <urn:p> "&" .|' >"$folder/data.nt"
run load "$folder/data.nt"
run query -o csv "$long_query"
grep -q '^1000000' "$folder/command.log" || fail "the long query has another answer"
run update 'DELETE { ?s <urn:p> ?o } INSERT { ?s <urn:q> ?o } WHERE { ?s <urn:p> ?o FILTER(STRENDS(?o, "0")) }'
# These use ICU, libstemmer, GEOS and GeographicLib.
run update 'INSERT DATA { <urn:a> <urn:title> "Running foxes in 東京"@en }'
run index create titles --text --analyzer stems --fold-accents --predicate urn:title
run query -o csv 'PREFIX geof: <http://www.opengis.net/def/function/geosparql/>
  SELECT ?s { ?s <http://jena.apache.org/text#query> "fox"
    BIND("POINT(13 52)"^^<http://www.opengis.net/ont/geosparql#wktLiteral> AS ?point)
    FILTER(geof:metricArea(geof:convexHull(geof:metricBuffer(?point, 100))) > 30000) }'
grep -q '^urn:a' "$folder/command.log" || fail "the search has another answer"
run backup create "$folder/backups"
run debug zip "$folder/debug.zip"
kill -HUP "${node_pids[@]}" # As ExecReload does.
run query 'ASK {}'
stop_nodes # A node that made a forbidden call has the exit code $killed_by_filter.

# The test can fail: without the exception for setpriority, the node opens its data and dies at its first long work.
grep -vx SystemCallFilter=setpriority "$folder/unit" >"$folder/stricter-unit"
start_under "$folder/stricter-unit" 1
for node in "${nodes[@]:1}"; do start_under "$folder/unit" "$node"; done
# On a busy machine the start itself is long work, so the node may die before it is ready.
for _ in $(seq 300); do
  if ! kill -0 "${node_pids[1]}" 2>/dev/null || curl -fsS "$QUADRAFT_ENDPOINT/readyz" >/dev/null 2>&1; then break; fi
  sleep 0.1
done
! "$quadraft" query "$long_query" >"$folder/command.log" 2>&1 || fail "the stricter filter had no effect"
code=0
await_exit 1 || code=$?
[ "$code" -eq "$killed_by_filter" ] || fail "under the stricter filter the node ended with $code"
echo "systemd: ok"
