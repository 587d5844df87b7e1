#include "tools/cli/server/start_checks.h"

#include <algorithm>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/settings/usable.h"
#include "net/env/address.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/strict_profile.h"
#include "tools/cli/server/start_options.h"
#include "tools/cli/server/watch_options.h"

namespace quadraft::cli {
namespace {

constexpr std::string_view kVariablePrefix = "QUADRAFT_";

// The client commands and the scripts in tools/ read these variables, without the prefix.
constexpr std::string_view kOtherVariables[] = {
    "BAZEL_FLAGS",    "BIN",     "CONFIG",   "ENDPOINT",
    "PASSWORD_FILE",  "PORT",    "RELEASED", "SERVERS",
    "SHARED",         "TLS_CA",  "SIM",      "TLS_CERT",
    "TLS_KEY",        "TOKEN",   "USER",     "DATASET",
    "PKCS11_PROGRAM", "PROGRAM", "PURPOSE",  "TLS_CIPHERS",
    "TRANSACTION"};
constexpr std::string_view kOtherVariableFamilies[] = {"BENCH_", "FUZZ_", "RELEASED_", "SERVICES_",
                                                       "TEST_"};

const std::string& SettingText(const SettingsInForce& settings, std::string_view name) {
  return settings.find(name)->second.value.front();
}

template <typename... Parts>
Status WrongSetting(const SettingsInForce& settings, std::string_view name, const Parts&... why) {
  return InvalidArgument(settings.find(name)->second.origin, ": ", name, ": ", why...);
}

Status CheckListenAddress(const SettingsInForce& settings, std::string_view name) {
  const std::string& address = SettingText(settings, name);
  if (address.empty() || net::ParseHostPort(address).ok()) return OkStatus();
  const bool url = address.find("://") != std::string::npos;
  return WrongSetting(settings, name, "\"", address, "\" is no HOST:PORT",
                      url ? ": leave the scheme and the path out" : "",
                      "; write 127.0.0.1:8001 or [::1]:8001, with a port up to 65535");
}

// Returns whether a listener at one address surely keeps a listener from the other.
bool AddressesCollide(std::string_view one, std::string_view other) {
  auto a = net::ParseHostPort(one), b = net::ParseHostPort(other);
  if (!a.ok() || !b.ok() || a->port != b->port || a->port == 0) return false;
  const auto known_a = net::KnownAddresses(*a), known_b = net::KnownAddresses(*b);
  if (known_a.empty() || known_b.empty()) return a->host == b->host;
  if (known_a.front().family() != known_b.front().family()) return false;
  const auto is_wildcard = [](const std::string& address) {
    return address.starts_with("0.0.0.0:") || address.starts_with("[::]:");
  };
  const std::string first = known_a.front().ToString(), second = known_b.front().ToString();
  return first == second || is_wildcard(first) || is_wildcard(second);
}

Status CheckListeners(const SettingsInForce& settings, const net::EpollOptions& env) {
  for (const std::string_view name : {"http", "listen", "bind"}) {
    QR_RETURN_IF_ERROR(CheckListenAddress(settings, name));
  }
  const std::string& http = SettingText(settings, "http");
  const std::string& peers = env.peer_bind.empty() ? env.peer_listen : env.peer_bind;
  if (!AddressesCollide(http, peers)) return OkStatus();
  return WrongSetting(settings, "http", "the node listens for other nodes at ", peers,
                      ", so clients need another port than that of ", http);
}

// Loads the files as the node will. `names` are the settings that they may come from.
Status CheckTlsFiles(const SettingsInForce& settings, net::TlsUse use, const net::TlsFiles& files,
                     const net::TlsPolicy& policy, std::initializer_list<std::string_view> names) {
  if (files == net::TlsFiles()) return OkStatus();
  const Status loaded = net::TlsContext::Load(use, files, policy).status();
  if (loaded.ok()) return OkStatus();
  const std::string message = Message(loaded);
  std::string_view culprit;
  size_t matched = 0;
  for (const std::string_view name : names) {
    const std::string& path = SettingText(settings, name);
    if (path.empty()) continue;
    const size_t length = message.find(path) == std::string::npos ? 0 : path.size();
    if (!culprit.empty() && length <= matched) continue;
    culprit = name;
    matched = length;
  }
  return WrongSetting(settings, culprit, message);
}

Status CheckTlsSettings(const SettingsInForce& settings, const net::TlsOptions& tls) {
  QR_RETURN_IF_ERROR(CheckTlsFiles(settings, net::TlsUse::kServer, tls.server, tls.policy,
                                   {"tls-cert", "tls-key", "tls-client-ca", "tls-crl"}));
  QR_RETURN_IF_ERROR(CheckTlsFiles(
      settings, net::TlsUse::kPeers, tls.peers, tls.policy,
      {"peer-cert", "peer-key", "peer-ca", "peer-crl", "peer-secret", "tls-cert", "tls-key"}));
  return CheckTlsFiles(settings, net::TlsUse::kClient, tls.client, tls.policy, {"tls-ca"});
}

// Permissions are not checked, since the node may run as another user than `config check`.
Status CheckPaths(const SettingsInForce& settings) {
  namespace fs = std::filesystem;
  std::error_code error;
  const std::string& data = SettingText(settings, "data");
  if (fs::exists(data, error) && !fs::is_directory(data, error)) {
    return WrongSetting(settings, "data", data, " is a file; name a folder");
  }
  const std::string& log = SettingText(settings, "log-file");
  if (fs::is_directory(log, error)) {
    return WrongSetting(settings, "log-file", log, " is a folder; name a file");
  }
  const fs::path folder = fs::path(log).parent_path();
  if (folder.empty() || fs::is_directory(folder, error) || error == std::errc::permission_denied) {
    return OkStatus();
  }
  return WrongSetting(settings, "log-file", "there is no folder ", folder.string(),
                      "; create it, or name another file");
}

Status CheckPeersDiffer(const SettingsInForce& settings, const net::EpollOptions& env) {
  std::map<std::string, NodeId> owners = {{env.peer_listen, env.node}};
  for (const auto& [node, address] : env.peers) {
    const auto [owner, fresh] = owners.emplace(address, node);
    if (fresh) continue;
    return WrongSetting(settings, "peers", "nodes ", owner->second, " and ", node,
                        " both have the address ", address, "; give each node its own");
  }
  return OkStatus();
}

bool IsOtherVariable(std::string_view name) {
  // Kubernetes describes each service of the namespace by such variables.
  for (const std::string_view part : {"SERVICE_HOST", "SERVICE_PORT", "PORT_"}) {
    if (name.starts_with(part) || name.find(StrCat("_", part)) != std::string_view::npos) {
      return true;
    }
  }
  return name.ends_with("_PORT") ||
         std::find(std::begin(kOtherVariables), std::end(kOtherVariables), name) !=
             std::end(kOtherVariables) ||
         std::any_of(std::begin(kOtherVariableFamilies), std::end(kOtherVariableFamilies),
                     [name](std::string_view family) { return name.starts_with(family); });
}

}  // namespace

Status CheckStartable(const SettingsInForce& settings, const net::EpollOptions& env) {
  for (const auto& [name, in_force] : settings) {
    QR_RETURN_IF_ERROR(Annotate(node::CheckRule(name, in_force.value), in_force.origin));
  }
  QR_RETURN_IF_ERROR(CheckListeners(settings, env));
  QR_RETURN_IF_ERROR(CheckTlsSettings(settings, env.tls));
  return CheckPaths(settings);
}

Status CheckProfile(const SettingsInForce& settings) {
  if (!node::HasStrictProfile(settings)) return OkStatus();
  std::vector<std::string> gaps = node::FindStrictGaps(settings);
  StartOptions options = OptionsOf(settings);
  for (const auto& [name, certificate, key] :
       {std::tuple("tls-cert", options.tls_cert, options.tls_key),
        std::tuple("peer-cert", options.peer_cert, options.peer_key)}) {
    if (certificate.empty()) continue;
    const auto loaded =
        net::TlsContext::Load(net::TlsUse::kServer, {.certificate = certificate, .key = key},
                              {.tls13_only = true, .strong_keys = true});
    if (!loaded.ok()) gaps.push_back(StrCat(name, ": ", Message(loaded.status())));
  }
  // Other faults of the receivers' file are reported later, as under any profile.
  options.profile.clear();
  if (const auto alerts = AlertsOf(options); alerts.ok()) {
    for (std::string& gap : FindPlainReceivers(**alerts)) gaps.push_back(std::move(gap));
  }
  return node::StrictRefusal(gaps);
}

std::vector<Status> FindMistakes(const SettingsInForce& settings, const net::EpollOptions& env) {
  std::vector<Status> mistakes = {CheckPeersDiffer(settings, env)};
  for (const auto& [name, in_force] : settings) {
    mistakes.push_back(Annotate(CheckUsable(name, in_force.value), in_force.origin));
  }
  const std::string& data = env.data_dir;
  if ((data == "~" || data.starts_with("~/")) && !IsUsedFolder(data)) {
    mistakes.push_back(WrongSetting(settings, "data", "the ~ in \"", data,
                                    "\" is not expanded and would make a folder called ~; write "
                                    "the whole path"));
  }
  std::erase_if(mistakes, [](const Status& status) { return status.ok(); });
  return mistakes;
}

bool IsUsedFolder(const std::string& data) {
  std::error_code error;
  return std::filesystem::is_directory(std::filesystem::path(data) / "log", error);
}

Status WithOrigin(const Status& error, const SettingsInForce& settings) {
  const std::string message = Message(error);
  for (size_t at = message.find("--"); at != std::string::npos; at = message.find("--", at + 2)) {
    const size_t end = message.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", at);
    const auto found = settings.find(message.substr(at + 2, end - at - 2));
    if (found == settings.end()) continue;
    const std::string& origin = found->second.origin;
    if (origin != "default" && !origin.starts_with("--")) return Annotate(error, origin);
  }
  return error;
}

std::vector<std::string> FindUnknownVariables(const char* const* environment) {
  std::vector<std::string> warnings;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment;
    const std::string_view variable = entry.substr(0, entry.find('='));
    if (!variable.starts_with(kVariablePrefix)) continue;
    const std::string_view rest = variable.substr(kVariablePrefix.size());
    if (IsOtherVariable(rest)) continue;
    std::string name = absl::AsciiStrToLower(Absl(rest));
    std::replace(name.begin(), name.end(), '_', '-');
    if (name.starts_with("node-tls-")) name.erase(0, name.find('-') + 1);
    const Setting* const nearest = FindSetting(NearestSetting(name));
    if (nearest != nullptr && EnvironmentName(*nearest) == variable) continue;
    warnings.push_back(StrCat(variable, " is not a setting and is ignored; ",
                              nearest == nullptr
                                  ? std::string("docs/settings.md lists the settings")
                                  : StrCat("did you mean ", EnvironmentName(*nearest), "?")));
  }
  return warnings;
}

}  // namespace quadraft::cli
