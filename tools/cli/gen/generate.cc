// quadraft gen: configurations for what stands around a cluster.
#include <algorithm>
#include <iostream>
#include <utility>

#include "absl/strings/str_replace.h"
#include "core/alerts/standard_rules.h"
#include "core/env/network.h"
#include "node/feed/change_request.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/world.h"
#include "tools/cli/gen/dashboard.h"
#include "tools/cli/gen/kubernetes.h"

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
ExecStart=@PROGRAM@ start --config /etc/quadraft/quadraft.toml
ExecReload=/bin/kill -HUP $MAINPID
Restart=on-failure
RestartSec=2
# A PKCS#11 token locks itself after a few wrong PINs, so the node must not try one again.
Environment=QUADRAFT_WRONG_PIN_EXIT_CODE=67
RestartPreventExitStatus=67
# A node reads its log, and may convert its store, before it is ready, however long that is.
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
# A node lowers the priority of threads that do long work, so that short requests pass them.
SystemCallFilter=setpriority
# The settings cpus, loop-cpus and numa-memory need these.
SystemCallFilter=sched_setaffinity set_mempolicy
# A forbidden call fails and does not end the node.
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
)";

// A node is silent for longest during a long poll. The margin is for its work after the wait.
constexpr uint64_t kProxyTimeoutSeconds = node::FeedRequest::kWaitSecondsMax + 15;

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
  std::string out = StrCat(
      "# Sends clients to the nodes that are ready. Put it after your defaults; `haproxy -c -f "
      "FILE` checks it.\n"
      "frontend quadraft\n  mode http\n  bind :8000\n  timeout client 75s\n  default_backend "
      "quadraft_nodes\n\n"
      "backend quadraft_nodes\n  mode http\n  balance leastconn\n  timeout connect 2s\n"
      "  timeout server ",
      kProxyTimeoutSeconds,
      "s  # More than a long poll, and than the setting query-timeout.\n"
      "  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]\n"
      "  http-request set-header Quadraft-Connection \"%ci:%cp %rt\"\n"
      "  http-response replace-header Location ^https?(://[^/]*/([^?]*/)?transactions/.*) "
      "%[ssl_fc,iif(https,http)]\\1\n"
      "  option httpchk GET /readyz\n  http-check expect status 200\n"
      "  # A node that is drained fails the check while it finishes its requests, so do not add\n"
      "  # `on-marked-down shutdown-sessions`.\n"
      "  default-server inter 1s fall 2 rise 1\n"
      "  # A request that a node has not started is safe to send to another one.\n"
      "  option redispatch\n  retries 3\n  retry-on conn-failure 503\n");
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
      "    proxy_set_header Host $http_host;  # Names of graphs below /store/ are "
      "derived from it.\n"
      "    proxy_set_header X-Forwarded-Proto $scheme;\n"
      "    proxy_set_header Quadraft-Connection \"$remote_addr:$remote_port $request_id\";\n"
      "    proxy_redirect ~^https?(://[^/]*/([^?]*/)?transactions/.*) $scheme$1;\n"
      "    proxy_next_upstream error timeout http_503;\n"
      "    proxy_buffering off;\n"
      "    proxy_read_timeout ",
      kProxyTimeoutSeconds,
      "s;  # More than a long poll, and than the setting query-timeout.\n"
      "    client_max_body_size 64m;\n"
      "  }\n}\n");
}

std::string PrometheusCredentials(const std::string& token_file) {
  if (!token_file.empty()) {
    return StrCat("    authorization:\n      credentials_file: '",
                  absl::StrReplaceAll(token_file, {{"'", "''"}}), "'\n");
  }
  return "    # Nodes that ask for a login answer 401. Make a token that may read no data with\n"
         "    # `quadraft token create prometheus >FILE`, and name its file:\n"
         "    # authorization:\n"
         "    #   credentials_file: /etc/prometheus/quadraft.token\n";
}

std::string Prometheus(const std::vector<Endpoint>& endpoints, const std::string& token_file) {
  std::string targets;
  for (const Endpoint& endpoint : endpoints)
    StrAppend(&targets, targets.empty() ? "" : ", ", "\"", endpoint.address, "\"");
  return StrCat(
      "# For prometheus.yml; `promtool check config FILE` checks it.\nscrape_configs:\n  - "
      "job_name: quadraft\n    scrape_interval: 15s\n",
      endpoints.front().tls
          ? "    scheme: https\n    tls_config:\n      ca_file: /etc/quadraft/ca.crt\n"
          : "",
      PrometheusCredentials(token_file), "    static_configs:\n      - targets: [", targets, "]\n");
}

// Returns the unit with `program` in its ExecStart, quoted as systemd.syntax(7) asks if need be.
std::string SystemdUnit(const std::string& program) {
  std::string word = absl::StrReplaceAll(program, {{"%", "%%"}, {"\\", "\\\\"}, {"\"", "\\\""}});
  if (word.find_first_of(" '\\") != std::string::npos) word = StrCat("\"", word, "\"");
  return absl::StrReplaceAll(std::string(kSystemd), {{"@PROGRAM@", word}});
}

}  // namespace

int RunGenerate(const GenerateOptions& options,
                const std::function<std::string(std::string_view kind)>& about_commands) {
  const std::string& kind = options.kind;
  if (kind == "systemd") return std::cout << SystemdUnit(options.program), 0;
  if (kind == "kubernetes") {
    if (const Status wrong = CheckKubernetesOptions(options); !wrong.ok())
      return Complain(wrong), 2;
    return std::cout << KubernetesManifests(options), 0;
  }
  if (kind == "grafana") return std::cout << GrafanaDashboard(), 0;
  if (kind == "alerts") return std::cout << alerts::StandardRules(options.docs), 0;
  if (kind != "haproxy" && kind != "nginx" && kind != "prometheus")
    return std::cout << about_commands(kind), 0;
  const auto endpoints = EndpointsOf(options.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  std::cout << (kind == "haproxy" ? Haproxy(*endpoints)
                : kind == "nginx" ? Nginx(*endpoints)
                                  : Prometheus(*endpoints, options.token_file));
  return 0;
}

}  // namespace quadraft::cli
