#include "tools/cli/gen/kubernetes.h"

#include <string_view>

#include "absl/strings/str_replace.h"
#include "core/base/build_info.h"
#include "core/base/strings.h"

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
---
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
      terminationGracePeriodSeconds: 90 # More than stop-delay and stop-grace together.
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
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
          command: ["/bin/sh", "-c"]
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
          envFrom:
            - configMapRef: {name: quadraft-numbers}
          ports:
            - {name: peers, containerPort: 7001}
            - {name: http, containerPort: 8001}
          startupProbe: # A node reads its log before it listens.
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: {storage: 20Gi}
)yaml";

}  // namespace

std::string KubernetesManifests(const GenerateOptions& options) {
  std::string peers;
  for (uint64_t i = 0; i < options.nodes; ++i)
    StrAppend(&peers, i == 0 ? "" : ",", i + 1, "=quadraft-", i, ".quadraft-nodes:7001");
  const std::string image =
      options.image.empty() ? StrCat("quadraft:", ThisBuild().version) : options.image;
  return absl::StrReplaceAll(std::string(kKubernetes), {{"@NODES@", StrCat(options.nodes)},
                                                        {"@SHARDS@", StrCat(options.shards)},
                                                        {"@IMAGE@", image},
                                                        {"@PEERS@", peers}});
}

}  // namespace quadraft::cli
