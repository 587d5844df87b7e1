#!/bin/bash
# Kubernetes' real controllers act on the generated manifests and on the commands of docs/kubernetes.md.
# The test plays the scheduler and the kubelet: it runs the pods' commands and hooks, and reports whether they are ready.
#   kubernetes_controllers_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/kubernetes.sh"
tolerance=--feature-gates=HPAConfigurableTolerance=true
api_server_flags=("$tolerance")
start_kubernetes "$@"
# The garbage collector carries out `kubectl delete`, with and without --cascade=orphan.
kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false "$tolerance" \
  --controllers statefulset,disruption,horizontalpodautoscaling,garbagecollector \
  --horizontal-pod-autoscaler-sync-period 1s >"$folder/controllers.log" 2>&1 &
servers+=($!)

# The manual's commands call this function.
manifests() {
  quadraft gen kubernetes --nodes 3 --shards "$shards" ${elastic:+--replicas 3} --image "$image" "$@" | sed "s/storage: 20Gi/storage: $storage/"
}
export -f manifests
export shards elastic image=quadraft:old storage=20Gi
follow_manual() { # HEADING [N]
  local commands
  commands=$(manual "$@")
  bash -euo pipefail -c "$commands" >>"$folder/manual.log" 2>&1 || fail "the manual's commands below '$1'"
}
field() { kube get "$1" -o "jsonpath={$2}"; }
await_field() { kube wait "$1" --for "jsonpath={$2}${3:+=$3}" --timeout 60s >/dev/null; }

report_ready() { # ORDINAL True|False
  kube patch pod "quadraft-$1" --subresource status -p "{\"status\": {\"phase\": \"Running\", \"conditions\": [{\"type\": \"Ready\", \"status\": \"$2\"}]}}" >/dev/null
}
# Waits for the controller to create the pod, gives it a machine, and starts its container.
schedule_pod() { # ORDINAL
  kube wait pod "quadraft-$1" --for create --timeout 60s >/dev/null
  echo "{\"apiVersion\": \"v1\", \"kind\": \"Binding\", \"metadata\": {\"name\": \"quadraft-$1\"}, \"target\": {\"name\": \"machine$1\"}}" |
    kube create -f - >/dev/null
  start_pod "$1"
}
# Restarts the pod's container if it has ended.
is_ready() { # ORDINAL
  ! has_ended "${node_pids[$1]}" || start_pod "$1"
  curl -fs "$(url "$1")/readyz" >/dev/null
}
await_ready() { # ORDINAL...
  local pod
  for pod in "$@"; do
    eventually is_ready "$pod"
    report_ready "$pod" True
  done
}
await_deletion() { await_field "pod/quadraft-$1" .metadata.deletionTimestamp; }
# The kubelet sends SIGTERM after the hook, so a leader hands over before it ends.
remove_pod() { # ORDINAL
  stop_node "$1" TERM
  kube delete pod "quadraft-$1" --force --wait=false >/dev/null
}
terminate_pod() { # ORDINAL
  await_deletion "$1"
  run_hook "$1"
  remove_pod "$1"
}
break_pod() { # ORDINAL
  stop_node "$1" KILL
  report_ready "$1" False
}
# The update has subjects in every shard.
takes_writes() { # ORDINAL
  quadraft update -e "$(url "$1")" "INSERT DATA { $(seq 20 | sed "s/.*/<urn:s&> <urn:q> $SECONDS ./") }" >>"$folder/writes.log" 2>&1 ||
    fail "quadraft-$1 takes no writes"
}

manifests | kube apply -f - >/dev/null
read_pod_template
for pod in 0 1 2; do schedule_pod $pod; done
await_ready 0 1 2
insert_numbers

# ---- A StatefulSet that is made anew counts its generations from 1 again, and a new pod joins all the same.
fourth_pod_joins_and_leaves() { # NUMBER
  scale 4
  schedule_pod 3
  await_ready 3
  serves_as 3 "$1"
  scale 3
  terminate_pod 3
}
if [ -n "$elastic" ]; then
  fourth_pod_joins_and_leaves 2004
  storage=100Gi
  follow_manual "Recreating the StatefulSet"
  fourth_pod_joins_and_leaves 3004
  # A new volume does not know the retired numbers, so the cluster has to refuse each.
  rm -rf "$folder/volume3"
  follow_manual "Recreating the StatefulSet"
  fourth_pod_joins_and_leaves 4004
fi

# ---- A rolling update takes quadraft-2 while quadraft-0 is down. The hook keeps its node running.
break_pod 0
await_field pdb/quadraft .status.currentHealthy 2
image=quadraft:new
follow_manual "Applying the manifests again"
await_deletion 2
run_hook 2 POD_STOP_WAIT=1
grep -q 'has waited for 1 seconds, and stops all the same' "$folder/pod2.log" || fail "the hook did not wait until its bound"
: >"$folder/pod2.log"
start_hook 2
eventually grep -q 'node 3 waits before it stops' "$folder/pod2.log"
takes_writes 1
! has_ended "$hook" || fail "the hook ended while quadraft-0 was down"
start_pod 0
await_hook
await_ready 0
remove_pod 2
takes_writes 1
schedule_pod 2
await_ready 2
for pod in 1 0; do
  terminate_pod $pod
  takes_writes 2
  schedule_pod $pod
  await_ready $pod
done
kube rollout status statefulset quadraft --timeout 60s >/dev/null
serves_as 0 1

# ---- No hook waits while the whole cluster is being stopped, in any of three ways.
break_pod 0
: >"$folder/pod1.log" >"$folder/pod2.log"
start_hook 2
eventually grep -q 'node 3 waits before it stops' "$folder/pod2.log"
scale 0
await_hook
kube delete statefulset quadraft >/dev/null
run_hook 1
manifests | kube delete --ignore-not-found -f - >/dev/null
run_hook 1
! grep 'waits before it stops' "$folder/pod1.log" || fail "the hook waited for a cluster that is deleted"
kill_nodes
kube delete pods --all --force >/dev/null

# ---- The manual's commands keep the size of a cluster that has been scaled. Its pods do not run here.
has_size() { [ "$(field statefulset/quadraft .spec.replicas)" = "$1" ] || fail "the StatefulSet no longer has $1 pods"; }
pods() { field pods '.items[*].metadata.uid'; }
manifests | kube apply -f - >/dev/null
scale 6
await_field statefulset/quadraft .status.replicas 6
before=$(pods)
storage=200Gi
follow_manual "Recreating the StatefulSet"
has_size 6
await_field statefulset/quadraft .status.replicas 6
[ "$(pods)" = "$before" ] || fail "the new StatefulSet has replaced pods"
image=quadraft:newer
follow_manual "Applying the manifests again"
has_size 6
[ "$(field statefulset/quadraft '.spec.template.spec.containers[0].image')" = $image ] || fail "the new image was not applied"

# ---- The autoscaler
want_nodes() { echo "$1" >"$folder/metric.new" && mv "$folder/metric.new" "$folder/metric"; }
if [ -n "$elastic" ]; then
  kube delete statefulset quadraft --cascade=foreground >/dev/null
  manifests | kube apply -f - >/dev/null
  want_nodes 6
  python3 "$here/lib/external_metric.py" 6444 "$folder"/certs/api.{crt,key} "$folder/metric" 2>"$folder/metric.log" &
  servers+=($!)
  kube apply -f - >/dev/null <<YAML
---
{apiVersion: v1, kind: Service, metadata: {name: metric}, spec: {type: ExternalName, externalName: localhost}}
---
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1beta1.external.metrics.k8s.io},
 spec: {group: external.metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100,
        insecureSkipTLSVerify: true, service: {namespace: rdf, name: metric, port: 6444}}}
YAML
  manual Autoscaling | kube apply -f - >/dev/null
  await_field statefulset/quadraft .status.replicas 6
  # Any change of the size would raise the generation, even if the autoscaler undid it.
  generation=$(field statefulset/quadraft .metadata.generation)
  follow_manual "Applying the manifests again"
  [ "$(field statefulset/quadraft .metadata.generation)" = "$generation" ] || fail "applying the manifests changed the size"

  # The autoscaler adds the eleventh and the twelfth pod only with the manual's tolerance.
  want_nodes 10
  await_field statefulset/quadraft .status.replicas 10
  want_nodes 11
  await_field hpa/quadraft '.status.currentMetrics[0].external.current.averageValue' 1100m
  has_size 10
  follow_manual Autoscaling 2
  await_field statefulset/quadraft .status.replicas 11

  # A real node's load asks for the twelfth. With this target, one busy node is enough for that.
  busy=http://127.0.0.1:8901
  run_node 9 --node 1 --listen 127.0.0.1:7901 --http 127.0.0.1:8901 --data "$folder/busy" --replicas 1 --target-load 1
  ready $busy
  seq 300 | sed 's/.*/<urn:s&> <urn:p> "&" ./' | quadraft load --quiet --syntax nt -e $busy -
  load_wants_twelve() {
    quadraft query -e $busy 'SELECT (COUNT(*) AS ?n) { ?a ?p ?b . ?c ?q ?d . ?e ?r ?f FILTER(CONCAT(?b, ?d) != ?f) }' --timeout 3 >/dev/null 2>&1 || true
    wanted=$(curl -fsS $busy/metrics | awk '$1 == "quadraft_cluster_nodes_wanted" { print $2 }')
    [ "${wanted:-0}" -ge 12 ]
  }
  eventually load_wants_twelve
  want_nodes "$wanted"
  await_field statefulset/quadraft .status.replicas 12
fi
echo "kubernetes controllers: ok"
