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
# docs/kubernetes.md says how to add a node and how to replace a disk.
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
@OBJECTS@---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: quadraft
spec:
  serviceName: quadraft-nodes
  replicas: @NODES@
  podManagementPolicy: Parallel # The founders wait for each other.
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
@COMMAND@          envFrom:
            - configMapRef: {name: quadraft-numbers}
          ports:
            - {name: peers, containerPort: 7001}
            - {name: http, containerPort: 8001}
          startupProbe: # A node reads its log before it listens.
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            failureThreshold: 360
@PROBE@          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
@PROBE@          readinessProbe:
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
@VOLUMES@  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: 20Gi}
)yaml";

constexpr std::string_view kClassicPod =
    "      terminationGracePeriodSeconds: 90 # More than stop-delay and stop-grace together.\n";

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
          env:
            - {name: QUADRAFT_DATA, value: /data}
)yaml";

constexpr std::string_view kElasticObjects = R"yaml(---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quadraft
---
# A pod that stops reads the StatefulSet, to tell a scale-down from a restart.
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
)yaml";

constexpr std::string_view kElasticPod = R"yaml(      serviceAccountName: quadraft
      terminationGracePeriodSeconds: 21600 # A pod that is scaled away hands over its replicas first.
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
          lifecycle:
            preStop:
              exec:
                command: ["/bin/sh", "-c", "/bin/sh /scripts/pod stop >/proc/1/fd/2 2>&1"]
          env:
            - {name: QUADRAFT_DATA, value: /data}
)yaml";

constexpr std::string_view kZoneVariables = R"yaml(            - name: POD_ZONE
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}
            - name: POD_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
)yaml";

// A container that fails a probe is not waited for as long as one that is scaled away.
constexpr std::string_view kElasticProbe = "            terminationGracePeriodSeconds: 90\n";

constexpr std::string_view kElasticVolumes =
    R"yaml(            - {name: scripts, mountPath: /scripts}
      volumes:
        - name: scripts
          configMap: {name: quadraft-scripts}
)yaml";

std::string ClassicTemplate() {
  return absl::StrReplaceAll(std::string(kKubernetes), {{"@OBJECTS@", ""},
                                                        {"@POD@", std::string(kClassicPod)},
                                                        {"@COMMAND@", std::string(kClassicCommand)},
                                                        {"@PROBE@", ""},
                                                        {"@VOLUMES@", ""}});
}

std::string ElasticTemplate(bool zones) {
  std::string script(ElasticPodScript());
  script.pop_back();
  script = absl::StrReplaceAll(script, {{"\n\n", "\n\n    "}, {"\n", "\n    "}});
  return absl::StrReplaceAll(
      std::string(kKubernetes),
      {{"@OBJECTS@", absl::StrReplaceAll(std::string(kElasticObjects), {{"@SCRIPT@", script}})},
       {"@POD@", StrCat(kElasticPod, zones ? kSpreadOverZones : "")},
       {"@COMMAND@", StrCat(kElasticCommand, zones ? kZoneVariables : "")},
       {"@PROBE@", std::string(kElasticProbe)},
       {"@VOLUMES@", std::string(kElasticVolumes)}});
}

}  // namespace

Status CheckKubernetesOptions(const GenerateOptions& options) {
  if (options.zones && options.replicas == 0)
    return InvalidArgument("--zones needs --replicas: without it every node holds all the data");
  if (options.replicas > options.nodes) {
    return InvalidArgument("--replicas ", options.replicas, " needs as many nodes, and --nodes is ",
                           options.nodes);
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
  return absl::StrReplaceAll(
      options.replicas == 0 ? ClassicTemplate() : ElasticTemplate(options.zones),
      {{"@NODES@", StrCat(options.nodes)},
       {"@SHARDS@", StrCat(options.shards)},
       {"@REPLICAS@", StrCat(options.replicas)},
       {"@ZONES@", options.zones ? "yes" : "no"},
       {"@IMAGE@", image},
       {"@PEERS@", peers},
       {"@ENDPOINTS@", endpoints}});
}

}  // namespace quadraft::cli
