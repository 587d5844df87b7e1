#!/bin/bash
# What people type and what they get: every case of tools/e2e/cases (its README says how they are made) on real nodes.
#   cases_test.sh QUADRAFT [--rewrite] [CASE...]
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
Q=$(realpath "$1")
shift
rewrite=
[ "${1:-}" = --rewrite ] && rewrite=1 && shift
folder=$(mktemp -d "${TEST_TMPDIR:-/tmp}/cases.XXXXXX")
quadraft=$Q
plan_cluster 1
E=$(url 1)
MOCK=127.0.0.1:${spare_ports[0]}
export Q E MOCK
mock=
trap 'kill_nodes; end_processes $mock; rm -rf "$folder"' EXIT

# The endpoint that cases ask: it answers with the file that $folder/answer links to.
python3 - "${spare_ports[0]}" "$folder/answer" >"$folder/mock.log" 2>&1 <<'PY' &
import http.server, socketserver, sys
# Of HTTPServer only its handler: it would ask the name service for its own name before it listens.
class Answer(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        body = open(sys.argv[2], "rb").read()
        self.send_response(200)
        self.send_header("Content-Type", "application/sparql-results+json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    do_GET = do_POST
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("127.0.0.1", int(sys.argv[1])), Answer).serve_forever()
PY
mock=$!
disown
found_cluster 1 --service-allow "http://$MOCK/sparql"
for _ in $(seq 100); do
  (exec 3<>"/dev/tcp/${MOCK/://}") 2>/dev/null && break
  sleep 0.1
done

# What changes from run to run is N.
plain() {
  sed -E -e "s|$1|FOLDER|g" -e "s|$E|NODE|g" -e "s|$MOCK|MOCK|g" -e 's/"log_index": [0-9]+/"log_index": N/' -e 's/in [0-9.]+ s \([0-9,]+ quads\/s\)/in N s (N quads\/s)/'
}

failed=0
for case in "$here"/cases/*/; do
  name=$(basename "$case")
  [ $# -eq 0 ] || [[ " $* " == *" $name "* ]] || continue
  cp -rL "$case" "$folder/$name"
  chmod -R u+w "$folder/$name"
  ln -sfn "$folder/$name/answer.json" "$folder/answer"
  "$Q" update -e "$E" 'DROP ALL' >/dev/null || fail "$name: the node is gone"
  (cd "$folder/$name" && bash ./run 2>&1 || true) | plain "$(realpath "$folder/$name")" >"$folder/got"
  if [ -n "$rewrite" ]; then
    cp "$folder/got" "$case/expected"
  elif ! diff -u "$case/expected" "$folder/got"; then
    echo "FAILED: $name"
    failed=1
  fi
done
exit $failed
