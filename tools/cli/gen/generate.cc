// quadraft gen: configurations for what stands around a cluster.
#include <algorithm>
#include <iostream>
#include <utility>

#include "core/alerts/standard_rules.h"
#include "core/base/build_info.h"
#include "core/env/network.h"
#include "tools/cli/cluster_client.h"
#include "tools/cli/commands.h"
#include "tools/cli/gen/dashboard.h"
#include "tools/cli/world.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kSystemd = R"([Unit]
Description=QuadRaft, a distributed RDF store
Documentation=man:quadraft(1)
Wants=network-online.target
After=network-online.target

[Service]
Type=notify
User=quadraft
Group=quadraft
EnvironmentFile=-/etc/default/quadraft
ExecStart=/usr/bin/quadraft start --config /etc/quadraft/quadraft.toml
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
RestartSec=2
# A node reads its log before it is ready, however long that is.
TimeoutStartSec=infinity
# More than the settings stop-delay and stop-grace together.
TimeoutStopSec=90
LimitNOFILE=65536

StateDirectory=quadraft
StateDirectoryMode=0750
LogsDirectory=quadraft
LogsDirectoryMode=0750
UMask=0027
CapabilityBoundingSet=
AmbientCapabilities=
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
PrivateDevices=yes
PrivateTmp=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
RemoveIPC=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged @resources

[Install]
WantedBy=multi-user.target
)";

constexpr std::string_view kKubernetes =
    R"yaml(# QuadRaft on Kubernetes: @NODES@ nodes, each with a disk of its own. kubectl apply -f FILE
# Names of pods stay when they move, and the nodes look each other up by name: nothing has to be said when one comes back elsewhere.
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
          # Pod quadraft-0 is node 1.
          args:
            - >-
              exec quadraft start --node "$((${HOSTNAME##*-} + 1))"
              --advertise "$HOSTNAME.quadraft-nodes:7001" --listen 0.0.0.0:7001 --http 0.0.0.0:8001 --data /data
              --peers "@PEERS@" --stop-delay 5 --stop-grace 60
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

struct Endpoint {
  std::string address;
  bool tls = false;
};

StatusOr<std::vector<Endpoint>> EndpointsOf(const std::string& text) {
  QR_ASSIGN_OR_RETURN(const auto addresses, ParseEndpoints(text));
  std::vector<Endpoint> endpoints;
  for (const std::string& address : addresses) {
    const bool tls = address.starts_with(kTlsScheme);
    endpoints.push_back({tls ? address.substr(kTlsScheme.size()) : address, tls});
  }
  return endpoints;
}

std::string Haproxy(const std::vector<Endpoint>& endpoints) {
  std::string out =
      "# Sends clients to the nodes that are ready. Put it behind your defaults; `haproxy -c -f "
      "FILE` checks it.\n"
      "frontend quadraft\n  mode http\n  bind :8000\n  timeout client 75s\n  default_backend "
      "quadraft_nodes\n\n"
      "backend quadraft_nodes\n  mode http\n  balance leastconn\n  timeout connect 2s\n"
      "  timeout server 75s  # More than the setting query-timeout.\n"
      "  option httpchk GET /readyz\n  http-check expect status 200\n"
      "  default-server inter 1s fall 2 rise 1 on-marked-down shutdown-sessions\n"
      "  # What a node has not begun is safe to send to another one.\n"
      "  option redispatch\n  retries 3\n  retry-on conn-failure 503\n";
  for (size_t i = 0; i < endpoints.size(); ++i) {
    StrAppend(&out, "  server node", i + 1, " ", endpoints[i].address, " check",
              endpoints[i].tls ? " ssl verify required ca-file /etc/quadraft/ca.crt" : "", "\n");
  }
  return out;
}

std::string Nginx(const std::vector<Endpoint>& endpoints) {
  std::string servers;
  for (const Endpoint& endpoint : endpoints)
    StrAppend(&servers, "  server ", endpoint.address, " max_fails=1 fail_timeout=2s;\n");
  return StrCat(
      "# For the http block; `nginx -t` checks it.\nupstream quadraft {\n  least_conn;\n", servers,
      "  keepalive 64;\n}\nserver {\n  listen 8000;\n  location / {\n    proxy_pass ",
      endpoints.front().tls ? "https" : "http",
      "://quadraft;\n"
      "    proxy_http_version 1.1;\n"
      "    proxy_set_header Connection \"\";\n"
      "    proxy_set_header Host $http_host;  # Names of graphs below /store/ are made of it.\n"
      "    proxy_next_upstream error timeout http_503;\n"
      "    proxy_buffering off;\n"
      "    proxy_read_timeout 75s;  # More than the setting query-timeout.\n"
      "    client_max_body_size 64m;\n"
      "  }\n}\n");
}

std::string Prometheus(const std::vector<Endpoint>& endpoints) {
  std::string targets;
  for (const Endpoint& endpoint : endpoints)
    StrAppend(&targets, targets.empty() ? "" : ", ", "\"", endpoint.address, "\"");
  return StrCat(
      "# For prometheus.yml; `promtool check config FILE` checks it.\nscrape_configs:\n  - "
      "job_name: quadraft\n    scrape_interval: 15s\n",
      endpoints.front().tls
          ? "    scheme: https\n    tls_config:\n      ca_file: /etc/quadraft/ca.crt\n"
          : "",
      "    static_configs:\n      - targets: [", targets, "]\n");
}

std::string Replaced(std::string text, std::string_view what, std::string_view with) {
  for (size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
  return text;
}

std::string Kubernetes(const GenerateOptions& options) {
  std::string peers;
  for (uint64_t i = 0; i < options.nodes; ++i)
    StrAppend(&peers, i == 0 ? "" : ",", i + 1, "=quadraft-", i, ".quadraft-nodes:7001");
  const std::string image =
      options.image.empty() ? StrCat("quadraft:", ThisBuild().version) : options.image;
  return Replaced(Replaced(Replaced(std::string(kKubernetes), "@NODES@", StrCat(options.nodes)),
                           "@IMAGE@", image),
                  "@PEERS@", peers);
}

}  // namespace

int RunGenerate(const GenerateOptions& options,
                const std::function<std::string(std::string_view kind)>& about_commands) {
  const std::string& kind = options.kind;
  if (kind == "systemd") return std::cout << kSystemd, 0;
  if (kind == "kubernetes") return std::cout << Kubernetes(options), 0;
  if (kind == "grafana") return std::cout << GrafanaDashboard(), 0;
  if (kind == "alerts") return std::cout << alerts::StandardRules(options.docs), 0;
  if (kind != "haproxy" && kind != "nginx" && kind != "prometheus")
    return std::cout << about_commands(kind), 0;
  const auto endpoints = EndpointsOf(options.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  std::cout << (kind == "haproxy" ? Haproxy(*endpoints)
                : kind == "nginx" ? Nginx(*endpoints)
                                  : Prometheus(*endpoints));
  return 0;
}

}  // namespace quadraft::cli
