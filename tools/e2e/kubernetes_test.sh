#!/bin/bash
# A real Kubernetes API server validates what `quadraft gen kubernetes` prints, and answers the discovery script of real nodes.
# There is no kubelet: the test runs the stored pod's command itself. In a classic cluster it follows docs/kubernetes.md to add a
# node and to replace a disk, and it scales an elastic cluster up and down. kubernetes_controllers_test.sh adds the controllers.
#   kubernetes_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/kubernetes.sh"
start_kubernetes "$@"
apply() { kube apply --validate=strict --warnings-as-errors -f - >/dev/null; }

# ---- A classic cluster
member() { quadraft member "$@" -e "$(url 0),$(url 1),$(url 2),$(url 3)" >>"$folder/member.log" 2>&1 || fail "member $*"; }
test_classic_cluster() {
  quadraft gen kubernetes --shards "$shards" | apply
  read_pod_template
  for pod in 0 1 2; do start_pod $pod; done
  nodes_ready 0 1 2
  insert_numbers
  [ "$(quadraft shard list -e "$(url 0)" | grep -c '^[0-9]')" = "$shards" ] || fail "the cluster has another number of shards"

  # A fourth pod joins.
  scale 4
  start_pod 3
  member add 4 quadraft-3.quadraft-nodes:7001
  member promote 4
  serves_as 3 4

  # The second pod loses its volume, and comes back as node 101 at the same address.
  stop_node 1 KILL
  rm -rf "$folder/volume1"
  member remove 2
  kube patch configmap quadraft-numbers -p '{"data": {"POD_1": "101"}}' >/dev/null
  start_pod 1
  member add 101 quadraft-1.quadraft-nodes:7001
  member promote 101
  serves_as 1 101

  # The volume keeps the number without the ConfigMap, and a founder restarts although its flags still name node 2 at that address.
  kube patch configmap quadraft-numbers -p '{"data": null}' >/dev/null
  for pod in 1 2; do
    stop_node $pod KILL
    start_pod $pod
  done
  serves_as 1 101
  serves_as 2 3
}

# ---- An elastic cluster. The pods use the API server with their own service account.
stop_pod() { # ORDINAL
  run_hook "$1"
  stop_node "$1" KILL
}
lists() { # the nodes, each as NUMBER:STATE:ZONE
  for _ in $(seq 300); do
    listed=$(quadraft node list -e "$(url 0)" | awk 'NR > 1 {print $1 ":" $2 ":" $3}' | xargs) && [ "$listed" = "$*" ] && return
    sleep 0.1
  done
  fail "the nodes are $listed, and not $*"
}
holds_replica() { # NUMBER
  [ -n "$(quadraft node list -e "$(url 0)" | awk -v node="$1" '$1 == node && $2 == "live" && $6 > 0')" ]
}
test_elastic_cluster() {
  quadraft gen kubernetes --shards 4 --replicas 3 --zones | apply
  manual Autoscaling | apply
  read_pod_template
  for pod in 1 2 3; do
    echo "{apiVersion: v1, kind: Node, metadata: {name: machine$pod, labels: {topology.kubernetes.io/zone: zone$((pod % 3))}}}" | sed '1i ---' | apply
  done
  eval "$(manual Zones)" >/dev/null
  founders=(1:live:zone0 2:live:zone1 3:live:zone2)
  for pod in 0 1 2; do start_pod $pod; done
  nodes_ready 0 1 2
  insert_numbers

  # A new pod joins by itself. Neither its restart nor the stop of the whole cluster decommissions it.
  scale 4
  start_pod 3
  serves_as 3 2004
  stop_pod 3
  start_pod 3
  serves_as 3 2004
  scale 0
  run_hook 3
  lists "${founders[@]}" 2004:live:zone0

  # It is scaled away with a replica, and comes back on its old volume as a new node.
  quadraft shard move 1 --from 1 --to 2004 -e "$(url 0)" >>"$folder/member.log" 2>&1 || true # The balancer may have been first.
  scale 3
  stop_pod 3
  lists "${founders[@]}"
  scale 4
  start_pod 3
  serves_as 3 5004

  # Its grace period ends before the decommission does, and it is scaled up again in time.
  quadraft shard move 2 --from 1 --to 5004 -e "$(url 0)" >>"$folder/member.log" 2>&1 || true
  eventually holds_replica 5004 # A node without one would leave at once.
  quadraft balance pause -e "$(url 0)" >/dev/null
  scale 3
  start_hook 3
  lists "${founders[@]}" 5004:decommissioning:zone0
  kill "$hook"
  stop_node 3 KILL
  scale 4
  start_pod 3
  lists "${founders[@]}" 5004:live:zone0
  serves_as 3 5004
}

if [ -n "$elastic" ]; then test_elastic_cluster; else test_classic_cluster; fi
kill_nodes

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
[ -z "$elastic" ] || choose_kind "$shards" 3
for pod in 0 1 2; do
  ip link delete "pod$pod"
  ip address add "10.77.0.1$pod/32" dev lo
  # shellcheck disable=SC2046 # These flags contain no spaces.
  run_node $pod --node $((pod + 1)) --founders 1,2,3 $(kind_flags $((pod + 1))) --listen "10.77.0.1$pod:7001" --http "$(http $pod)" \
    --data "$folder/found$pod" --discover "exec:$here/../discovery/kubernetes quadraft-nodes 7001"
done
nodes_ready 0 1 2
quadraft update -e "$(url 0)" 'INSERT DATA { <urn:s> <urn:p> 7 }' >/dev/null
[ "$(answer "$(url 2)" 'SELECT ?o { ?s ?p ?o }')" = 7 ] || fail "the nodes that found each other are not one cluster"

# The script for etcd does not hide a failure either.
! QUADRAFT_NODE=1 QUADRAFT_ADVERTISE=10.77.0.10:7001 "$here/../discovery/etcd" http://127.0.0.1:2379/nowhere 2>/dev/null || fail "the script for etcd succeeds after a 404"
echo "kubernetes: ok"
