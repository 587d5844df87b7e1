// quadraft debug zip: what whoever looks for a fault wants to see of a cluster, in one file that
// can be passed on.
#include <ctime>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "net/http/percent.h"
#include "re2/re2.h"
#include "sparql/parser/redact.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/version.h"
#include "tools/cli/common/world.h"
#include "tools/cli/common/zip_file.h"

namespace quadraft::cli {
namespace {

using nlohmann::ordered_json;

// Values may have logins and keys in their URLs, and in the arguments of programs; a webhook's
// whole path is one.
std::string WithoutSecrets(const std::string& name, const std::string& value) {
  if (value.starts_with("pkcs11:")) return "pkcs11:_";
  if (name == "auth-command" || value.starts_with("exec:") || value.starts_with("command:")) {
    // A shell command may begin with the assignment of a variable.
    const size_t end = value.find_first_of(" \t\n=");
    return end == std::string::npos ? value : value.substr(0, end) + " _";
  }
  const size_t host = value.find("://");
  const size_t path = host == std::string::npos ? host : value.find('/', host + 3);
  if (name.ends_with("webhook") && path != std::string::npos)
    return sparql::RedactIri(value.substr(0, path)) + "/_";
  return sparql::RedactIri(value);
}

std::string SettingsWithoutSecrets(const std::string& body) {
  ordered_json settings = ordered_json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!settings.is_array()) return "[]";
  for (ordered_json& setting : settings) {
    const std::string name = setting.value("name", "");
    ordered_json& value = setting["value"];
    if (value.is_string()) value = WithoutSecrets(name, value.get<std::string>());
    if (!value.is_array()) continue;
    for (ordered_json& one : value) {
      if (one.is_string()) one = WithoutSecrets(name, one.get<std::string>());
    }
  }
  return settings.dump(2) + "\n";
}

// No line of a log quotes data, but some name the URLs and programs of settings.
std::string LogWithoutSecrets(const std::string& log) {
  static const LazyRE2 kValue = {R"((exec:.*|command:.*|pkcs11:\S+|\w+://\S+))"};
  std::string out;
  re2::StringPiece rest = log, value;
  while (RE2::PartialMatch(rest, *kValue, &value)) {
    out.append(rest.begin(), value.begin());
    out += WithoutSecrets("", std::string(value));
    rest.remove_prefix(value.end() - rest.begin());
  }
  return out.append(rest.begin(), rest.end());
}

constexpr std::string_view kClusterPath = "/cluster";

struct Page {
  std::string_view path;
  const char* file;
  std::string (*without_secrets)(const std::string& body) = nullptr;  // Null: it has none.
  bool only_elastic = false;
};
constexpr Page kPages[] = {
    {"/status", "status.json"},
    {kClusterPath, "cluster.json"},
    {"/metrics", "metrics.txt"},
    {"/metrics/history", "history.json"},
    {"/members", "members.json"},
    {"/shards", "shards.json"},
    {"/nodes", "nodes.json", nullptr, true},
    {"/balance", "balance.json", nullptr, true},
    {"/settings", "settings.json", SettingsWithoutSecrets},
    {"/tasks", "tasks.json"},
    {"/queries/slow", "slow.json"},
    {"/upgrade", "upgrade.json"},
    {"/alerts", "alerts.json"},
    {"/log", "log.txt", LogWithoutSecrets},
};

// "10.0.0.1_8001": a folder of the archive.
std::string FolderOf(std::string endpoint) {
  if (const size_t scheme = endpoint.find("://"); scheme != std::string::npos)
    endpoint.erase(0, scheme + 3);
  for (char& c : endpoint) {
    if (c == ':' || c == '/' || c == '[' || c == ']') c = '_';
  }
  constexpr size_t kFolderBytesMax = 64;
  return endpoint.substr(0, kFolderBytesMax);
}

// What the nodes that were asked say of their cluster.
struct Members {
  std::set<uint64_t> asked;
  bool elastic = false;
  // Where clients reach each member. Empty when it has not said, or when that would send a login
  // without the TLS that the user has chosen.
  std::map<uint64_t, std::string> addresses;

  void Learn(const std::string& endpoint, const std::string& cluster_page) {
    const auto view = nlohmann::json::parse(cluster_page, nullptr, /*allow_exceptions=*/false);
    if (NumberAt(view, "node") == 0) return;
    asked.insert(NumberAt(view, "node"));
    elastic = TextAt(view, "elastic") == "true";
    for (auto& [node, address] : MemberAddresses(endpoint, view)) {
      std::string& known = addresses[node];
      if (!address.empty()) known = std::move(address);
    }
  }
};

struct Bundle {
  explicit Bundle(time_t now)
      : archive(now), about(StrCat(VersionText(), "\nmade at ", TimeText(now * 1000), "\n")) {}

  ZipFile archive;
  std::string about;  // With what is missing, and why.
  size_t pages = 0;
  std::set<std::string> tried;  // Endpoints.
  Members members;
};

// Fails only when the archive takes no more.
Task<Status> GatherFrom(Env& env, std::string endpoint, Duration timeout, Bundle* bundle) {
  if (!bundle->tried.insert(endpoint).second) co_return OkStatus();
  ClusterClient client(env, {endpoint});
  for (const Page& page : kPages) {
    if (page.only_elastic && !bundle->members.elastic) continue;
    http::Request request;
    request.method = "GET";
    request.path = page.path;
    auto response = co_await client.Send(std::move(request), timeout);
    const Status status = response.ok() ? ErrorOf(*response) : response.status();
    if (!status.ok()) {
      StrAppend(&bundle->about, http::UrlOf(endpoint), page.path, " is missing: ", Message(status),
                "\n");
      if (!response.ok()) break;  // The node is not there.
      continue;
    }
    if (page.path == kClusterPath) bundle->members.Learn(endpoint, response->body);
    QR_CO_RETURN_IF_ERROR(bundle->archive.Add(
        StrCat(FolderOf(endpoint), "/", page.file),
        page.without_secrets != nullptr ? page.without_secrets(response->body) : response->body));
    ++bundle->pages;
  }
  co_return OkStatus();
}

// Asks the endpoints, and then the members that they name and that were not among them.
Task<Status> GatherAll(Env& env, std::vector<std::string> endpoints, Duration timeout,
                       Bundle* bundle) {
  for (const std::string& endpoint : endpoints)
    QR_CO_RETURN_IF_ERROR(co_await GatherFrom(env, endpoint, timeout, bundle));
  const Members named = bundle->members;
  for (const auto& [node, address] : named.addresses) {
    if (!named.asked.contains(node) && !address.empty())
      QR_CO_RETURN_IF_ERROR(co_await GatherFrom(env, address, timeout, bundle));
    if (!bundle->members.asked.contains(node))
      StrAppend(&bundle->about, "node ", node,
                " is missing: if it runs, add its address to --endpoint\n");
  }
  co_return OkStatus();
}

Task<int> Gather(Env& env, std::vector<std::string> endpoints, const BundleOptions& options) {
  Bundle bundle(time(nullptr));
  Status status =
      co_await GatherAll(env, std::move(endpoints), seconds(options.common.timeout_s), &bundle);
  if (status.ok() && bundle.pages == 0)
    status = Unavailable("no node has answered:\n", bundle.about);
  if (status.ok()) status = bundle.archive.Add("about.txt", bundle.about);
  if (status.ok()) status = bundle.archive.Write(options.file);
  if (!status.ok()) co_return Complain(status);
  std::cout << bundle.about << options.file << " has " << bundle.pages
            << " pages; literals of queries and secrets of settings are not in it\n";
  co_return 0;
}

}  // namespace

int RunBundle(const BundleOptions& options) {
  return RunOnCluster(options.common,
                      [&](Env& env, const auto& nodes) { return Gather(env, nodes, options); });
}

}  // namespace quadraft::cli
