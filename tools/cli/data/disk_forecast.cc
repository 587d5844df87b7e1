#include "tools/cli/data/disk_forecast.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <utility>

#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/data/load_progress.h"

namespace quadraft::cli {
namespace {

// A smaller load finds out soon enough.
constexpr uint64_t kForecastQuadsMin = 5'000'000;
constexpr Duration kForecastTimeout = seconds(5);

}  // namespace

StatusOr<std::string> ForecastDisk(uint64_t quads, uint64_t free_bytes, QuadBytes each) {
  if (quads < kForecastQuadsMin || free_bytes / each.ample >= quads) return std::string();
  const std::string need =
      StrCat("about ", Thousands(quads), " quads usually need between ",
             Thousands(quads * each.compact >> 20), " and ", Thousands(quads * each.ample >> 20),
             " MB for each copy, and ", Thousands(free_bytes >> 20), " MB are free");
  if (free_bytes / each.compact >= quads) return "the disk may fill up: " + need;
  return FailedPrecondition("nothing was done: ", need,
                            "; provide more space, or try all the same with --no-disk-check");
}

Status HeedForecast(std::string_view command, const StatusOr<std::string>& forecast) {
  if (forecast.ok() && !forecast->empty()) std::cerr << command << ": " << *forecast << "\n";
  return forecast.status();
}

Status CheckRoomAt(std::string_view command, const std::string& path, uint64_t quads,
                   QuadBytes each) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  if (error || space.capacity == 0) return OkStatus();
  return HeedForecast(command, ForecastDisk(quads, space.available, each));
}

Task<StatusOr<std::string>> ForecastClusterDisks(Env& env, std::vector<std::string> endpoints,
                                                 uint64_t quads) {
  if (quads < kForecastQuadsMin) co_return std::string();
  ClusterClient client(env, std::move(endpoints));
  const StatusOr<nlohmann::json> cluster =
      co_await FetchJson(client, RequestTo("GET", "/cluster"), kForecastTimeout);
  if (!cluster.ok()) co_return std::string();
  uint64_t nodes = 0, all_free = 0, held = 0;
  for (const nlohmann::json& node : ArrayAt(*cluster, "nodes")) {
    if (TextAt(node, "witness") == "true") continue;
    if (!node.contains("disk") || !(node.contains("quads") || node.contains("held_quads")))
      co_return std::string();
    ++nodes;
    all_free += NumberAt(node["disk"], "free_bytes");
    held += std::max(NumberAt(node, "quads"), NumberAt(node, "held_quads"));
  }
  uint64_t replicas = nodes;
  if (TextAt(*cluster, "elastic") == "true") {
    const StatusOr<nlohmann::json> balance =
        co_await FetchJson(client, RequestTo("GET", "/balance"), kForecastTimeout);
    replicas = std::min(nodes, balance.ok() ? NumberAt(*balance, "replicas") : 1);
  }
  if (replicas == 0) co_return std::string();
  co_return ForecastDisk(quads - std::min(quads, held / replicas), all_free / replicas,
                         kStoredQuadBytes);
}

}  // namespace quadraft::cli
