#!/bin/bash
# Behind a real HAProxy with the configuration of `quadraft gen haproxy`, a drained node finishes its requests and gets no new ones.
#   haproxy_test.sh QUADRAFT
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test haproxy "$1"
PATH=$PATH:/usr/sbin:${QUADRAFT_SERVERS:+$QUADRAFT_SERVERS/../sbin}
command -v haproxy >/dev/null || skip "haproxy is not installed"
pids=()
trap 'end_processes "${pids[@]}"' EXIT
found_cluster 3
front=127.0.0.1:${spare_ports[0]} stats=127.0.0.1:${spare_ports[1]}
{
  "$quadraft" gen haproxy -e "$all" | sed "s/bind :8000/bind $front/"
  printf 'frontend stats\n  mode http\n  bind %s\n  timeout client 5s\n  stats enable\n  stats uri /\n' "$stats"
} >"$folder/haproxy.cfg"
haproxy -db -n 100 -f "$folder/haproxy.cfg" >"$folder/haproxy.log" 2>&1 &
pids+=($!)
ready "http://$front"

python3 - "$quadraft" "$front" "$stats" "$(url 1)" ${#nodes[@]} <<'PY' || fail "a drain behind HAProxy"
import csv, json, subprocess, sys, time, urllib.parse, urllib.request
quadraft, front, stats, first = sys.argv[1:5]
size = int(sys.argv[5])

def servers():
    rows = csv.DictReader(urllib.request.urlopen(f"http://{stats}/;csv").read().decode().splitlines())
    return {row["svname"]: row for row in rows}

def wait_for_first(state):
    deadline = time.monotonic() + 30
    while not servers()["node1"]["status"].startswith(state):
        assert time.monotonic() < deadline, servers()["node1"]
        time.sleep(0.1)

def command(*words):
    return subprocess.run([quadraft, *words, "-e", first], check=True, capture_output=True, text=True).stdout

# Each answer has 40 MB, more than the sockets on its way hold, so it stays under way until it is read.
digits = " ".join(f"VALUES ?{name} {{ 0 1 2 3 4 5 6 7 8 9 }}" for name in "abcd")
query = urllib.parse.urlencode({"query": f'SELECT ?text {{ {digits} BIND("{"x" * 4000}" AS ?text) }}'}).encode()
readers = [urllib.request.urlopen(urllib.request.Request(f"http://{front}/sparql", query, {"accept": "text/csv"})) for _ in range(size)]
assert servers()["node1"]["scur"] == "1", "no answer comes from node 1"

command("node", "drain")
wait_for_first("DOWN")
assert "drained" in command("status")
assert {json.load(urllib.request.urlopen(f"http://{front}/status"))["node"] for _ in range(2 * size)} == set(range(2, size + 1))
for reader in readers:
    assert reader.read().count(b"\n") == 10_001

command("node", "undrain")
wait_for_first("UP")
assert "drained" not in command("status")
PY
echo "haproxy: ok"
