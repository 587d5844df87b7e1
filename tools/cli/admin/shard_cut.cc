#include "tools/cli/admin/shard_cut.h"

#include <iostream>
#include <utility>

#include "absl/strings/numbers.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

// Returns words such as "split 7".
std::string CutName(const json& cut) { return StrCat(TextAt(cut, "type"), " ", TextAt(cut, "id")); }

std::string RunningCutText(const json& cut, const json& balance) {
  std::string text = StrCat(CutName(cut), ": ", StageText(cut), "\n");
  const json& shards = ArrayAt(cut, "shards");
  for (const json& move : ArrayAt(balance, "moves")) {
    if (shards.empty() || shards.back() != NumberAt(move, "shard")) continue;
    StrAppend(&text, "  shard ", NumberAt(move, "shard"), " moves ", RouteText(move), ": ",
              StageText(move), "\n");
  }
  return text;
}

// Once the cut is done, this adds its outcome and the shards that it has produced to `cut`.
Task<StatusOr<PlacementClient::Progress>> LookAtCut(PlacementClient& client, json* cut) {
  using Progress = PlacementClient::Progress;
  const uint64_t id = NumberAt(*cut, "id");
  QR_CO_ASSIGN_OR_RETURN(const json balance, co_await client.Get("/balance"));
  for (const json& running : ArrayAt(balance, "cuts")) {
    if (NumberAt(running, "id") == id)
      co_return Progress{false, RunningCutText(running, balance), RealAt(running, "share")};
  }
  for (const json& ended : ArrayAt(balance, "ended_cuts")) {
    if (NumberAt(ended, "id") != id) continue;
    if (ended.contains("error"))
      co_return Aborted(CutName(ended), " has failed, because ", TextAt(ended, "error"));
    if (TextAt(ended, "outcome") != "done") {
      co_return Aborted(CutName(ended),
                        " was cancelled, by an operator or because a replica had to be replaced");
    }
    *cut = ended;
    co_return Progress{.done = true};
  }
  // A new leader does not know the cuts that its predecessor has ended.
  QR_CO_ASSIGN_OR_RETURN(const json shards, co_await client.Get("/shards"));
  json into = json::array();
  for (const json& row : shards) {
    if (row.contains("cut") && NumberAt(row["cut"], "id") == id) co_return Progress();
    if (NumberAt(row, "origin") == id) into.push_back(NumberAt(row, "shard"));
  }
  if (into.empty()) {
    co_return Aborted(CutName(*cut),
                      " has ended under another leader, and no shard is its result: `quadraft "
                      "shard list` shows the shards as they are");
  }
  (*cut)["outcome"] = "done";
  (*cut)["into"] = std::move(into);
  co_return Progress{.done = true};
}

std::string CutOutcomeText(const json& cut) {
  const bool done = cut.contains("into");
  const std::string sources = ShardsText(ArrayAt(cut, "shards"));
  const std::string targets = ShardsText(ArrayAt(cut, "into"));
  if (!cut.contains("at")) {
    if (!done) return StrCat("Shards ", sources, " are being merged");
    return StrCat("Shards ", sources, " are merged into shard ", targets);
  }
  if (!done) return StrCat("Shard ", sources, " is being split at bucket ", NumberAt(cut, "at"));
  return StrCat("Shard ", sources, " is split at bucket ", NumberAt(cut, "at"), " into shards ",
                targets);
}

Task<int> CutShard(Env& env, std::vector<std::string> endpoints, uint64_t shard,
                   const ShardOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  const std::string path = StrCat("/shards/", shard, "/", options.verb);
  std::string query;
  if (options.at != 0) query = StrCat("at=", options.at);
  if (options.other != 0) query = StrCat("with=", options.other);
  if (options.dry_run) {
    http::Request request = RequestTo("POST", path, query);
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  StatusOr<json> cut = co_await client.Send("POST", path, query);
  if (!cut.ok()) co_return Complain(cut.status());
  if (!options.wait.no_wait) {
    PlacementClient::Look look = [&] { return LookAtCut(client, &*cut); };
    const Status done = co_await client.Await(std::move(look), seconds(options.wait.wait_s));
    if (!done.ok()) co_return Complain(done);
  }
  if (!PrintsJson(options.output, *cut))
    std::cout << CutOutcomeText(*cut) << " (" << CutName(*cut) << ").\n";
  co_return 0;
}

}  // namespace

int RunShardCut(const ShardOptions& options, const std::vector<std::string>& endpoints) {
  const bool merges = options.verb == "merge";
  uint64_t shard = 0;
  if (!absl::SimpleAtoi(options.subject, &shard) || shard == 0 || (merges && options.other == 0)) {
    Complain(InvalidArgument("expected ",
                             merges ? "shard merge SHARD SHARD" : "shard split SHARD [--at BUCKET]",
                             "; `quadraft shard list` shows the shards"));
    return 2;
  }
  return RunFlow(options.common,
                 [&](Env& env) { return CutShard(env, endpoints, shard, options); });
}

}  // namespace quadraft::cli
