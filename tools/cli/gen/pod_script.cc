#include "tools/cli/gen/pod_script.h"

#include <string>

#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

// The pods of every kind of cluster have this part.
constexpr std::string_view kCommonPart = R"sh(set -eu
pod=${HOSTNAME##*-} data=$QUADRAFT_DATA founders=@NODES@
account=${KUBERNETES_ACCOUNT:-/var/run/secrets/kubernetes.io/serviceaccount}
statefulset=/apis/apps/v1/namespaces/$(cat "$account/namespace")/statefulsets/quadraft

say() { echo "$HOSTNAME: $*" >&2; }
# The pods ask the founders, which speak TLS to clients if this pod does.
endpoints=@ENDPOINTS@
[ -z "${QUADRAFT_NODE_TLS_CERT:-}" ] || endpoints=$(echo "$endpoints" | sed 's|http://|https://|g')
cluster() { quadraft "$@" --endpoint "$endpoints" --timeout 10; }

# Prints an object of the API server without white space. The token stays out of the arguments.
api() { # PATH [OPTION OF CURL...]
  host=$KUBERNETES_SERVICE_HOST path=$1
  shift
  case $host in *:*) host=[$host] ;; esac
  object=$(printf 'Authorization: Bearer %s\n' "$(cat "$account/token")" |
    curl -fsS -m 5 --retry 3 --cacert "$account/ca.crt" -H @- "$@" "https://$host:$KUBERNETES_SERVICE_PORT$path") || return
  printf %s "$object" | tr -d ' \n'
}

# Prints how many pods the StatefulSet wants, or nothing if the API server does not answer. A
# StatefulSet that is deleted wants none. Deleting the manifests may take this pod's right first.
pods_wanted() {
  answer=$(api "$statefulset" --no-fail --write-out '=%{http_code}') || return 0
  case $answer in
    *=40[13]) say "the API server refuses this pod; check the Role quadraft unless the cluster is being deleted" && echo 0 ;;
    *=404 | *'"deletionTimestamp":"'*=200) echo 0 ;;
    *=200) echo "$answer" | sed -n 's/.*"spec":{"replicas":\([0-9]*\).*/\1/p' ;;
  esac
}

# Succeeds if waiting cannot save a majority: the whole cluster is being stopped, which a size below
# the number of founders means for the pods that it removes, or it has fewer than three pods.
is_beyond_saving() {
  wanted=$(pods_wanted)
  [ -n "$wanted" ] || return 1
  if [ "$pod" -ge "$wanted" ]; then [ "$wanted" -lt "$founders" ]; else [ "$wanted" -lt 3 ]; fi
}

# Waits until every shard has a majority without this node. Neither a rolling update nor `kubectl
# delete pod` looks at the PodDisruptionBudget, so they may stop this pod while another one is down.
await_majority() {
  # A pod of older manifests gets this script without the variable, and its program cannot be asked.
  [ -s "$data/node-number" ] && [ "${POD_STOP_WAIT:-0}" -gt 0 ] || return 0
  read -r number <"$data/node-number"
  deadline=$(($(date +%s) + POD_STOP_WAIT)) said=
  until is_beyond_saving; do
    reason=$(cluster node can-stop "$number" 2>&1) && code=0 || code=$?
    [ "$code" != 0 ] || return 0
    [ "$code" = 1 ] || { say "node $number stops without a check: $reason"; return; }
    [ "$reason" = "$said" ] || say "node $number waits before it stops: $reason"
    said=$reason
    if [ "$(date +%s)" -ge "$deadline" ]; then
      say "node $number has waited for $POD_STOP_WAIT seconds, and stops all the same"
      return
    fi
    sleep 1
  done
}
)sh";

constexpr std::string_view kClassicPart = R"sh(
# `stop` runs before the pod gets SIGTERM.
stop() { await_majority; }

"$1"
)sh";

constexpr std::string_view kElasticPart = R"sh(
# `start` is the pod's command, and `stop` runs before the pod gets SIGTERM. These files of the
# volume say where its node stands:
#   node-number   the number of the node
#   node-joined   the cluster has admitted it
#   node-leaving  its decommission has begun
#   node-left     its number is retired, so the volume is free for a new node
#   node-retired  the retired numbers that this volume has had, one a line
zones=@ZONES@
mark() { echo "${2:-}" >"$data/node-new" && sync "$data/node-new" && mv "$data/node-new" "$data/$1"; }
is_founder() { [ "$pod" -lt "$founders" ] && [ "$number" -eq "$((pod + 1))" ]; }
is_retired() { grep -qsx -- "$1" "$data/node-retired"; }

# Prints yes or no, or nothing if the cluster does not answer.
is_member() {
  nodes=$(cluster node list) || return 0
  if echo "$nodes" | grep -q "^$number "; then echo yes; else echo no; fi
}

# Prints yes or no, or nothing if the API server does not answer. With fewer pods than founders the
# cluster is being stopped, and all nodes keep their data.
is_scaled_away() {
  wanted=$(pods_wanted)
  [ -n "$wanted" ] || return 0
  if [ "$wanted" -ge "$founders" ] && [ "$pod" -ge "$wanted" ]; then echo yes; else echo no; fi
}

# Each scaling raises the StatefulSet's generation, so a pod that returns gets an unused number. A
# StatefulSet that was made anew counts from 1 again, and its pods step over the retired numbers.
choose_number() {
  number=$(printenv "POD_$pod" || true)
  ! is_retired "$number" || number=
  if [ -z "$number" ] && [ "$pod" -lt "$founders" ] && [ ! -e "$data/node-retired" ]; then
    number=$((pod + 1))
  elif [ -z "$number" ]; then
    generation=$(api "$statefulset" | sed -n 's/.*"generation":\([0-9]*\).*/\1/p')
    [ -n "$generation" ] || { say "the API server does not show the StatefulSet; check the Role quadraft"; exit 1; }
    number=$((generation * 1000 + pod + 1))
    while is_retired "$number"; do number=$((number + 1000)); done
  fi
  case $number in 0* | *[!0-9]*)
    say "POD_$pod in the ConfigMap quadraft-numbers is '$number', which is no number of a node"
    exit 2 ;;
  esac
}

empty_volume() {
  old=$(cat "$data/node-left")
  say "node $old was decommissioned; its volume is emptied for a new node"
  is_retired "$old" || mark node-retired "$(cat "$data/node-retired" 2>/dev/null || true; echo "$old")"
  if [ -d "$data/audit" ]; then mv "$data/audit" "$data/audit-of-node-$old"; fi
  find "$data" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name node-left ! -name node-retired \
    ! -name 'audit-of-node-*' -exec rm -rf {} +
  sync "$data"
}

find_zone() {
  zone=${POD_ZONE:-}
  [ -n "$zone" ] || zone=$(api "/api/v1/nodes/$POD_MACHINE" | sed -n 's|.*"topology.kubernetes.io/zone":"\([^"]*\)".*|\1|p')
  [ -n "$zone" ] || { say "the zone of $POD_MACHINE is not known; see Zones in docs/kubernetes.md"; exit 1; }
}

# Kubernetes starts the container again, and `start` then chooses another number.
restart_as_new_node() {
  say "$1; the pod restarts as a new node"
  mark node-left "$number"
  kill $$
  exit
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
      restart_as_new_node "node $number was decommissioned while its pod was away"
    elif [ "$member" = no ] && { [ -e "$data/node-joined" ] || is_founder; }; then
      say "node $number was removed from the cluster; see Replacing a disk in docs/kubernetes.md"
      return
    elif [ "$member" = no ]; then
      if refusal=$(cluster member add "$number" "$HOSTNAME.quadraft-nodes:7001" 2>&1); then continue; fi
      case $refusal in *'its number cannot be used again'*) restart_as_new_node "an earlier node had the number $number" ;; esac
      say "$refusal"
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
decommission() {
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

stop() {
  [ "$(is_scaled_away)" != yes ] || decommission
  [ -e "$data/node-left" ] || await_majority
}

"$1"
)sh";

}  // namespace

std::string_view ElasticPodScript() {
  static const auto* const script = new std::string(StrCat(kCommonPart, kElasticPart));
  return *script;
}

std::string_view ClassicPodScript() {
  static const auto* const script = new std::string(StrCat(kCommonPart, kClassicPart));
  return *script;
}

}  // namespace quadraft::cli
