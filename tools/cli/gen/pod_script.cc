#include "tools/cli/gen/pod_script.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kElasticPodScript =
    R"sh(# `start` is the pod's command, and `stop` runs before the pod gets SIGTERM. These files of the
# volume say where its node stands:
#   node-number   the number of the node
#   node-joined   the cluster has admitted it
#   node-leaving  its decommission has begun
#   node-left     it is no member any more, so the volume is free for a new node
set -eu
pod=${HOSTNAME##*-} data=$QUADRAFT_DATA
founders=@NODES@ zones=@ZONES@
account=${KUBERNETES_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
statefulset=/apis/apps/v1/namespaces/$(cat "$account/namespace")/statefulsets/quadraft

say() { echo "$HOSTNAME: $*" >&2; }
mark() { echo "${2:-}" >"$data/node-new" && sync "$data/node-new" && mv "$data/node-new" "$data/$1"; }
is_founder() { [ "$pod" -lt "$founders" ] && [ "$number" -eq "$((pod + 1))" ]; }
# The founders are never scaled away. They speak TLS to clients if this pod does.
endpoints=@ENDPOINTS@
[ -z "${QUADRAFT_NODE_TLS_CERT:-}" ] || endpoints=$(echo "$endpoints" | sed 's|http://|https://|g')
cluster() { quadraft "$@" --endpoint "$endpoints" --timeout 10; }

# Prints an object of the API server without white space. The token stays out of the arguments.
api() {
  host=$KUBERNETES_SERVICE_HOST
  case $host in *:*) host=[$host] ;; esac
  object=$(printf 'Authorization: Bearer %s\n' "$(cat "$account/token")" |
    curl -fsS -m 5 --retry 3 --cacert "$account/ca.crt" -H @- "https://$host:$KUBERNETES_SERVICE_PORT$1") || return
  printf %s "$object" | tr -d ' \n'
}

# Prints yes or no, or nothing if the cluster does not answer.
is_member() {
  nodes=$(cluster node list) || return 0
  if echo "$nodes" | grep -q "^$number "; then echo yes; else echo no; fi
}

# Prints yes or no, or nothing if the API server does not answer. With fewer pods than founders the
# cluster is being stopped, and all nodes keep their data.
is_scaled_away() {
  scale=$(api "$statefulset/scale") || return 0
  wanted=$(echo "$scale" | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p')
  if [ "${wanted:-0}" -ge "$founders" ] && [ "$pod" -ge "$wanted" ]; then echo yes; else echo no; fi
}

# Each scaling raises the StatefulSet's generation, so a pod that returns gets an unused number.
choose_number() {
  number=$(printenv "POD_$pod" || true)
  [ "$number" != "$(cat "$data/node-left" 2>/dev/null || true)" ] || number=
  if [ -z "$number" ] && [ "$pod" -lt "$founders" ] && [ ! -e "$data/node-left" ]; then
    number=$((pod + 1))
  elif [ -z "$number" ]; then
    generation=$(api "$statefulset" | sed -n 's/.*"generation":\([0-9]*\).*/\1/p')
    [ -n "$generation" ] || { say "the API server does not show the StatefulSet; check the Role quadraft"; exit 1; }
    number=$((generation * 1000 + pod + 1))
  fi
  case $number in 0* | *[!0-9]*)
    say "POD_$pod in the ConfigMap quadraft-numbers is '$number', which is no number of a node"
    exit 2 ;;
  esac
}

empty_volume() {
  old=$(cat "$data/node-left")
  say "node $old was decommissioned; its volume is emptied for a new node"
  if [ -d "$data/audit" ]; then mv "$data/audit" "$data/audit-of-node-$old"; fi
  find "$data" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name node-left ! -name 'audit-of-node-*' -exec rm -rf {} +
  sync "$data"
}

find_zone() {
  zone=${POD_ZONE:-}
  [ -n "$zone" ] || zone=$(api "/api/v1/nodes/$POD_MACHINE" | sed -n 's|.*"topology.kubernetes.io/zone":"\([^"]*\)".*|\1|p')
  [ -n "$zone" ] || { say "the zone of $POD_MACHINE is not known; see Zones in docs/kubernetes.md"; exit 1; }
}

# Runs beside the node until the cluster has it as a member that stays.
settle() {
  while kill -0 $$ 2>/dev/null; do
    member=$(is_member)
    if [ "$member" = yes ]; then
      if [ ! -e "$data/node-leaving" ] || cluster node recommission "$number"; then
        rm -f "$data/node-leaving"
        mark node-joined
        return
      fi
    elif [ "$member" = no ] && [ -e "$data/node-leaving" ]; then
      say "node $number was decommissioned while its pod was away; the pod restarts as a new node"
      mark node-left "$number"
      kill $$
    elif [ "$member" = no ] && { [ -e "$data/node-joined" ] || is_founder; }; then
      say "node $number was removed from the cluster; see Replacing a disk in docs/kubernetes.md"
      return
    elif [ "$member" = no ] && cluster member add "$number" "$HOSTNAME.quadraft-nodes:7001" >/dev/null; then
      continue
    fi
    sleep 1
  done
}

start() {
  [ ! -e "$data/node-left" ] || empty_volume
  if [ ! -s "$data/node-number" ]; then
    choose_number
    mark node-number "$number"
    rm -f "$data/node-left"
    sync "$data"
  fi
  read -r number <"$data/node-number"
  if is_founder; then
    set -- --peers "@PEERS@" --shards @SHARDS@ --replicas @REPLICAS@
  else
    set -- --join
  fi
  if [ "$zones" = yes ]; then
    find_zone
    set -- "$@" --zone "$zone"
  fi
  settle &
  exec quadraft start --node "$number" "$@" --advertise "$HOSTNAME.quadraft-nodes:7001" \
    --listen 0.0.0.0:7001 --http 0.0.0.0:8001 --stop-delay 5 --stop-grace 60
}

# The pod's grace period bounds this wait. The cluster goes on with the decommission after it.
stop() {
  [ "$(is_scaled_away)" = yes ] || return 0
  read -r number <"$data/node-number"
  mark node-leaving
  until [ "$(is_scaled_away)" = no ]; do
    case $(is_member) in
      yes)
        blocked=$(cluster node decommission "$number" --no-wait 2>&1 | grep -i 'blocked\|^quadraft:' || true)
        [ -z "$blocked" ] || [ "$blocked" = "${said:-}" ] || say "$blocked"
        said=$blocked ;;
      no)
        mark node-left "$number"
        say "node $number has left the cluster; the claim data-$HOSTNAME may be deleted"
        return ;;
    esac
    sleep 1
  done
}

"$1"
)sh";

}  // namespace

std::string_view ElasticPodScript() { return kElasticPodScript; }

}  // namespace quadraft::cli
