#!/bin/bash
# `quadraft load` into a real node: batches, resuming, pipes, rights, and the fallback to N-Quads.
#   load_test.sh QUADRAFT [RELEASE]
# It also loads into a node of RELEASE, the newest by default. Release eacbf9c needs the fallback.
set -euo pipefail
source "$(dirname "$0")/lib/real_nodes.sh"
begin_test load "$1"
export XDG_STATE_HOME=$folder/state
release=${2:-newest}

load() { # The expected exit code, then arguments.
  local code=0
  "$quadraft" load -e "$url" --batch-bytes 40000 "${@:2}" 2>"$folder/said" || code=$?
  [ "$code" = "$1" ] || fail "load ${*:2} ended with $code: $(cat "$folder/said")"
}
said() { grep -q -- "$1" "$folder/said" || fail "load should say '$1': $(cat "$folder/said")"; }
began_anew() { ! grep -q resumed "$folder/said" || fail "load resumed: $(cat "$folder/said")"; }
has() { # The expected number of quads.
  local count
  count=$("$quadraft" query -e "$url" -o csv 'SELECT (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } }' | tail -n 1)
  [ "${count%$'\r'}" = "$1" ] || fail "the node has $count quads, expected $1"
}
content() { curl -fsS -H 'Accept: application/n-quads' "$url/store" | sort; }
clear_all() { "$quadraft" update -e "$url" 'CLEAR ALL' >/dev/null; }
quads() { # The text in each literal. Prints 10,000 quads.
  python3 - "$1" <<'PY'
import sys
for i in range(10000):
    subject = f'<http://example.org/s{i // 5}>' if i % 50 else f'_:b{i}'
    print(f'{subject} <http://example.org/p{i % 5}> "{i} {sys.argv[1]}"@en <urn:g{i % 3}> .')
PY
}
data=$folder/data.nq last=$folder/last.nq
# A mistake in the second file stops the load when most of the first is stored.
interrupted_load() {
  echo '<urn:s> <urn:p> mistake .' >"$last"
  load 1 "$data" "$last"
  said 'last.nq: line 1, column 17'
  echo '<urn:s> <urn:p> <urn:o> <urn:g0> .' >"$last"
}

found_cluster 1
url=$(url 1)

# --batch-bytes counts the text. These quads would fit into one write set of that size, and then
# none would be stored before the mistake is found.
seq 300 | awk '{ printf "<urn:s> <urn:p%0200d> \"%d\" <urn:g0> .\n", 0, $1 }' >"$data"
echo '<urn:s> <urn:p> mistake .' >"$last"
load 1 "$data" "$last"
said '^load: 1[0-9][0-9] quads stored'
clear_all
rm -r "$XDG_STATE_HOME"

quads first >"$data"
interrupted_load
stored=$(sed -n 's/^load: \([0-9,]*\) quads stored.*/\1/p' "$folder/said")
load 0 "$data" "$last"
said "resumed: an earlier run had stored $stored quads"
said "10,001 quads stored (.* new, $stored already there)"
has 10001
content >"$folder/expected"
[ -z "$(find "$XDG_STATE_HOME" -type f)" ] || fail "a finished load has left its journal"

interrupted_load
load 0 --no-resume "$data" "$last"
began_anew
said '(0 new, 10,001 already there)'

# The cluster loses what the interrupted load has stored.
interrupted_load
clear_all
load 0 "$data" "$last"
said 'loading 1 file from the beginning'
content | cmp - "$folder/expected" || fail "the load was resumed over a gap"

# The file changes, but keeps its size and its time.
interrupted_load
touch -r "$data" "$folder/time"
quads other >"$data"
touch -r "$folder/time" "$data"
load 0 "$data" "$last"
began_anew
has 20001

# The blank nodes of a pipe are new ones each time.
clear_all
quads first | gzip | load 0 --syntax nq -
load 0 --syntax nq <(quads first)
said '(200 new, 9,800 already there)'

quads first >"$data"
# Without the release, a second node of this program still serves for the check of a node that hangs.
find_release "$release" || released=$quadraft
quadraft=$released start_alone 5 "$folder/other" --shards "$shards"
url=$(url 5)
load 0 "$data" "$last"
content | cmp - "$folder/expected" || fail "the released program has other quads"
# That node now hangs, so the batches go to the next endpoint. A small input asks for no shards.
kill -STOP "${node_pids[5]}"
url=$url,$(url 1) load 0 --timeout 2 --in-flight 1 "$last"
stop_node 5 KILL
url=$(url 1)

# A batch without an acknowledgement may have been committed, whether it times out or a signal comes.
for ending in timeout signal; do
  python3 - "$ending" "$quadraft" load --timeout 2 "$last" 2>"$folder/said" <<'PY'
import http.server, subprocess, sys, threading
class Node(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        started.wait()
        if sys.argv[1] == "signal":
            load.terminate()
        self.send_error(504)
started = threading.Event()
node = http.server.HTTPServer(("127.0.0.1", 0), Node)
threading.Thread(target=node.serve_forever, daemon=True).start()
load = subprocess.Popen([*sys.argv[2:], "-e", f"127.0.0.1:{node.server_port}"])
started.set()
load.wait()
# Python aborts if it exits while the handler is writing its log.
node.shutdown()
PY
  said 'unacknowledged batches may be'
done

# One quad of a forbidden graph, in the middle of a large batch, refuses all of it.
clear_all
echo a-long-enough-password >"$folder/password"
"$quadraft" user add root --role admin --password-file "$folder/password" -e "$url" >/dev/null
stop_nodes
for node in "${nodes[@]}"; do start_node "$node" --auth required --cache-mb 0; done
nodes_ready
export QUADRAFT_PASSWORD_FILE=$folder/password QUADRAFT_USER=root
"$quadraft" user add carol --role writer --password-file "$folder/password" -e "$url" >/dev/null
"$quadraft" grant carol insert --graph urn:pay --deny -e "$url" >/dev/null
seq 3000 | sed 's/.*/<urn:s> <urn:p> "number &" <urn:g0> ./; 1500s/urn:g0/urn:pay/' >"$data"
if QUADRAFT_USER=carol "$quadraft" load -e "$url" "$data" 2>"$folder/said"; then fail "carol wrote to urn:pay"; fi
said 'urn:pay'
! grep -q unacknowledged "$folder/said" || fail "load doubts a refusal: $(cat "$folder/said")"
said 'next: ask an administrator for the right; then repeat the load'
! grep -qi 'nothing was' "$folder/said" || fail "load speaks of one request: $(cat "$folder/said")"
has 0
