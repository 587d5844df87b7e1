// quadraft shard: the shards of the dataset, which one has a subject's quads, and moves.
#include <algorithm>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "net/http/percent.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/admin/shard_cut.h"
#include "tools/cli/admin/shard_recover.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

Task<StatusOr<json>> Get(Env& env, std::vector<std::string> endpoints, std::string query,
                         const ShardOptions& options, size_t asked_in_turn = 1) {
  ClusterClient client(env, std::move(endpoints));
  client.AskAsOneOf(asked_in_turn);
  http::Request request = RequestTo("GET", "/shards", std::move(query));
  auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
  if (!response.ok()) co_return response.status();
  if (response->status == 404)
    co_return Unimplemented("the node runs a release that predates shards: upgrade it");
  co_return JsonOf(*response);
}

// A shard of an elastic cluster has no numbers while none of its replicas reports.
bool IsReported(const json& row) { return TextAt(row, "reported") != "false"; }

size_t CountReported(const json& rows) {
  return static_cast<size_t>(std::count_if(rows.begin(), rows.end(), IsReported));
}

// Returns the shards in the order of their buckets, so that neighbours stand together.
std::vector<json> InBucketOrder(const std::map<uint64_t, json>& shards) {
  std::vector<json> rows;
  rows.reserve(shards.size());
  for (const auto& [id, row] : shards) rows.push_back(row);
  std::ranges::stable_sort(rows, [](const json& a, const json& b) {
    return ArrayAt(a, "buckets") < ArrayAt(b, "buckets");
  });
  return rows;
}

// A shard that moves for a merge shows the move.
std::string WorkText(const json& row) {
  if (row.contains("move")) return RouteText(row["move"]);
  return row.contains("cut") ? CutText(row["cut"]) : "-";
}

void PrintShards(const json& shards) {
  const bool elastic = shards.front().contains("voters");
  std::vector<std::vector<std::string>> rows = {
      {"SHARD", "BUCKETS", "EPOCH", "LEADER", "MEMBERS", "QUADS", "BYTES", "LAG", "OPEN", "GROUP"}};
  if (elastic) rows[0].insert(rows[0].end(), {"READS/S", "WRITES/S", "WORK"});
  for (const json& row : shards) {
    const auto measured = [&row](const char* key) {
      return IsReported(row) ? ValueAt(row, key) : "-";
    };
    std::string members;
    for (const json& node : row["members"])
      StrAppend(&members, members.empty() ? "" : ",", node.dump());
    rows.push_back({ValueAt(row, "shard"),
                    StrCat(row["buckets"][0].dump(), "-", row["buckets"][1].dump()),
                    ValueAt(row, "epoch"), ValueAt(row, "leader"), members, measured("quads"),
                    measured("bytes"), ValueAt(row, "lag"), measured("open_transactions"),
                    ValueAt(row, "group")});
    if (!elastic) continue;
    rows.back().insert(rows.back().end(), {measured("reads_per_second"),
                                           measured("writes_per_second"), WorkText(row)});
  }
  PrintTable(std::cout, rows);
  for (const json& row : shards) {
    if (IsReported(row)) continue;
    std::cout << "No replica of shard " << ValueAt(row, "shard")
              << " has reported, so its numbers are unknown.\n";
  }
}

// Of several views of a shard its leader's: only that one knows what the others lack.
Task<int> List(Env& env, std::vector<std::string> endpoints, const ShardOptions& options) {
  std::map<uint64_t, json> shards;
  Status failed;
  EndpointFailures failures;
  size_t reported = 0;
  for (const std::string& endpoint : endpoints) {
    std::vector<std::string> only(1, endpoint);
    const auto answer =
        co_await Get(env, std::move(only), std::string(), options, endpoints.size());
    if (!answer.ok()) {
      failed = Annotate(answer.status(), endpoint);
      failures.Add(endpoint, answer.status());
      continue;
    }
    // Every node of an elastic cluster lists all shards. Two such lists must not be mixed, since a
    // split or a merge may lie between them.
    if (!answer->empty() && answer->front().contains("voters")) {
      if (shards.empty() || CountReported(*answer) > reported) {
        reported = CountReported(*answer);
        shards.clear();
        for (const json& row : *answer) shards[NumberAt(row, "shard")] = row;
      }
      continue;
    }
    for (const json& row : *answer) {
      json& known = shards[row["shard"].get<uint64_t>()];
      if (known.is_null() || row.contains("lag")) known = row;
    }
  }
  if (shards.empty()) co_return Complain(endpoints.size() > 1 ? failures.Summary() : failed);
  if (!failed.ok()) Complain(failed);
  StatusOr<json> rows = json(InBucketOrder(shards));
  if (options.verb == "show") rows = OnlyNamed(*rows, "shard", options.subject, "shard");
  if (!rows.ok()) co_return Complain(rows.status());
  if (!PrintsJson(options.output, *rows)) PrintShards(*rows);
  co_return failed.ok() ? 0 : 1;
}

Task<int> Explain(Env& env, std::vector<std::string> endpoints, const ShardOptions& options) {
  const auto answer = co_await Get(env, std::move(endpoints),
                                   "subject=" + http::PercentEncode(options.subject), options);
  if (!answer.ok()) co_return Complain(answer.status());
  if (!PrintsJson(options.output, *answer)) {
    const std::string leader = ValueAt(*answer, "leader");
    std::cout << (*answer)["subject"].get<std::string>() << " has bucket "
              << ValueAt(*answer, "bucket") << ", which is in shard " << ValueAt(*answer, "shard")
              << (leader == "-" ? ", whose leader is not known" : ", led by node " + leader)
              << "\n";
    if (answer->contains("shards"))
      std::cout << "That holds for its rdf:type. With all predicates, its shards are "
                << (*answer)["shards"].dump() << ".\n";
  }
  co_return 0;
}

// Once the move is done, this adds what the cluster says of its end to `report`.
Task<StatusOr<PlacementClient::Progress>> LookAtMove(PlacementClient& client, uint64_t id,
                                                     uint64_t shard, const ShardOptions& options,
                                                     json* report) {
  using Progress = PlacementClient::Progress;
  QR_CO_ASSIGN_OR_RETURN(const json balance, co_await client.Get("/balance"));
  for (const json& move : ArrayAt(balance, "moves")) {
    if (NumberAt(move, "id") == id)
      co_return Progress{false, StrCat("move ", id, ": ", StageText(move), "\n"),
                         RealAt(move, "share")};
  }
  const Status cancelled = Aborted("move ", id, " was cancelled, by an operator or because node ",
                                   options.to, " died, filled up or is being decommissioned");
  for (const json& move : ArrayAt(balance, "ended")) {
    if (NumberAt(move, "id") != id) continue;
    if (TextAt(move, "outcome") != "done") co_return cancelled;
    report->update(move);
    co_return Progress{.done = true};
  }
  // A new leader does not know the moves that its predecessor has ended.
  QR_CO_ASSIGN_OR_RETURN(const json shards, co_await client.Get("/shards"));
  for (const json& row : shards) {
    if (NumberAt(row, "shard") != shard) continue;
    if (row.contains("move") && NumberAt(row["move"], "id") == id) co_return Progress();
    const json& voters = ArrayAt(row, "voters");
    if (std::count(voters.begin(), voters.end(), options.to) > 0) co_return Progress{.done = true};
  }
  co_return cancelled;
}

Task<int> MoveShard(Env& env, std::vector<std::string> endpoints, uint64_t shard,
                    const ShardOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  const std::string path = StrCat("/shards/", shard, "/move");
  const std::string query = StrCat("from=", options.from, "&to=", options.to);
  if (options.dry_run) {
    http::Request request = RequestTo("POST", path, query);
    co_return co_await ShowDryRun(env, options.common, std::move(request), options.output);
  }
  const StatusOr<json> move = co_await client.Send("POST", path, query);
  if (!move.ok()) co_return Complain(move.status());
  const uint64_t id = NumberAt(*move, "id");
  json report = {{"shard", shard}, {"from", options.from}, {"to", options.to}};
  if (move->is_object()) report.update(*move);
  const bool waits = !options.wait.no_wait;
  if (waits) {
    PlacementClient::Look look = [&] { return LookAtMove(client, id, shard, options, &report); };
    const Status moved = co_await client.Await(std::move(look), seconds(options.wait.wait_s));
    if (!moved.ok()) co_return Complain(moved);
    report["outcome"] = "done";
  }
  if (!PrintsJson(options.output, report)) {
    std::cout << "Shard " << shard << (waits ? " has moved" : " is moving") << " from node "
              << options.from << " to node " << options.to << " (move " << id << ").\n";
  }
  co_return 0;
}

}  // namespace

int RunShard(const ShardOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  if (options.at != 0 && options.verb != "split")
    return Complain(InvalidArgument("--at goes with shard split only")), 2;
  if (options.other != 0 && options.verb != "merge")
    return Complain(InvalidArgument("only shard merge takes two arguments")), 2;
  if ((options.yes || options.empty || options.last) && options.verb != "recover")
    return Complain(InvalidArgument("--yes, --empty and --last go with shard recover only")), 2;
  if (options.dry_run && options.verb != "move" && options.verb != "split" &&
      options.verb != "merge")
    return Complain(InvalidArgument("--dry-run goes with shard move, split and merge only")), 2;
  if (options.verb == "move") {
    uint64_t shard = 0;
    if (!absl::SimpleAtoi(options.subject, &shard) || options.from == 0 || options.to == 0)
      return Complain(InvalidArgument("expected shard move SHARD --from NODE --to NODE")), 2;
    return RunFlow(options.common,
                   [&](Env& env) { return MoveShard(env, *endpoints, shard, options); });
  }
  if (options.from != 0 || options.to != 0)
    return Complain(InvalidArgument("--from and --to go with shard move only")), 2;
  if (options.verb == "split" || options.verb == "merge") return RunShardCut(options, *endpoints);
  if (options.verb == "recover") return RunShardRecover(options, *endpoints);
  if (options.verb == "list" && !options.subject.empty())
    return Complain(InvalidArgument("shard list takes no subject; shard explain does")), 2;
  if (options.verb == "show" && options.subject.empty())
    return Complain(InvalidArgument("shard show: the shard's number is missing")), 2;
  if (options.verb == "list" || options.verb == "show")
    return RunFlow(options.common, [&](Env& env) { return List(env, *endpoints, options); });
  if (options.subject.empty())
    return Complain(InvalidArgument("shard explain: the subject's IRI is missing")), 2;
  return RunFlow(options.common, [&](Env& env) { return Explain(env, *endpoints, options); });
}

}  // namespace quadraft::cli
