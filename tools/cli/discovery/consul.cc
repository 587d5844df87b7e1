#include "tools/cli/discovery/consul.h"

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "core/env/network.h"
#include "core/raft/configuration.h"
#include "net/env/address.h"
#include "net/http/client.h"
#include "tools/cli/backup/s3_trust.h"
#include "tools/cli/common/login.h"

namespace quadraft::cli {
namespace {

constexpr Duration kConsulTimeout = seconds(5);
constexpr size_t kConsulAnswerBytesMax = 64u << 20;
constexpr size_t kConsulErrorBytesMax = 200;
// This is the length of a label in Consul's DNS.
constexpr size_t kConsulNameBytesMax = 63;
// A node that has not reported for this long is critical. It reports every two seconds.
constexpr std::string_view kCheckTtl = "10s";
// Consul forgets a node that has been critical for this long. A living one registers again.
constexpr std::string_view kForgetAfter = "24h";
// A registration takes a moment to reach Consul's servers, so the node warns after so many looks.
constexpr uint64_t kLooksWithoutSelfMax = 3;

std::string ConsulVariable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// The file is read for each request, because an agent of Vault may renew the token.
StatusOr<std::string> ConsulToken(const std::string& setting) {
  const std::string file = setting.empty() ? ConsulVariable("CONSUL_HTTP_TOKEN_FILE") : setting;
  std::string token = ConsulVariable("CONSUL_HTTP_TOKEN");
  if (!file.empty()) {
    StatusOr<std::string> text = ReadSecrets(file);
    if (!text.ok()) return Annotate(text.status(), "--consul-token-file");
    token = *std::move(text);
  }
  absl::StripAsciiWhitespace(&token);
  if (!std::ranges::all_of(token, absl::ascii_isgraph))
    return InvalidArgument("the token for Consul is not one word of printable ASCII");
  return token;
}

// Returns the string at a JSON pointer, or an empty one.
std::string ConsulField(const nlohmann::json& entry, const char* pointer) {
  const nlohmann::json::json_pointer at(pointer);
  return entry.contains(at) && entry[at].is_string() ? entry[at].get<std::string>() : "";
}

class ConsulSource : public DiscoverySource {
 public:
  // `trusting` is null unless Consul's variables name files for TLS.
  ConsulSource(Env& env, std::unique_ptr<Env> trusting, http::Url agent, std::string service,
               DiscoverySelf self, std::string token_file)
      : trusting_(std::move(trusting)),
        env_(trusting_ != nullptr ? *trusting_ : env),
        agent_(std::move(agent)),
        service_(std::move(service)),
        self_(std::move(self)),
        token_file_(std::move(token_file)),
        id_(StrCat(service_, "-", http::PercentEncode(self_.cluster), "-", self_.node)),
        client_(env_, agent_.address, {.body_bytes_max = kConsulAnswerBytesMax}) {}

  Task<Found> Find() override {
    // Any server may answer, so that nodes also meet while Consul elects a leader.
    QR_CO_ASSIGN_OR_RETURN(const std::string body,
                           co_await Call("GET", "health/service/" + service_, "stale", ""));
    const auto entries = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
    if (!entries.is_array()) co_return Unavailable(Agent(), " does not answer as Consul does");
    std::vector<std::string> addresses;
    for (const nlohmann::json& entry : entries) {
      std::string peer = ConsulField(entry, "/Service/Meta/peer");
      if (ConsulField(entry, "/Service/Meta/cluster") == self_.cluster &&
          raft::CheckAddress(peer).ok() && addresses.size() < kDiscoveredMax) {
        addresses.push_back(std::move(peer));
      }
    }
    WarnIfHidden(entries);
    co_return addresses;
  }

  Task<Status> Announce() override {
    if (registered_) {
      const Status reported = co_await ReportHealth();
      if (reported.ok()) co_return reported;
    }
    // The agent may have restarted without its state, or an operator may have removed the node.
    const StatusOr<std::string> answer =
        co_await Call("PUT", "agent/service/register", "", Registration());
    registered_ = answer.ok();
    QR_CO_RETURN_IF_ERROR(answer.status());
    co_return co_await ReportHealth();
  }

  Task<Status> Withdraw() override {
    if (!registered_) co_return OkStatus();
    const StatusOr<std::string> answer =
        co_await Call("PUT", "agent/service/deregister/" + http::PercentEncode(id_), "", "");
    co_return answer.status();
  }

 private:
  std::string Agent() const { return http::UrlOf(agent_.address); }
  std::string CheckId() const { return id_ + "-ready"; }

  // Consul leaves out what a token may not read, and still answers 200.
  void WarnIfHidden(const nlohmann::json& entries) {
    const auto is_self = [this](const nlohmann::json& entry) {
      return ConsulField(entry, "/Service/ID") == id_;
    };
    if (!registered_ || std::any_of(entries.begin(), entries.end(), is_self)) {
      looks_without_self_ = 0;
    } else if (++looks_without_self_ == kLooksWithoutSelfMax) {
      env_.Log(LogLevel::kWarning,
               StrCat("discover: consul:", service_, ": the agent at ", Agent(),
                      " has registered this node but does not list it, so it may hide the others "
                      "too; --consul-token-file needs a token with ",
                      R"(node_prefix "" { policy = "read" })"));
    }
  }

  static std::string Text(const nlohmann::json& body) {
    return body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }

  std::string Registration() const {
    std::string_view clients = self_.http_address;
    const bool tls = clients.starts_with(kTlsScheme);
    if (tls) clients.remove_prefix(kTlsScheme.size());
    const net::HostPort at = net::ParseHostPort(clients).value_or(net::HostPort());
    nlohmann::json body = {
        {"ID", id_}, {"Name", service_}, {"Address", at.host}, {"Port", at.port}};
    body["Tags"] = nlohmann::json::array({tls ? "https" : "http"});
    body["Meta"] = {
        {"cluster", self_.cluster}, {"node", StrCat(self_.node)}, {"peer", self_.peer_address}};
    body["Check"] = {{"CheckID", CheckId()},
                     {"Name", "The node is ready"},
                     {"TTL", kCheckTtl},
                     {"DeregisterCriticalServiceAfter", kForgetAfter}};
    return Text(body);
  }

  Task<Status> ReportHealth() {
    const http::Response ready = self_.readiness();
    nlohmann::json update;
    update["Status"] = ready.status == 200 ? "passing" : "critical";
    update["Output"] = ready.body;
    const StatusOr<std::string> answer = co_await Call(
        "PUT", "agent/check/update/" + http::PercentEncode(CheckId()), "", Text(update));
    co_return answer.status();
  }

  // Returns the body of a successful answer.
  Task<StatusOr<std::string>> Call(std::string method, std::string path, std::string query,
                                   std::string body) {
    http::Request request;
    request.method = std::move(method);
    request.path = StrCat(agent_.path, agent_.path.ends_with('/') ? "" : "/", "v1/", path);
    request.query = std::move(query);
    request.body = std::move(body);
    QR_CO_ASSIGN_OR_RETURN(const std::string token, ConsulToken(token_file_));
    if (!token.empty()) request.headers.emplace_back("x-consul-token", token);
    auto response = co_await Callback<StatusOr<http::Response>>([&](auto done) {
      client_.Send(std::move(request), {.timeout = kConsulTimeout}, std::move(done));
    });
    if (!response.ok()) {
      co_return Unavailable("the agent at ", Agent(), " does not answer (",
                            Message(response.status()),
                            "); --consul-address says where it is, and CONSUL_CACERT names the "
                            "authority of an https agent");
    }
    if (response->status == 200) co_return std::move(response->body);
    std::string why = response->body.substr(0, kConsulErrorBytesMax);
    absl::StripAsciiWhitespace(&why);
    if (response->status == 403)
      StrAppend(&why, "; --consul-token-file needs a token that may write the service ", service_);
    co_return Unavailable("the agent at ", Agent(), " answers HTTP ", response->status, " ", why);
  }

  const std::unique_ptr<Env> trusting_;
  Env& env_;
  const http::Url agent_;
  const std::string service_;
  const DiscoverySelf self_;
  const std::string token_file_, id_;
  http::HttpClient client_;
  bool registered_ = false;
  uint64_t looks_without_self_ = 0;
};

}  // namespace

StatusOr<http::Url> ConsulUrl(const std::string& setting) {
  std::string address = setting.empty() ? ConsulVariable("CONSUL_HTTP_ADDR") : setting;
  if (address.empty()) address = "127.0.0.1:8500";
  bool tls = false;
  if (!absl::SimpleAtob(ConsulVariable("CONSUL_HTTP_SSL"), &tls)) tls = false;
  if (address.find("://") == std::string::npos) address.insert(0, tls ? "https://" : "http://");
  StatusOr<http::Url> url = http::ParseUrl(address);
  if (address.starts_with("unix://"))
    url = InvalidArgument(
        "a node cannot use a Unix socket; add 127.0.0.1 to addresses.http of the agent, and name "
        "that in --consul-address");
  if (url.ok()) return url;
  return Annotate(url.status(), setting.empty() ? "CONSUL_HTTP_ADDR" : "--consul-address");
}

Status CheckConsulSource(std::string_view service, const DiscoveryServers& servers) {
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || c == '-'; };
  if (service.empty() || service.size() > kConsulNameBytesMax ||
      !std::ranges::all_of(service, is_plain)) {
    return InvalidArgument("expected consul:SERVICE, with a name of at most ", kConsulNameBytesMax,
                           " letters, digits and hyphens");
  }
  QR_RETURN_IF_ERROR(ConsulUrl(servers.consul_address).status());
  return ConsulToken(servers.consul_token_file).status();
}

MadeSource MakeConsulSource(Env& env, std::string_view service, const DiscoverySelf& self,
                            const DiscoveryServers& servers) {
  QR_ASSIGN_OR_RETURN(http::Url agent, ConsulUrl(servers.consul_address));
  const net::TlsFiles files{.certificate = ConsulVariable("CONSUL_CLIENT_CERT"),
                            .key = ConsulVariable("CONSUL_CLIENT_KEY"),
                            .authorities = ConsulVariable("CONSUL_CACERT")};
  std::unique_ptr<Env> trusting;
  if (agent.address.starts_with(kTlsScheme) && files != net::TlsFiles()) {
    auto made = WithOwnTls(env, files);
    if (made.ok()) {
      trusting = *std::move(made);
    } else {
      // The variables may be meant for another user's programs, while tls-ca serves this node.
      env.Log(LogLevel::kWarning,
              StrCat("discover: consul:", service,
                     ": tls-ca applies instead of CONSUL_CACERT and CONSUL_CLIENT_CERT: ",
                     Message(made.status())));
    }
  }
  return std::unique_ptr<DiscoverySource>(
      std::make_unique<ConsulSource>(env, std::move(trusting), std::move(agent),
                                     std::string(service), self, servers.consul_token_file));
}

}  // namespace quadraft::cli
