#include "tools/cli/data/shard_spread.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/bucket.h"
#include "sparql/protocol/errors.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {
namespace {

// The balancer leaves the nodes within two shards of each other, and merges none at this number.
constexpr uint64_t kSpreadReplicasPerNode = 6;
constexpr uint64_t kSpreadShardQuadsMin = 250'000;
constexpr Duration kSpreadWaitMax = seconds(60), kSpreadPause = milliseconds(200);
constexpr Duration kSpreadRequestTimeout = seconds(5);
// A refusal may come from a shard that has changed since it was listed, but not so many in a row.
constexpr int kSpreadRefusalsMax = 15;

BucketRange BucketsOfShardRow(const nlohmann::json& shard) {
  const nlohmann::json& ends = ArrayAt(shard, "buckets");
  if (ends.size() != 2 || !ends[0].is_number_unsigned() || !ends[1].is_number_unsigned())
    return {0, 0};
  return {ends[0].get<uint32_t>(), ends[1].get<uint32_t>() + 1};
}

// Returns the ascending buckets at which further shards should begin.
std::vector<uint64_t> PlanSpreadBorders(const nlohmann::json& balance, const nlohmann::json& shards,
                                        uint64_t quads, uint64_t stored_max) {
  const uint64_t nodes = NumberAt(balance, "nodes"), replicas = NumberAt(balance, "replicas");
  if (replicas == 0 || nodes <= replicas || !ArrayAt(balance, "paused").empty()) return {};
  const uint64_t wanted = std::min({nodes * kSpreadReplicasPerNode / replicas,
                                    quads / kSpreadShardQuadsMin, uint64_t{kShardBucketCount}});
  std::vector<uint64_t> borders;
  uint64_t stored = 0;
  for (const nlohmann::json& shard : shards) {
    stored += NumberAt(shard, "quads");
    if (stored > stored_max || TextAt(shard, "reported") == "false") return {};
    const BucketRange buckets = BucketsOfShardRow(shard);
    const uint64_t width = buckets.end - buckets.begin, parts = width * wanted / kShardBucketCount;
    for (uint64_t part = 1; part < parts; ++part)
      borders.push_back(buckets.begin + width * part / parts);
  }
  std::ranges::sort(borders);
  return borders;
}

Task<StatusOr<nlohmann::json>> FetchPlacementPage(ClusterClient& client, std::string path) {
  return FetchJson(client, RequestTo("GET", std::move(path)), kSpreadRequestTimeout);
}

// Begins the next split of each idle shard. Returns true if no border lies inside a shard.
Task<StatusOr<bool>> SplitAtBorders(ClusterClient& client, const std::vector<uint64_t>& borders,
                                    int* refusals) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json shards,
                         co_await FetchPlacementPage(client, "/shards"));
  bool done = true;
  for (const nlohmann::json& shard : shards) {
    const BucketRange buckets = BucketsOfShardRow(shard);
    const auto first = std::ranges::upper_bound(borders, uint64_t{buckets.begin});
    const auto end = std::ranges::lower_bound(borders, uint64_t{buckets.end});
    if (first >= end) continue;
    done = false;
    if (shard.contains("cut") || shard.contains("move")) continue;
    http::Request split = RequestTo("POST", StrCat("/shards/", NumberAt(shard, "shard"), "/split"),
                                    StrCat("at=", first[(end - first) / 2]));
    QR_CO_ASSIGN_OR_RETURN(const http::Response answer,
                           co_await client.Send(std::move(split), kSpreadRequestTimeout));
    *refusals = answer.status < 300 ? 0 : *refusals + 1;
    if (answer.status == 401 || answer.status == 403 || *refusals == kSpreadRefusalsMax)
      co_return ErrorOf(answer);
    if (*refusals > 0) break;
  }
  co_return done;
}

// Returns the new number of shards, or zero if there is nothing to do.
Task<StatusOr<uint64_t>> SplitAndAwaitBalance(Env& env, ClusterClient& client, uint64_t quads,
                                              uint64_t stored_max) {
  const StatusOr<nlohmann::json> before = co_await FetchPlacementPage(client, "/balance");
  // A classic cluster has no balancer, and an older release has no such page.
  const int status = sparql::HttpStatusFor(before.status());
  if (status == 412 || status == 404) co_return uint64_t{0};
  QR_CO_RETURN_IF_ERROR(before.status());
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json shards,
                         co_await FetchPlacementPage(client, "/shards"));
  const std::vector<uint64_t> borders = PlanSpreadBorders(*before, shards, quads, stored_max);
  if (borders.empty()) co_return uint64_t{0};
  int refusals = 0;
  for (const MonotonicTime end = env.clock().Now() + kSpreadWaitMax; env.clock().Now() < end;) {
    QR_CO_ASSIGN_OR_RETURN(const bool split, co_await SplitAtBorders(client, borders, &refusals));
    co_await Sleep(env.executor(), kSpreadPause);
    if (!split) continue;
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json now,
                           co_await FetchPlacementPage(client, "/balance"));
    if (TextAt(now, "balanced") == "true") co_return NumberAt(now, "shards");
  }
  co_return DeadlineExceeded("that takes too long; see `quadraft balance status`");
}

}  // namespace

Task<std::string> SpreadShards(Env& env, std::vector<std::string> endpoints, uint64_t quads,
                               uint64_t stored_max) {
  if (quads < kSpreadLoadQuadsMin) co_return "";
  ClusterClient client(env, std::move(endpoints));
  client.IgnoreDataset();
  const StatusOr<uint64_t> shards = co_await SplitAndAwaitBalance(env, client, quads, stored_max);
  if (!shards.ok())
    co_return StrCat("going on without spreading the shards over the nodes first: ",
                     Message(shards.status()));
  co_return *shards == 0
      ? std::string()
      : StrCat("the cluster now has ", *shards, " shards, so that its nodes share the work");
}

}  // namespace quadraft::cli
