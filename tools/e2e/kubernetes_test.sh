#!/bin/bash
# A real Kubernetes API server validates what `quadraft gen kubernetes` prints, and answers the discovery script of real nodes.
# There is no kubelet: the test runs the stored pod's command itself, each pod in a network namespace of its own, and follows
# docs/kubernetes.md to add a node and to replace a disk. With several shards it also scales an elastic cluster up and down.
# Nothing leaves the test's own network namespace.
#   kubernetes_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
PATH=$PATH:/usr/sbin:/sbin:${QUADRAFT_SERVERS:-}
if [ -z "${IN_NAMESPACE:-}" ]; then
  for program in kube-apiserver kubectl etcd ip unshare curl openssl; do
    command -v "$program" >/dev/null || skip "$program is not installed"
  done
  unshare --net --mount true 2>/dev/null || skip "this user may make no network namespace"
  exec env IN_NAMESPACE=1 PATH="$PATH" unshare --net --mount --kill-child bash "$0" "$@"
fi
folder=${TEST_TMPDIR:?}/kubernetes
mkdir -p "$folder"/{bin,account}
ln -s "$(readlink -f "$1")" "$folder/bin/quadraft"
export PATH=$folder/bin:$PATH HOME=$folder KUBECONFIG=$folder/kubeconfig
servers=() nodes=()
trap 'end_processes "${servers[@]}" "${nodes[@]}"' EXIT
mount -t tmpfs tmpfs /run # For the names of `ip netns`.
ip link set lo up
ip link add pods type bridge
ip address add 10.77.0.1/24 dev pods
ip link set pods up

# ---- The API server, on loopback and on the pods' bridge
quadraft cert "$folder/certs" api 127.0.0.1 10.77.0.1 >/dev/null
openssl ecparam -name prime256v1 -genkey -noout -out "$folder/accounts.key"
echo 'admin-token,admin,1,system:masters' >"$folder/tokens.csv"
etcd --data-dir "$folder/etcd" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380 \
  --initial-advertise-peer-urls http://127.0.0.1:2380 --initial-cluster default=http://127.0.0.1:2380 >"$folder/etcd.log" 2>&1 &
servers+=($!)
kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 0.0.0.0 --secure-port 6443 --advertise-address 10.77.0.1 --endpoint-reconciler-type none \
  --tls-cert-file "$folder/certs/api.crt" --tls-private-key-file "$folder/certs/api.key" --token-auth-file "$folder/tokens.csv" --authorization-mode RBAC \
  --service-account-issuer https://127.0.0.1:6443 --service-account-key-file "$folder/accounts.key" --service-account-signing-key-file "$folder/accounts.key" \
  --service-cluster-ip-range 10.78.0.0/24 >"$folder/apiserver.log" 2>&1 &
servers+=($!)
cat >"$KUBECONFIG" <<YAML
{apiVersion: v1, kind: Config, current-context: test, contexts: [{name: test, context: {cluster: test, user: admin, namespace: rdf}}],
 clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: "$folder/certs/ca.crt"}}],
 users: [{name: admin, user: {token: admin-token}}]}
YAML
for _ in $(seq 300); do
  curl -fs --cacert "$folder/certs/ca.crt" -H 'Authorization: Bearer admin-token' https://127.0.0.1:6443/readyz >/dev/null && break
  kill -0 "${servers[@]}" || fail "etcd or the API server has ended"
  sleep 0.2
done
kube() { kubectl "$@" 2>>"$folder/kubectl.log" || fail "kubectl $*" >&2; }
kube create namespace rdf >/dev/null
quadraft gen kubernetes --shards "$shards" | kube apply --validate=strict --warnings-as-errors -f - >/dev/null

# ---- The StatefulSet
echo '127.0.0.1 localhost' >"$folder/hosts"
for pod in 0 1 2 3; do
  echo "10.77.0.1$pod quadraft-$pod.quadraft-nodes" >>"$folder/hosts"
  ip netns add "pod$pod"
  ip link add "pod$pod" master pods up type veth peer name eth0 netns "pod$pod"
  ip -n "pod$pod" address add "10.77.0.1$pod/24" dev eth0
  ip -n "pod$pod" link set eth0 up
  ip -n "pod$pod" link set lo up
done
mount --bind "$folder/hosts" /etc/hosts
script=$(kube get statefulset quadraft -o 'jsonpath={.spec.template.spec.containers[0].args[0]}')
url() { echo "http://10.77.0.1$1:8001"; }
start_pod() { # ordinal
  local numbers
  # shellcheck disable=SC2016
  read -ra numbers <<<"$(kube get configmap quadraft-numbers -o 'go-template={{range $key, $value := .data}}{{$key}}={{$value}} {{end}}')"
  mkdir -p "$folder/volume$1/lost+found"
  ip netns exec "pod$1" env HOSTNAME="quadraft-$1" QUADRAFT_DATA="$folder/volume$1" "${numbers[@]}" /bin/sh -c "$script" 2>>"$folder/pod$1.log" &
  nodes[$1]=$!
}
kill_pod() { kill -9 "${nodes[$1]}" && { wait "${nodes[$1]}" 2>/dev/null || true; }; }
answer() { quadraft query -e "$1" -o csv "${@:2}" | tail -n 1 | tr -d '\r'; }
serves_as() { # ordinal, number of its node
  ready "$(url "$1")"
  curl -fs "$(url "$1")/status" | grep -q "\"node\": *$2," || fail "quadraft-$1 is not node $2"
  [ "$(answer "$(url "$1")" 'SELECT (SUM(?o) AS ?sum) { ?s ?p ?o }')" = 210 ] || fail "quadraft-$1 has other data"
}
member() { quadraft member "$@" -e "$(url 0),$(url 1),$(url 2),$(url 3)" >>"$folder/member.log" 2>&1 || fail "member $*"; }

for pod in 0 1 2; do start_pod $pod; done
for pod in 0 1 2; do ready "$(url $pod)"; done
quadraft update -e "$(url 0)" "INSERT DATA { $(seq 20 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null
[ "$(quadraft shard list -e "$(url 0)" | grep -c '^[0-9]')" = "$shards" ] || fail "the cluster has another number of shards"

# A fourth pod joins.
kube scale statefulset quadraft --replicas 4 >/dev/null
start_pod 3
member add 4 quadraft-3.quadraft-nodes:7001
member promote 4
serves_as 3 4

# The second pod loses its volume, and comes back as node 101 at the same address.
kill_pod 1
rm -rf "$folder/volume1"
member remove 2
kube patch configmap quadraft-numbers -p '{"data": {"POD_1": "101"}}' >/dev/null
start_pod 1
member add 101 quadraft-1.quadraft-nodes:7001
member promote 101
serves_as 1 101

# The volume keeps the number without the ConfigMap, and a founder restarts although its flags still name node 2 at that address.
kube patch configmap quadraft-numbers -p '{"data": null}' >/dev/null
for pod in 1 2; do kill_pod $pod && start_pod $pod; done
serves_as 1 101
serves_as 2 3
for pod in 0 1 2 3; do kill_pod $pod; done

# ---- An elastic cluster. The pods use the API server with their own service account.
elastic_pod() { # ordinal, verb
  local numbers
  # shellcheck disable=SC2016
  read -ra numbers <<<"$(kube get configmap quadraft-numbers -o 'go-template={{range $key, $value := .data}}{{$key}}={{$value}} {{end}}')"
  mkdir -p "$folder/volume$1/lost+found"
  # Only the first machine's zone has reached its pod as a label.
  exec ip netns exec "pod$1" env HOSTNAME="quadraft-$1" QUADRAFT_DATA="$folder/volume$1" "${numbers[@]}" POD_MACHINE="machine$1" POD_ZONE="$([ "$1" != 0 ] || echo zone0)" \
    KUBERNETES_SERVICE_HOST=10.77.0.1 KUBERNETES_SERVICE_PORT=6443 KUBERNETES_ACCOUNT="$folder/account" /bin/sh "$folder/pod" "$2" 2>>"$folder/pod$1.log"
}
start_elastic() { # ordinal
  elastic_pod "$1" start &
  nodes[$1]=$!
}
stop_elastic() { (elastic_pod "$1" stop) || fail "the preStop hook of quadraft-$1"; kill_pod "$1"; }
scale() { kube scale statefulset quadraft --replicas "$1" >/dev/null; }
lists() { # the nodes, each as NUMBER:STATE:ZONE
  for _ in $(seq 300); do
    listed=$(quadraft node list -e "$(url 0)" | awk 'NR > 1 {print $1 ":" $2 ":" $3}' | xargs) && [ "$listed" = "$*" ] && return
    sleep 0.1
  done
  fail "the nodes are $listed, and not $*"
}
holds_replica() { # number of a node
  for _ in $(seq 300); do
    [ -z "$(quadraft node list -e "$(url 0)" | awk -v node="$1" '$1 == node && $2 == "live" && $6 > 0')" ] || return 0
    sleep 0.1
  done
  fail "node $1 gets no replica"
}
if [ "$shards" -gt 1 ]; then
  kube delete statefulset quadraft >/dev/null
  rm -rf "$folder"/volume?
  quadraft gen kubernetes --shards 4 --replicas 3 --zones | kube apply --validate=strict --warnings-as-errors -f - >/dev/null
  sed -n '/^apiVersion: autoscaling/,/^```/p' "$here/../../docs/kubernetes.md" | sed '$d' | kube apply --validate=strict --warnings-as-errors -f - >/dev/null
  kube get configmap quadraft-scripts -o 'jsonpath={.data.pod}' >"$folder/pod"
  cp "$folder/certs/ca.crt" "$folder/account/"
  printf rdf >"$folder/account/namespace"
  kube create token quadraft >"$folder/account/token"
  for pod in 1 2 3; do
    echo "{apiVersion: v1, kind: Node, metadata: {name: machine$pod, labels: {topology.kubernetes.io/zone: zone$((pod % 3))}}}" | sed '1i ---' | kube apply -f - >/dev/null
  done
  kube create clusterrole quadraft-zones --verb get --resource nodes >/dev/null
  kube create clusterrolebinding quadraft-zones --clusterrole quadraft-zones --serviceaccount rdf:quadraft >/dev/null
  founders=(1:live:zone0 2:live:zone1 3:live:zone2)
  for pod in 0 1 2; do start_elastic $pod; done
  for pod in 0 1 2; do ready "$(url $pod)"; done
  quadraft update -e "$(url 0)" "INSERT DATA { $(seq 20 | sed 's/.*/<urn:s&> <urn:p> & ./') }" >/dev/null

  # A new pod joins by itself. Neither its restart nor the stop of the whole cluster decommissions it.
  scale 4
  start_elastic 3
  serves_as 3 2004
  stop_elastic 3
  start_elastic 3
  serves_as 3 2004
  scale 0
  (elastic_pod 3 stop)
  lists "${founders[@]}" 2004:live:zone0

  # It is scaled away with a replica, and comes back on its old volume as a new node.
  quadraft shard move 1 --from 1 --to 2004 -e "$(url 0)" >>"$folder/member.log" 2>&1 || true # The balancer may have been first.
  scale 3
  stop_elastic 3
  lists "${founders[@]}"
  scale 4
  start_elastic 3
  serves_as 3 5004

  # Its grace period ends before the decommission does, and it is scaled up again in time.
  quadraft shard move 2 --from 1 --to 5004 -e "$(url 0)" >>"$folder/member.log" 2>&1 || true
  holds_replica 5004 # A node without one would leave at once.
  quadraft balance pause -e "$(url 0)" >/dev/null
  scale 3
  elastic_pod 3 stop &
  servers+=($!)
  lists "${founders[@]}" 5004:decommissioning:zone0
  kill "${servers[-1]}"
  kill_pod 3
  scale 4
  start_elastic 3
  lists "${founders[@]}" 5004:live:zone0
  serves_as 3 5004
  for pod in 0 1 2 3; do kill_pod $pod; done
fi

# ---- Discovery by EndpointSlices, with the token of a service account
slice() { # name, service, type, endpoints
  echo "--- {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, addressType: $3, endpoints: [$4], ports: [{name: peers, port: 7001}],
    metadata: {name: $1, labels: {kubernetes.io/service-name: $2}}}" | sed 's/^--- /---\n/'
}
{
  slice a quadraft-nodes IPv4 '{addresses: [10.77.0.10], conditions: {ready: false}}, {addresses: [10.77.0.11]}'
  slice b quadraft-nodes IPv4 '{addresses: [10.77.0.12]}'
  slice c other IPv6 '{addresses: ["fd00::5"]}'
} | kube apply -f - >/dev/null
kube create serviceaccount default >/dev/null
cp "$folder/certs/ca.crt" "$folder/account/"
printf rdf >"$folder/account/namespace"
export KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=6443 KUBERNETES_ACCOUNT=$folder/account
unset KUBERNETES_API
discover() { "$here/../discovery/kubernetes" "$1" 7001 2>"$folder/discover.log"; }
refused_with() { ! discover quadraft-nodes && grep -q "error: $1" "$folder/discover.log" || fail "the script does not fail after a $1"; }
printf expired >"$folder/account/token"
refused_with 401
kube create token default >"$folder/account/token"
refused_with 403
kube create role quadraft-discovery --verb list --resource endpointslices.discovery.k8s.io >/dev/null
kube create rolebinding quadraft-discovery --role quadraft-discovery --serviceaccount rdf:default >/dev/null
for _ in $(seq 50); do discover other >/dev/null && break; sleep 0.1; done
[ "$(discover other)" = '[fd00::5]:7001' ] || fail "the script finds $(discover other) for an IPv6 service"
[ "$(discover quadraft-nodes | xargs)" = '10.77.0.10:7001 10.77.0.11:7001 10.77.0.12:7001' ] || fail "the script finds $(discover quadraft-nodes)"

# These nodes run beside the API server, so the pods' addresses move to this namespace.
for pod in 0 1 2; do
  ip link delete "pod$pod"
  ip address add "10.77.0.1$pod/32" dev lo
  quadraft start --node $((pod + 1)) --founders 1,2,3 --shards "$shards" --listen "10.77.0.1$pod:7001" --http "10.77.0.1$pod:8001" --data "$folder/found$pod" \
    --discover "exec:$here/../discovery/kubernetes quadraft-nodes 7001" 2>"$folder/found$pod.log" &
  nodes[pod]=$!
done
for pod in 0 1 2; do ready "$(url $pod)"; done
quadraft update -e "$(url 0)" 'INSERT DATA { <urn:s> <urn:p> 7 }' >/dev/null
[ "$(answer "$(url 2)" 'SELECT ?o { ?s ?p ?o }')" = 7 ] || fail "the nodes that found each other are not one cluster"

# The script for etcd does not hide a failure either.
! QUADRAFT_NODE=1 QUADRAFT_ADVERTISE=10.77.0.10:7001 "$here/../discovery/etcd" http://127.0.0.1:2379/nowhere 2>/dev/null || fail "the script for etcd succeeds after a 404"
echo "kubernetes: ok"
