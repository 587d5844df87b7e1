#include "tools/cli/keys/transit_provider.h"

#include <arpa/inet.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "net/env/address.h"
#include "net/env/epoll_env.h"
#include "net/http/client.h"
#include "net/http/percent.h"
#include "tools/cli/keys/attributes.h"
#include "tools/cli/keys/external_provider.h"
#include "tools/cli/keys/secret_file.h"

namespace quadraft::cli {
namespace {

constexpr size_t kTransitAnswerBytesMax = 64u << 10;
constexpr Duration kTransitTurn = milliseconds(100);
// A token is renewed after a third of its lease, so that Vault may be away for another third.
constexpr int kRenewalsPerLease = 3;
constexpr std::chrono::seconds kRenewalPauseMin{1}, kRenewalPauseMax{3600};
// A token that Vault does not renew may be replaced by one that it does.
constexpr std::chrono::seconds kRenewalPauseAfterSilence{10}, kRenewalPauseAfterRefusal{300};

struct TransitKey {
  std::string address;
  // Both are percent-encoded, and the mount begins with '/'.
  std::string mount, name;
  // The file is read before each call, because an agent may renew the token. If there is no file,
  // `token` is that of the environment.
  std::string token_file, token;
  std::string authorities, name_space, protected_folder;
};

// Returns the variable that Vault's client reads, or else that of OpenBao's.
std::string VaultVariable(std::string_view name) {
  for (const char* const prefix : {"VAULT_", "BAO_"}) {
    const char* const value = std::getenv(StrCat(prefix, name).c_str());
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

bool IsLoopbackAddress(const std::string& address) {
  const std::string host = net::ParseHostPort(address).value_or(net::HostPort()).host;
  in_addr number = {};
  if (inet_pton(AF_INET, host.c_str(), &number) == 1) return ntohl(number.s_addr) >> 24 == 127;
  return host == "localhost" || host == "::1";
}

StatusOr<http::Headers> TransitHeaders(const TransitKey& key) {
  std::string token = key.token;
  if (!key.token_file.empty()) {
    QR_ASSIGN_OR_RETURN(token,
                        ReadSecretFile(key.token_file, key.protected_folder, GroupAccess::kAlways));
  }
  if (!std::ranges::all_of(token + key.name_space, absl::ascii_isgraph))
    return InvalidArgument("the token or the namespace is not one word of printable ASCII");
  http::Headers headers = {{"content-type", "application/json"}, {"x-vault-request", "true"}};
  // A Vault agent may add the token itself.
  if (!token.empty()) headers.emplace_back("x-vault-token", token);
  if (!key.name_space.empty()) headers.emplace_back("x-vault-namespace", key.name_space);
  return headers;
}

// Runs an event loop of its own. So the request trusts Vault's authority and not the cluster's, and
// shows none of the node's certificates.
StatusOr<http::Response> SendToTransit(const TransitKey& key, http::Request request,
                                       const std::stop_token& stop = {}) {
  net::EpollOptions options;
  options.tls.client.authorities = key.authorities;
  options.log_level = LogLevel::kError;
  options.offload_threads = 1;
  QR_ASSIGN_OR_RETURN(const auto env, net::EpollEnv::Create(std::move(options)));
  std::optional<StatusOr<http::Response>> response;
  {
    http::HttpClient client(*env, key.address, {.body_bytes_max = kTransitAnswerBytesMax});
    client.Send(std::move(request), {.timeout = kProviderTimeout},
                [&response](StatusOr<http::Response> answer) { response = std::move(answer); });
    while (!response && !stop.stop_requested()) env->RunOnce(kTransitTurn);
  }
  env->loop().Shutdown();
  return std::move(response).value_or(Cancelled("the program is ending"));
}

// A sealed server answers 503, a standby may redirect, and a replica that lags answers 412.
bool IsTransientInVault(int status) {
  return status / 100 != 4 || status == 408 || status == 412 || status == 429;
}

Status TransitRefusal(KeyOperation operation, int status, const nlohmann::json& body) {
  std::string why = StrCat("HTTP ", status);
  if (body.contains("errors") && body["errors"].is_array()) {
    for (const nlohmann::json& error : body["errors"]) {
      if (error.is_string()) StrAppend(&why, " ", error.get<std::string>());
    }
  }
  why = SafeErrorText(why);
  if (IsTransientInVault(status)) return Unavailable(why);
  const bool is_of_vault = body.contains("errors");
  if (status == 400 && is_of_vault && operation == KeyOperation::kUnwrap)
    return keys::WrongKey(why);
  return InvalidArgument(why,
                         "; check the URL, and that the token has not expired and may update the "
                         "key's encrypt and decrypt paths");
}

StatusOr<std::string> AskTransit(const TransitKey& key, KeyOperation operation,
                                 const std::string& input) {
  const bool wraps = operation == KeyOperation::kWrap;
  http::Request request;
  request.method = "POST";
  request.path = StrCat("/v1", key.mount, wraps ? "/encrypt/" : "/decrypt/", key.name);
  QR_ASSIGN_OR_RETURN(request.headers, TransitHeaders(key));
  request.body = nlohmann::json({{wraps ? "plaintext" : "ciphertext", input}}).dump();
  const StatusOr<http::Response> response = SendToTransit(key, std::move(request));
  if (!response.ok()) {
    const std::string why = Message(response.status());
    if (why.find("CERTIFICATE_VERIFY_FAILED") != std::string::npos)
      return InvalidArgument(why, "; ca=PATH or VAULT_CACERT names the authority to trust");
    return absl::IsInvalidArgument(response.status()) ? InvalidArgument(why) : Unavailable(why);
  }
  const auto body = nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (response->status != 200) return TransitRefusal(operation, response->status, body);
  const char* const field = wraps ? "ciphertext" : "plaintext";
  if (!body.contains("data") || !body["data"].contains(field) || !body["data"][field].is_string())
    return InvalidArgument("its answer has no ", field, ", so it is not a transit engine");
  return body["data"][field].get<std::string>();
}

// Returns the pause before the next renewal. A failure needs no report of its own, because a token
// that has ended fails the node's check of its master key, or the next backup.
std::chrono::seconds RenewVaultToken(const TransitKey& key, const std::stop_token& stop) {
  StatusOr<http::Headers> headers = TransitHeaders(key);
  if (!headers.ok()) return kRenewalPauseAfterSilence;
  const StatusOr<http::Response> response = SendToTransit(key,
                                                          {.method = "POST",
                                                           .path = "/v1/auth/token/renew-self",
                                                           .headers = *std::move(headers),
                                                           .body = "{}"},
                                                          stop);
  if (!response.ok()) return kRenewalPauseAfterSilence;
  if (response->status != 200)
    return IsTransientInVault(response->status) ? kRenewalPauseAfterSilence
                                                : kRenewalPauseAfterRefusal;
  const auto body = nlohmann::json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  const nlohmann::json::json_pointer lease("/auth/lease_duration");
  if (!body.contains(lease) || !body[lease].is_number_integer()) return kRenewalPauseAfterRefusal;
  return std::clamp(std::chrono::seconds(body[lease].get<int64_t>() / kRenewalsPerLease),
                    kRenewalPauseMin, kRenewalPauseMax);
}

// Calls Vault, and from the first call on keeps the token alive. A thread does that, because a
// provider has no event loop of its own, and both a node and `backup schedule` may not use it for
// longer than a lease.
class TransitCalls {
 public:
  explicit TransitCalls(TransitKey key) : key_(std::move(key)) {}

  StatusOr<std::string> Run(KeyOperation operation, const std::string& input) {
    // An agent that adds the token also renews it.
    if (!key_.token.empty() || !key_.token_file.empty()) {
      std::call_once(started_, [this] {
        renewer_ = std::jthread([this](const std::stop_token& stop) { KeepRenewing(stop); });
      });
    }
    return AskTransit(key_, operation, input);
  }

 private:
  void KeepRenewing(const std::stop_token& stop) const {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any sleeper;
    std::chrono::seconds pause = kRenewalPauseMin;
    while (!sleeper.wait_for(lock, stop, pause, [&stop] { return stop.stop_requested(); }))
      pause = RenewVaultToken(key_, stop);
  }

  const TransitKey key_;
  std::once_flag started_;
  // It comes last, so that it is stopped and joined first.
  std::jthread renewer_;
};

}  // namespace

StatusOr<std::unique_ptr<keys::KeyProvider>> MakeTransitProvider(
    const std::string& url, const std::string& protected_folder) {
  const StatusOr<http::Url> parts = http::ParseUrl(url);
  const size_t slash = parts.ok() ? parts->path.rfind('/') : 0;
  if (!parts.ok() || slash == 0 || slash + 1 >= parts->path.size() ||
      !std::ranges::all_of(parts->path, absl::ascii_isgraph))
    return InvalidArgument("expected transit:https://HOST:PORT/MOUNT/KEY");
  if (!parts->address.starts_with(kTlsScheme) && !IsLoopbackAddress(parts->address))
    return InvalidArgument("transit: keys would cross the network in plain text; use https://");
  auto attributes = ParseProviderAttributes(parts->query, {"token-file", "ca", "namespace"});
  if (!attributes.ok()) return Annotate(attributes.status(), "transit");
  attributes->try_emplace("ca", VaultVariable("CACERT"));
  attributes->try_emplace("namespace", VaultVariable("NAMESPACE"));
  const TransitKey key{.address = parts->address,
                       .mount = parts->path.substr(0, slash),
                       .name = parts->path.substr(slash + 1),
                       .token_file = (*attributes)["token-file"],
                       .token = VaultVariable("TOKEN"),
                       .authorities = (*attributes)["ca"],
                       .name_space = (*attributes)["namespace"],
                       .protected_folder = protected_folder};
  QR_RETURN_IF_ERROR(Annotate(TransitHeaders(key).status(), "transit"));
  const auto calls = std::make_shared<TransitCalls>(key);
  return MakeExternalProvider("transit", http::UrlOf(key.address) + parts->path,
                              [calls](KeyOperation operation, const std::string& input) {
                                return calls->Run(operation, input);
                              });
}

}  // namespace quadraft::cli
