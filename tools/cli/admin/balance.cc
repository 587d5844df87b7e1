#include "tools/cli/admin/balance.h"

#include <iostream>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/placement/placer.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr std::string_view kMoveKinds = "copies, decommission, zone, disk, size, load or merge";

void ExplainGrowth(uint32_t replicas) {
  std::cout
      << "This makes a classic cluster elastic, while it keeps serving. Each shard will lie "
         "on "
      << Quantity(replicas, "node")
      << ", and the cluster splits, merges and moves shards by itself.\n"
         "It cannot be undone, except by restoring a backup into a new cluster. Afterwards:\n"
         "  - large and busy shards are split, and an update of several shards is slower than "
         "one of a single shard;\n"
         "  - other nodes delete their copies of a shard, and queries fetch what their node "
         "lacks;\n"
         "  - the cluster takes no witnesses and no older programs.\n"
      << std::flush;
}

Task<int> Grow(Env& env, std::vector<std::string> endpoints, const GrowOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  std::string query = StrCat("replicas=", options.replicas, options.yes ? "" : "&dry-run=true");
  if (!options.yes && options.output != "json") ExplainGrowth(options.replicas);
  const StatusOr<json> grown = co_await client.Send("POST", "/cluster/grow", std::move(query));
  if (!grown.ok()) co_return Complain(grown.status());
  if (PrintsJson(options.output, *grown)) co_return 0;
  if (!options.yes) {
    std::cout << "Nothing blocks that: the cluster has "
              << Quantity(NumberAt(*grown, "shards"), "shard") << ", and its "
              << Quantity(NumberAt(*grown, "nodes"), "node")
              << " can grow. Nothing was changed; add --yes to do it.\n";
  } else {
    std::cout << "The cluster is elastic now, which cannot be undone. It has "
              << Quantity(NumberAt(*grown, "shards"), "shard") << " on "
              << Quantity(NumberAt(*grown, "nodes"), "node") << ", and keeps "
              << Quantity(NumberAt(*grown, "replicas"), "replica")
              << " of each.\n`quadraft balance status` shows what moves.\n";
  }
  co_return 0;
}

void PrintBalanceSummary(const json& balance) {
  std::cout << (TextAt(balance, "balanced") == "true" ? "The cluster is balanced. "
                                                      : "The cluster is not balanced yet. ")
            << "It has " << Quantity(NumberAt(balance, "nodes"), "node") << ", and needs "
            << NumberAt(balance, "nodes_wanted") << " for "
            << Quantity(NumberAt(balance, "replicas"), "replica") << " of each shard.\n";
  if (NumberAt(balance, "nodes_wanted") > NumberAt(balance, "nodes"))
    std::cout << "That number also follows the load; `quadraft forecast` shows both.\n";
  for (const auto& [key, what] :
       {std::pair("dead_nodes", "Dead nodes"),
        std::pair("under_replicated_shards", "Shards with too few live replicas"),
        std::pair("shards_without_majority", "Shards without a live majority")}) {
    if (NumberAt(balance, key) > 0) std::cout << what << ": " << NumberAt(balance, key) << "\n";
  }
  std::string paused;
  for (const json& kind : ArrayAt(balance, "paused")) {
    if (kind.is_string()) StrAppend(&paused, paused.empty() ? "" : ", ", kind.get<std::string>());
  }
  if (!paused.empty()) std::cout << "Paused: " << paused << "\n";
  for (const json& hot : ArrayAt(balance, "hot_buckets")) {
    std::cout << "Bucket " << NumberAt(hot, "bucket") << " of shard " << NumberAt(hot, "shard")
              << " has " << TextAt(hot, "requests_per_second")
              << " requests a second, and cannot be split.\n";
  }
  for (const json& shard : ArrayAt(balance, "oversized_shards"))
    std::cout << "Shard " << shard << " exceeds shard-quads, and its one bucket cannot be split.\n";
}

void PrintBalance(const json& balance) {
  PrintBalanceSummary(balance);
  auto moves = TableOf(ArrayAt(balance, "moves"), {{"MOVE", "id"},
                                                   {"SHARD", "shard"},
                                                   {"FROM", "from"},
                                                   {"TO", "to"},
                                                   {"KIND", "kind"},
                                                   {"PROGRESS", StageText}});
  std::vector<std::vector<std::string>> cuts = {{"CUT", "SHARDS", "WHAT", "KIND", "PROGRESS"}};
  for (const json& cut : ArrayAt(balance, "cuts")) {
    cuts.push_back({TextAt(cut, "id"), ShardsText(ArrayAt(cut, "shards")),
                    cut.contains("at") ? CutText(cut) : "merge", TextAt(cut, "kind"),
                    StageText(cut)});
  }
  auto waits = TableOf(ArrayAt(balance, "waiting"),
                       {{"SHARD", "shard"}, {"KIND", "kind"}, {"WAITS BECAUSE", "why"}});
  for (const auto* rows : {&moves, &cuts, &waits}) {
    if (rows->size() == 1) continue;
    std::cout << "\n";
    PrintTable(std::cout, *rows);
  }
}

StatusOr<http::Request> BalanceRequestOf(const BalanceOptions& options) {
  if (options.verb == "status") {
    if (!options.words.empty()) return InvalidArgument("balance status takes no argument");
    return RequestTo("GET", "/balance", "");
  }
  if (options.verb == "cancel") {
    uint64_t id = 0;
    if (options.words.size() != 1 || !absl::SimpleAtoi(options.words[0], &id)) {
      return InvalidArgument(
          "balance cancel takes the number of one move, split or merge; `quadraft balance status` "
          "shows them");
    }
    return RequestTo("DELETE", StrCat("/balance/moves/", id), "");
  }
  std::string query;
  for (const std::string& kind : options.words) {
    if (placement::ReasonNamed(kind).value_or(placement::Reason::kOperator) ==
        placement::Reason::kOperator) {
      return InvalidArgument("balance ", options.verb, " ", kind, ": expected ", kMoveKinds);
    }
    StrAppend(&query, query.empty() ? "" : "&", "kind=", kind);
  }
  return RequestTo("POST", "/balance/" + options.verb, query);
}

Task<int> Balance(Env& env, std::vector<std::string> endpoints, http::Request request,
                  const BalanceOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  const StatusOr<json> balance = co_await client.Send(std::move(request));
  if (!balance.ok()) co_return Complain(balance.status());
  if (!PrintsJson(options.output, *balance)) PrintBalance(*balance);
  co_return 0;
}

}  // namespace

void AddCluster(CLI::App* app, const AddCommonOptions& common, GrowOptions* options) {
  CLI::App* const command =
      app->add_subcommand("cluster",
                          "Show all members, or make a cluster elastic, so that more nodes hold "
                          "more data (docs/scaling-out.md)");
  common(command, &options->common);
  command
      ->add_option("verb", options->verb,
                   "status (the same as `status --all`); grow (it cannot be undone)")
      ->required()
      ->check(CLI::IsMember({"status", "grow"}));
  command->add_option("--replicas", options->replicas, "How many nodes hold each shard")
      ->capture_default_str()
      ->check(CLI::Range(1, 7));
  command->add_flag(
      "--yes", options->yes,
      "Do it; without this it only says what would change, and checks that the cluster can grow");
  AddOutputOption(command, &options->output);
}

int RunCluster(const GrowOptions& options) {
  if (options.verb == "status")
    return RunStatus({.common = options.common, .output = options.output, .all = true});
  return RunOnCluster(options.common,
                      [&](Env& env, const auto& nodes) { return Grow(env, nodes, options); });
}

void AddBalance(CLI::App* app, const AddCommonOptions& common, BalanceOptions* options) {
  CLI::App* const command = app->add_subcommand(
      "balance", "Show the moves, splits and merges of an elastic cluster, or hold them back");
  common(command, &options->common);
  command
      ->add_option("verb", options->verb,
                   "status; pause [KIND]... (no such work begins; the default is all); resume "
                   "[KIND]...; cancel ID (of a move, a split or a merge)")
      ->capture_default_str()
      ->check(CLI::IsMember({"status", "pause", "resume", "cancel"}));
  command->add_option("words", options->words, StrCat("A KIND is ", kMoveKinds));
  AddOutputOption(command, &options->output);
}

int RunBalance(const BalanceOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  auto request = BalanceRequestOf(options);
  if (!request.ok()) return Complain(request.status()), 2;
  return RunFlow(options.common,
                 [&](Env& env) { return Balance(env, *endpoints, *request, options); });
}

}  // namespace quadraft::cli
