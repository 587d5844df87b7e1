#include "tools/cli/gen/kubernetes.h"

#include <string_view>

#include "absl/strings/str_replace.h"
#include "core/base/build_info.h"
#include "core/base/strings.h"
#include "tools/cli/gen/pod_script.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kKubernetes =
    R"yaml(# QuadRaft on Kubernetes: @NODES@ nodes, each with a disk of its own. kubectl apply -f FILE
# The nodes find each other by the names of their pods, which stay the same when a pod moves.
# docs/kubernetes.md says how to add a node and how to replace a disk. Read it before you apply
# these manifests to a cluster that has been scaled: they may change its size.
apiVersion: v1
kind: Service
metadata:
  name: quadraft-nodes
  labels: {app: quadraft}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # They have to find each other before they are ready.
  selector: {app: quadraft}
  ports:
    - {name: peers, port: 7001}
    - {name: http, port: 8001}
---
apiVersion: v1
kind: Service
metadata:
  name: quadraft
  labels: {app: quadraft}
spec:
  selector: {app: quadraft}
  ports:
    - {name: http, port: 8001}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quadraft
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: quadraft}
---
# The numbers of nodes that replace others: `POD_1: "101"` makes a new volume of quadraft-1 node 101.
apiVersion: v1
kind: ConfigMap
metadata:
  name: quadraft-numbers
  labels: {app: quadraft}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quadraft
---
# A pod that stops reads the StatefulSet, to tell a restart from a scale-down or a full stop.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quadraft
rules:
  - apiGroups: [apps]
    resources: [statefulsets, statefulsets/scale]
    resourceNames: [quadraft]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quadraft
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quadraft}
subjects:
  - {kind: ServiceAccount, name: quadraft}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quadraft-scripts
  labels: {app: quadraft}
data:
  pod: |
    @SCRIPT@
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quadraft
spec:
  serviceName: quadraft-nodes
@SIZE@  podManagementPolicy: Parallel # The founders wait for each other.
  selector:
    matchLabels: {app: quadraft}
  template:
    metadata:
      labels: {app: quadraft}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8001"
    spec:
      enableServiceLinks: false # Their variables, such as QUADRAFT_PORT, would look like settings.
      serviceAccountName: quadraft
@POD@      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: quadraft}
      containers:
        - name: quadraft
          image: @IMAGE@
@COMMAND@          lifecycle:
            preStop:
              exec:
                command: ["/bin/sh", "-c", "/bin/sh /scripts/pod stop >/proc/1/fd/2 2>&1"]
          env:
            - {name: QUADRAFT_DATA, value: /data}
            # A pod waits this many seconds at most until the others have a majority without it.
            - {name: POD_STOP_WAIT, value: "@STOP_WAIT@"}
@VARIABLES@          envFrom:
            - configMapRef: {name: quadraft-numbers}
          ports:
            - {name: peers, containerPort: 7001}
            - {name: http, containerPort: 8001}
          startupProbe: # A node reads its log before it listens.
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            failureThreshold: 360
            terminationGracePeriodSeconds: 90
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 90 # A node that hangs gets less time than its pod.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: ["ALL"]}
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: scripts, mountPath: /scripts}
      volumes:
        - name: scripts
          configMap: {name: quadraft-scripts}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: 20Gi}
)yaml";

// A group with fewer voters than this never has a majority without one of them.
constexpr uint64_t kSpareVotersMin = 3;
// The grace periods below allow for this wait of the preStop hook.
constexpr int kStopWaitSeconds = 600;

constexpr std::string_view kClassicPod =
    "      terminationGracePeriodSeconds: 750 # More than POD_STOP_WAIT, stop-delay and "
    "stop-grace.\n";

constexpr std::string_view kClassicCommand =
    R"yaml(          command: ["/bin/sh", "-c"]
          # A volume keeps the number of its node. A new volume takes the number that the ConfigMap
          # has for its pod; without one, pod quadraft-0 is node 1, and so on. The first @NODES@ pods
          # found the cluster under those numbers. Every other node waits for `quadraft member add`.
          args:
            - |
              set -eu
              pod=${HOSTNAME##*-}
              kept=$QUADRAFT_DATA/node-number
              if [ ! -s "$kept" ]; then
                number=$(printenv "POD_$pod" || echo "$((pod + 1))")
                case $number in '' | 0* | *[!0-9]*)
                  echo "POD_$pod in the ConfigMap quadraft-numbers is '$number', which is no number of a node" >&2
                  exit 2 ;;
                esac
                echo "$number" >"$kept.new"
                sync "$kept.new"
                mv "$kept.new" "$kept"
              fi
              read -r number <"$kept"
              if [ "$pod" -lt @NODES@ ] && [ "$number" -eq "$((pod + 1))" ]; then
                set -- --peers "@PEERS@" --shards @SHARDS@
              else
                set -- --join
              fi
              exec quadraft start --node "$number" "$@" --advertise "$HOSTNAME.quadraft-nodes:7001" \
                --listen 0.0.0.0:7001 --http 0.0.0.0:8001 --stop-delay 5 --stop-grace 60
)yaml";

constexpr std::string_view kElasticPod =
    R"yaml(      terminationGracePeriodSeconds: 21600 # A pod that is scaled away hands over its replicas first.
)yaml";

constexpr std::string_view kSpreadOverZones = R"yaml(      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: quadraft}
)yaml";

constexpr std::string_view kElasticCommand =
    R"yaml(          command: ["/bin/sh", "/scripts/pod", "start"]
)yaml";

constexpr std::string_view kZoneVariables = R"yaml(            - name: POD_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            - name: POD_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
)yaml";

std::string ManifestTemplate(const GenerateOptions& options) {
  const bool elastic = options.replicas != 0;
  std::string script(elastic ? ElasticPodScript() : ClassicPodScript());
  script.pop_back();
  script = absl::StrReplaceAll(script, {{"\n\n", "\n\n    "}, {"\n", "\n    "}});
  return absl::StrReplaceAll(
      std::string(kKubernetes),
      {{"@SCRIPT@", script},
       {"@POD@",
        StrCat(elastic ? kElasticPod : kClassicPod, options.zones ? kSpreadOverZones : "")},
       {"@COMMAND@", std::string(elastic ? kElasticCommand : kClassicCommand)},
       {"@VARIABLES@", std::string(options.zones ? kZoneVariables : "")}});
}

}  // namespace

Status CheckKubernetesOptions(const GenerateOptions& options) {
  if (options.zones && options.replicas == 0)
    return InvalidArgument("--zones needs --replicas: without it every node holds all the data");
  if (options.replicas > options.nodes) {
    return InvalidArgument("--replicas ", options.replicas, " needs as many nodes, and --nodes is ",
                           options.nodes);
  }
  if (options.keep_size && options.pods != 0)
    return InvalidArgument("--keep-size and --pods contradict each other: give one of them");
  if (options.replicas != 0 && options.pods != 0 && options.pods < options.nodes) {
    return InvalidArgument("--pods ", options.pods, " would stop founders: an elastic cluster has ",
                           "at least as many pods as --nodes, which is ", options.nodes);
  }
  return OkStatus();
}

std::string KubernetesManifests(const GenerateOptions& options) {
  std::string peers, endpoints;
  for (uint64_t i = 0; i < options.nodes; ++i) {
    StrAppend(&peers, i == 0 ? "" : ",", i + 1, "=quadraft-", i, ".quadraft-nodes:7001");
    StrAppend(&endpoints, i == 0 ? "" : ",", "http://quadraft-", i, ".quadraft-nodes:8001");
  }
  const std::string image =
      options.image.empty() ? StrCat("quadraft:", ThisBuild().version) : options.image;
  const uint64_t pods = options.pods != 0 ? options.pods : options.nodes;
  const bool can_spare_a_node = options.replicas == 0 || options.replicas >= kSpareVotersMin;
  return absl::StrReplaceAll(
      ManifestTemplate(options),
      {{"@NODES@", StrCat(options.nodes)},
       {"@SIZE@", options.keep_size ? "" : StrCat("  replicas: ", pods, "\n")},
       {"@STOP_WAIT@", StrCat(can_spare_a_node ? kStopWaitSeconds : 0)},
       {"@SHARDS@", StrCat(options.shards)},
       {"@REPLICAS@", StrCat(options.replicas)},
       {"@ZONES@", options.zones ? "yes" : "no"},
       {"@IMAGE@", image},
       {"@PEERS@", peers},
       {"@ENDPOINTS@", endpoints}});
}

}  // namespace quadraft::cli
