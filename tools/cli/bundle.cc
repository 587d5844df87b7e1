// quadraft debug zip: what whoever looks for a fault wants to see of a cluster, in one file that can be passed on.
#include <ctime>
#include <iostream>
#include <nlohmann/json.hpp>

#include "net/http/percent.h"
#include "re2/re2.h"
#include "sparql/parser/redact.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/cluster_client.h"
#include "tools/cli/commands.h"
#include "tools/cli/version.h"
#include "tools/cli/world.h"
#include "tools/cli/zip_file.h"

namespace quadraft::cli {
namespace {

using nlohmann::ordered_json;

// Values may have logins and keys in their URLs, and in the arguments of programs; a webhook's whole path is one.
std::string WithoutSecrets(const std::string& name, const std::string& value) {
  if (value.starts_with("exec:")) {
    const size_t end = value.find(' ');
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
  static const LazyRE2 kValue = {R"((exec:.*|\w+://\S+))"};
  std::string out;
  re2::StringPiece rest = log, value;
  while (RE2::PartialMatch(rest, *kValue, &value)) {
    out.append(rest.begin(), value.begin());
    out += WithoutSecrets("", std::string(value));
    rest.remove_prefix(value.end() - rest.begin());
  }
  return out.append(rest.begin(), rest.end());
}

struct Page {
  const char* path;
  const char* file;
  std::string (*without_secrets)(const std::string& body) = nullptr;  // Null: it has none.
};
constexpr Page kPages[] = {
    {"/status", "status.json"},
    {"/cluster", "cluster.json"},
    {"/metrics", "metrics.txt"},
    {"/metrics/history", "history.json"},
    {"/members", "members.json"},
    {"/shards", "shards.json"},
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

Task<int> Gather(Env& env, std::vector<std::string> endpoints, const BundleOptions& options) {
  const time_t now = time(nullptr);
  ZipFile archive(now);
  std::string about = StrCat(VersionText(), "\nmade at ", TimeText(int64_t{now} * 1000), "\n");
  size_t pages = 0;
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    for (const Page& page : kPages) {
      http::Request request;
      request.method = "GET";
      request.path = page.path;
      auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
      const Status status = response.ok() ? ErrorOf(*response) : response.status();
      if (!status.ok()) {
        StrAppend(&about, http::UrlOf(endpoint), page.path, " is missing: ", Message(status), "\n");
        if (!response.ok()) break;  // The node is not there.
        continue;
      }
      const Status added = archive.Add(
          StrCat(FolderOf(endpoint), "/", page.file),
          page.without_secrets != nullptr ? page.without_secrets(response->body) : response->body);
      if (!added.ok()) co_return Complain(added);
      ++pages;
    }
  }
  if (const Status added = archive.Add("about.txt", about); !added.ok()) co_return Complain(added);
  if (pages == 0) co_return Complain(Unavailable("no node has answered:\n", about));
  if (const Status written = archive.Write(options.file); !written.ok())
    co_return Complain(written);
  std::cout << about << options.file << " has " << pages
            << " pages; literals of queries and secrets of settings are not in it\n";
  co_return 0;
}

}  // namespace

int RunBundle(const BundleOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  return RunFlow(options.common, [&](Env& env) { return Gather(env, *endpoints, options); });
}

}  // namespace quadraft::cli
