# The node has a settings file, and the receiver `ops` is a webhook that accepts everything.
set_up() {
  mkdir -p etc/quadraft
  touch etc/quadraft/quadraft.toml
  (umask 077 && echo "receivers: [{name: ops, kind: webhook, url: '$(url 9)'}]" >etc/quadraft/receivers.yml)
  python3 - "${http_ports[9]}" 2>webhook.log <<'PY' &
import http.server, sys
class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Webhook).serve_forever()
PY
  eventually curl -s -d '' "$(url 9)"
  new_cluster 1
  found_cluster 1 --config etc/quadraft/quadraft.toml
}

prepare() {
  replace '"/etc/' "\"$work/etc/"
  replace "'new disk'" "'new disk' -o json >silence.json"
  replace ' ID' " \"\$(from_json 'it[\"id\"]' <silence.json)\""
}
