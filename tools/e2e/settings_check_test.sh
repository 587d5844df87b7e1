#!/bin/bash
# `config check` and `start` refuse the same settings, and name the line. Also: `start` without flags.
#   settings_check_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test settings "$(readlink -f "$1")"
cd "$folder"
: >1.log
read -r peer web other < <(free_ports 3)

# Writes node.toml with the given lines first, and good values for the settings that they leave out.
settings() {
  printf '%s\n' "$@" >node.toml
  for line in "node = 1" "peers = \"1=127.0.0.1:$peer\"" "http = \"127.0.0.1:$web\"" 'data = "new"'; do
    grep -q "^${line%% *} " node.toml || echo "$line" >>node.toml
  done
}
refused() { # what the error says, lines
  local says=$1 name=${2%% *} code
  shift
  settings "$@"
  code=0 && "$quadraft" config check node.toml >check.log 2>&1 || code=$?
  [ "$code" = 1 ] || fail "config check ends with $code for $1"
  code=0 && timeout 20 "$quadraft" start --config node.toml >start.log 2>&1 || code=$?
  [ "$code" = 2 ] || fail "start ends with $code for $1"
  cmp -s check.log start.log || fail "config check and start say different things about $1"
  grep -qE "node.toml:1: (--)?$name\b.*$says" check.log || fail "the error for $1 lacks the line, the name or '$says'"
  [ ! -e new ] || fail "start made a folder for $1"
}
accepted() {
  settings "$@"
  "$quadraft" config check node.toml >check.log 2>&1 || fail "$1 is refused"
}
start() {
  : >1.log
  run_node 1 "$@"
  ready "http://127.0.0.1:$web"
}

refused 'HOST:PORT: leave the scheme' 'http = "http://127.0.0.1:8001"'
for address in 8001 127.0.0.1 127.0.0.1:99999; do refused HOST:PORT "http = \"$address\""; done
for host in 127.0.0.1 localhost 0.0.0.0; do refused 'another port' "http = \"$host:$peer\""; done
refused HOST:PORT 'listen = "7001"'
refused HOST:PORT 'advertise = "somewhere"'
refused HOST:PORT 'bind = "7001"'
refused HOST:PORT 'peers = "1=127.0.0.1"'
"$quadraft" cert certs n1 127.0.0.1 >/dev/null
refused missing.crt 'tls-cert = "missing.crt"' 'tls-key = "certs/n1.key"'
refused missing.key 'tls-key = "missing.key"' 'tls-cert = "certs/n1.crt"'
refused missing.crt 'peer-ca = "missing.crt"' 'tls-cert = "certs/n1.crt"' 'tls-key = "certs/n1.key"'
refused missing.crt 'tls-ca = "missing.crt"'
refused 'one needs the other' 'tls-cert = "certs/n1.crt"'
refused 'no folder missing' 'log-file = "missing/node.log"'
refused 'is a file' 'data = "1.log"'
refused 'no time' 'query-timeout = 0'
refused 'no memory' 'query-memory-mb = 0'
refused 'nodes 1 and 2' "peers = \"1=127.0.0.1:$peer,2=127.0.0.1:$peer\""
refused 'write "https://example.org"' 'cors-origin = "https://example.org/"'
refused 'scheme' 'cors-origin = "https://example.org, example.net"'
refused 'not expanded' 'data = "~/d"'

for address in 127.0.0.1:0 ":$web" "localhost:$web" "[::1]:$web" "127.0.0.2:$peer"; do accepted "http = \"$address\""; done
accepted 'cors-origin = "https://example.org, http://127.0.0.1:3000,*"'
accepted 'queries-memory-mb = 0' 'log-file = "here.log"'
accepted 'tls-cert = "certs/n1.crt"' 'tls-key = "certs/n1.key"' 'peer-ca = "certs/ca.crt"'
accepted "peers = \" 1=127.0.0.1:$peer, 2 = 127.0.0.1:$other \"" 'founders = "1, 2"'

# A misspelt variable gets a warning, without its value. The variables of clients and scripts get none.
settings 'data = "used"'
QUADRAFT_QUERY_TIMOUT=secret QUADRAFT_TLS_CLIENT_CA=x QUADRAFT_SLOW_QUERY=5 QUADRAFT_NODE_TLS_CA=certs/ca.crt QUADRAFT_TEST_SHARDS=1 \
  QUADRAFT_SHARED=x QUADRAFT_RELEASED=x QUADRAFT_SERVERS=x QUADRAFT_PORT=1 QUADRAFT_ENDPOINT=x QUADRAFT_TOKEN=x QUADRAFT_TLS_CA=x \
  QUADRAFT_PKCS11_PROGRAM=x QUADRAFT_PROGRAM=x QUADRAFT_PURPOSE=x QUADRAFT_TRANSACTION=x QUADRAFT_TLS_CIPHERS=x \
  QUADRAFT_NODES_SERVICE_HOST=x start --config node.toml
grep -q 'QUADRAFT_QUERY_TIMOUT is not a setting.*did you mean QUADRAFT_QUERY_TIMEOUT?' 1.log || fail "no warning of a misspelt variable"
grep -q 'did you mean QUADRAFT_NODE_TLS_CLIENT_CA?' 1.log || fail "no warning of a variable without NODE_"
[ "$(grep -c 'is not a setting' 1.log)" = 2 ] || fail "a known variable was called a misspelling"
grep -q secret 1.log && fail "the log holds a variable's value"

# Neither a reload nor the cluster takes a value that cannot work.
settings 'query-timeout = 0' 'data = "used"'
"$quadraft" config reload -e "http://127.0.0.1:$web" 2>check.log && fail "a reload took query-timeout = 0"
grep -q 'node.toml:1: query-timeout' check.log || fail "the reload does not name the line"
"$quadraft" config set query-memory-mb 0 -e "http://127.0.0.1:$web" 2>check.log && fail "the cluster took query-memory-mb = 0"
grep -q 'no memory' check.log || fail "config set does not say why"
stop_node 1

# A node that has run with such values starts again, and its folder may be called ~.
mkdir ./~
mv used ./~/d
settings 'cors-origin = "https://example.org/"' 'data = "~/d"'
start --config node.toml
grep -q 'warning node.toml:1: cors-origin' 1.log || fail "no warning of the origin"
stop_node 1
accepted 'data = "~/d"'

"$quadraft" start --node 2 2>start.log && fail "a node of a cluster started without addresses"
grep -q -e '--http, --data are required' start.log || fail "the missing flags are not named together"
"$quadraft" start --help >help.log
grep -q '^ *quadraft start$' help.log || fail "the help has no example"

# Without flags the ports are fixed, so this part needs a network of its own.
unshare --net ip link set lo up 2>/dev/null || skip "this user may make no network namespace, or ip is not installed"
mkdir alone
export -f ready fail
folder=$folder quadraft=$quadraft unshare --net --kill-child bash -euc '
  ip link set lo up
  cd alone
  for round in 1 2; do
    "$quadraft" start >>"$folder/alone.log" 2>&1 &
    trap "kill -9 $! 2>/dev/null || true" EXIT
    ready http://127.0.0.1:8001
    "$quadraft" update "INSERT DATA { <urn:a> <urn:p> $round }" >/dev/null
    [ "$("$quadraft" config reload | tail -n 1)" = "waits for a restart: nothing" ] || fail "a reload sees other settings"
    "$quadraft" query -o csv "SELECT (SUM(?o) AS ?n) { ?s ?p ?o }" >sum
    ss -Hltn | grep -v " 127.0.0.1:" && fail "the node listens beyond loopback"
    kill $!
    wait $!
  done
  grep -q "^3" sum && [ -d quadraft-data/log ]' || fail "start without flags"
echo "settings: ok"
