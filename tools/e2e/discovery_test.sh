#!/bin/bash
# Nodes that know no addresses find each other: by DNS (a real dnsmasq), by etcd (a real one), and by Kubernetes' API (a mock of its answer).
# In a network namespace of its own.
#   discovery_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}
if [ -z "${IN_NAMESPACE:-}" ]; then
  for program in dnsmasq etcd ip unshare curl; do
    command -v "$program" >/dev/null || { echo "discovery: SKIPPED: $program is not installed"; exit 0; }
  done
  unshare --net --mount true 2>/dev/null || { echo "discovery: SKIPPED: this user may make no network namespace"; exit 0; }
  exec env IN_NAMESPACE=1 PATH="$PATH" unshare --net --mount --kill-child bash "$0" "$@"
fi
source "$here/lib/real_nodes.sh"
begin_test discovery "$(readlink -f "$1")"
others=()
trap 'end_processes "${others[@]}"' EXIT
ip link set lo up
echo "nameserver 127.0.0.1" >"$folder/resolv.conf"
mount --bind "$folder/resolv.conf" /etc/resolv.conf

plan_cluster 3
# Node N has the address 127.0.0.(BASE + N), and each part of the test has a base of its own.
hosts() { # BASE
  for node in "${nodes[@]}"; do echo "127.0.0.$(($1 + node)) nodes.test n$node.test"; done >"$folder/hosts"
}
tls=() # Flags of all nodes.
start_all() { # BASE SOURCE [PREFIX_OF_THE_FOLDERS]
  for node in "${nodes[@]}"; do
    # shellcheck disable=SC2046 # These flags contain no spaces.
    run_node "$node" --node "$node" --founders "$(seq -s, ${#nodes[@]})" $(kind_flags "$node") --listen "127.0.0.$(($1 + node)):7001" \
      --http "127.0.0.$(($1 + node)):8001" --data "$folder/${3:-data}$node" --discover "$2" "${tls[@]//NODE/$node}"
  done
  for node in "${nodes[@]}"; do ready "http://127.0.0.$(($1 + node)):8001"; done
}

hosts 10
records=()
for node in "${nodes[@]}"; do records+=("--srv-host=_quadraft._tcp.test,n$node.test,7001"); done
dnsmasq --keep-in-foreground --no-resolv --no-hosts --addn-hosts="$folder/hosts" --local-ttl=1 --listen-address=127.0.0.1 --bind-interfaces --user=root --pid-file= \
  "${records[@]}" 2>"$folder/dnsmasq.log" &
others+=($!)
start_all 10 dns:nodes.test:7001
"$quadraft" update -e http://127.0.0.11:8001 'INSERT DATA { <http://e/a> <http://e/b> 1 }' >/dev/null

# All come back elsewhere: what the cluster knows of them is wrong, and the names are right. From now on they talk by TLS, and believe
# each other by their numbers.
stop_nodes
for node in "${nodes[@]}"; do "$quadraft" cert "$folder/certs" "n$node" "node:$node" >/dev/null; done
tls=(--peer-ca "$folder/certs/ca.crt" --peer-cert "$folder/certs/nNODE.crt" --peer-key "$folder/certs/nNODE.key" --peer-strict)
hosts 20
kill -HUP "${others[0]}"
start_all 20 srv:_quadraft._tcp.test
[ "$("$quadraft" query -e http://127.0.0.21:8001 -o csv 'SELECT ?o { ?s ?p ?o }' | tail -n 1 | tr -d '\r')" = 1 ] || fail "the data is gone"
stop_nodes

# etcd, by the script that is shipped.
etcd --data-dir "$folder/etcd" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380 \
  --initial-advertise-peer-urls http://127.0.0.1:2380 --initial-cluster default=http://127.0.0.1:2380 >"$folder/etcd.log" 2>&1 &
others+=($!)
start_all 30 "exec:$here/../discovery/etcd http://127.0.0.1:2379 test" etcd-data
stop_nodes

# Kubernetes' list of EndpointSlices, as its API sends it.
mkdir -p "$folder/account"
echo -n secret >"$folder/account/token"
echo -n space >"$folder/account/namespace"
cat >"$folder/kubernetes.py" <<'PY'
import http.server, json
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        right = self.headers["Authorization"] == "Bearer secret" and self.path == (
            "/apis/discovery.k8s.io/v1/namespaces/space/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dquadraft-nodes")
        slices = [{"addressType": "IPv4", "endpoints": [{"addresses": ["10.1.0.4"], "conditions": {"ready": False}}, {"addresses": ["10.1.0.5"]}],
                   "ports": [{"name": "peers", "port": 7001}]}, {"addressType": "IPv6", "endpoints": [{"addresses": ["fd00::5"]}]}]
        body = json.dumps({"kind": "EndpointSliceList", "items": slices}, indent=2).encode()
        self.send_response(200 if right else 403)
        self.end_headers()
        self.wfile.write(body)
http.server.HTTPServer(("127.0.0.1", 6443), Handler).serve_forever()
PY
python3 "$folder/kubernetes.py" 2>"$folder/kubernetes.log" &
others+=($!)
export KUBERNETES_API=http://127.0.0.1:6443 KUBERNETES_ACCOUNT=$folder/account
for _ in $(seq 50); do
  found=$("$here/../discovery/kubernetes" quadraft-nodes 7001 2>/dev/null | tr '\n' ' ') && [ -n "$found" ] && break
  sleep 0.1
done
[ "$found" = "10.1.0.4:7001 10.1.0.5:7001 [fd00::5]:7001 " ] || fail "of the EndpointSlices: $found"

if "$quadraft" start --node 1 --http 127.0.0.1:0 --listen 127.0.0.1:1 --data "$folder/x" --discover nodes.test 2>"$folder/error"; then fail "no source was taken for one"; fi
grep -q 'dns:NAME:PORT' "$folder/error" || fail "$(cat "$folder/error")"
echo "discovery: ok"
