#include "tools/cli/admin/placement_client.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <iostream>
#include <utility>

#include "core/env/executor.h"
#include "core/env/network.h"
#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/time_left.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr Duration kLookInterval = milliseconds(250);
// Progress is printed at most this often.
constexpr Duration kProgressInterval = seconds(2);
// A node describes its cluster within a second, even if the others are silent.
constexpr uint64_t kClusterPageTimeoutS = 3;

// Both released programs list their paths in the answer to one that they do not have.
bool IsUnknownPath(const http::Response& response) {
  return response.status == 404 && response.body.find("; try /sparql") != std::string::npos;
}

Task<StatusOr<json>> FetchClusterPage(Env& env, ClientCommon common,
                                      std::vector<std::string> endpoints) {
  common.timeout_s = std::min(common.timeout_s, kClusterPageTimeoutS);
  PlacementClient client(env, std::move(endpoints), common);
  co_return co_await client.Get("/cluster");
}

// If any endpoint has TLS, all that are added must have it.
const std::string& MostSecureOf(const std::vector<std::string>& endpoints) {
  const auto secure = std::ranges::find_if(
      endpoints, [](const std::string& endpoint) { return endpoint.starts_with(kTlsScheme); });
  return secure != endpoints.end() ? *secure : endpoints.front();
}

}  // namespace

Task<StatusOr<json>> PlacementClient::Send(std::string method, std::string path,
                                           std::string query) {
  return Send(RequestTo(std::move(method), std::move(path), std::move(query)));
}

Task<StatusOr<json>> PlacementClient::Send(http::Request request) {
  const std::string path = request.path;
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await cluster_.Send(std::move(request), timeout_));
  if (IsUnknownPath(response)) {
    co_return InvalidArgument(
        "the node runs a program that is too old for this command (it has no ", path,
        "): upgrade the nodes as docs/upgrading.md describes");
  }
  co_return JsonOf(response);
}

Task<Status> PlacementClient::Await(Look look, Duration wait) {
  const MonotonicTime begun = env_.clock().Now();
  MonotonicTime answered = begun, next_print = begun;
  std::string printed;
  ShareTimer timer;
  while (true) {
    const StatusOr<Progress> progress = co_await look();
    const MonotonicTime now = env_.clock().Now();
    if (progress.ok()) {
      if (progress->done) co_return OkStatus();
      answered = now;
      const std::string left = timer.Note(progress->share, now);
      if (progress->text != printed && now >= next_print) {
        printed = progress->text;
        next_print = now + kProgressInterval;
        std::cerr << std::string(printed).insert(printed.find_last_not_of('\n') + 1, left);
      }
    } else if (!absl::IsUnavailable(progress.status()) &&
               !absl::IsDeadlineExceeded(progress.status())) {
      co_return progress.status();
    } else if (now >= answered + timeout_) {
      co_return Unavailable("the cluster took the request, and no longer answers: ",
                            Message(progress.status()));
    }
    if (now >= begun + wait) {
      co_return Aborted("not done after ", wait / seconds(1),
                        " s; the cluster goes on with it, and `quadraft balance status` shows how");
    }
    co_await Sleep(env_.executor(), kLookInterval);
  }
}

std::map<uint64_t, std::string> MemberAddresses(const std::string& endpoint, const json& cluster) {
  std::map<uint64_t, std::string> addresses;
  for (const json& row : ArrayAt(cluster, "nodes")) {
    if (NumberAt(row, "node") == 0) continue;
    std::string& address = addresses[NumberAt(row, "node")];
    if (!row.contains("http")) continue;
    const StatusOr<http::Url> url = http::ParseUrl(TextAt(row, "http"));
    if (url.ok() && (url->address.starts_with(kTlsScheme) || !endpoint.starts_with(kTlsScheme)))
      address = url->address;
  }
  return addresses;
}

Task<std::string> FindLeaderAddress(Env& env, const ClientCommon& common,
                                    std::vector<std::string> endpoints) {
  const StatusOr<json> cluster = co_await FetchClusterPage(env, common, endpoints);
  if (!cluster.ok()) co_return std::string();
  co_return MemberAddresses(MostSecureOf(endpoints), *cluster)[NumberAt(*cluster, "leader")];
}

Task<bool> AddElasticMembers(Env& env, const ClientCommon& common, std::vector<uint64_t> leaving,
                             std::vector<std::string>* endpoints) {
  const StatusOr<json> cluster = co_await FetchClusterPage(env, common, *endpoints);
  if (!cluster.ok() || TextAt(*cluster, "elastic") != "true") co_return false;
  const auto leaves = [&leaving](uint64_t node) { return std::ranges::count(leaving, node) > 0; };
  std::vector<std::string> staying, others;
  for (auto& [node, address] : MemberAddresses(MostSecureOf(*endpoints), *cluster)) {
    if (!address.empty()) (leaves(node) ? others : staying).push_back(std::move(address));
  }
  if (leaves(NumberAt(*cluster, "node"))) std::swap(staying, *endpoints);
  staying.insert(staying.end(), others.begin(), others.end());
  for (std::string& address : staying) {
    if (std::ranges::count(*endpoints, address) == 0) endpoints->push_back(std::move(address));
  }
  co_return true;
}

void ReportUnknownNodes(const json& page) {
  for (const json& row : ArrayAt(page, "unknown")) {
    std::cerr << "quadraft: node " << (row.is_object() ? TextAt(row, "node") : row.dump())
              << " has not answered" << (row.contains("error") ? ": " + TextAt(row, "error") : "")
              << "\n";
  }
}

std::string SizeText(uint64_t bytes) {
  constexpr std::array<std::string_view, 6> kUnits = {"kB", "MB", "GB", "TB", "PB", "EB"};
  if (bytes < 1000) return StrCat(bytes, " B");
  uint64_t tenths = bytes / 100;
  size_t unit = 0;
  for (; tenths >= 10'000; tenths /= 1000) ++unit;
  return StrCat(tenths / 10, ".", tenths % 10, " ", kUnits.at(unit));
}

std::string RouteText(const json& move) {
  const uint64_t from = NumberAt(move, "from"), to = NumberAt(move, "to");
  if (from == 0) return StrCat("to node ", to);
  if (to == 0) return StrCat("off node ", from);
  return StrCat("from node ", from, " to node ", to);
}

std::string ShardsText(const json& shards) {
  std::string text;
  for (const json& shard : shards) StrAppend(&text, text.empty() ? "" : " and ", shard.dump());
  return text;
}

std::string CutText(const json& cut) {
  if (cut.contains("at")) return StrCat("split at ", NumberAt(cut, "at"));
  return "merge of " + ShardsText(ArrayAt(cut, "shards"));
}

std::string StageText(const json& move) {
  std::string text = TextAt(move, "stage");
  const auto share = move.find("share");
  if ((text == "copying" || text == "counting") && share != move.end() && share->is_number()) {
    StrAppend(&text, ", ", std::lround(share->get<double>() * 100), " %");
    if (move.contains("bytes")) StrAppend(&text, " of ", SizeText(NumberAt(move, "bytes")));
  }
  if (move.contains("waits_for")) StrAppend(&text, "; it waits: ", TextAt(move, "waits_for"));
  return text;
}

}  // namespace quadraft::cli
