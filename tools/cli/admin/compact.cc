#include "tools/cli/admin/compact.h"

#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "core/rdf/text.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/admin/plan_check.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr std::string_view kErasedText =
    "Erased: the logs and states of these nodes no longer hold what was deleted before this "
    "command began.\n"
    "Not covered:\n"
    "  - backups and archived logs: take one with --full, and run `quadraft backup prune`\n"
    "  - audit logs, the nodes' own output, and exported traces\n"
    "  - the file that --partitioner names, and the splitters of a range partitioner\n"
    "  - the copies of consumers of the change feed\n"
    "  - the disks of nodes that have left the cluster\n"
    "  - the memory of running nodes, including their lists of slow queries\n"
    "  - freed blocks and snapshots of the file system or the device\n"
    "A text also stays while any quad, or any update since the command began, contains it.\n";

std::string CompactionProgressText(const json& report) {
  std::string text;
  if (NumberAt(report, "attempt") > 1)
    StrAppend(&text, "attempt ", NumberAt(report, "attempt"), ", because replicas changed\n");
  if (report.contains("step")) return StrCat(text, "the erasure ", TextAt(report, "step"), "\n");
  for (const json& node : ArrayAt(report, "nodes")) {
    if (TextAt(node, "state") == "none") continue;
    StrAppend(&text, "node ", NumberAt(node, "node"), ": ",
              TextAt(node, node.contains("step") ? "step" : "state"));
    if (const uint64_t total = NumberAt(node, "total"); total > 0) {
      StrAppend(&text, ", ", 100 * NumberAt(node, "done") / total, " % of ", total, " ",
                TextAt(node, "unit"));
    }
    text += '\n';
  }
  return text;
}

void PrintCompaction(const json& report, bool erased) {
  std::vector<std::vector<std::string>> rows = {{"NODE", "BEFORE", "AFTER", "TERMS FORGOTTEN"}};
  uint64_t before = 0, after = 0;
  for (const json& node : ArrayAt(report, "nodes")) {
    before += NumberAt(node, "bytes_before");
    after += NumberAt(node, "bytes_after");
    rows.push_back({StrCat(NumberAt(node, "node")), SizeText(NumberAt(node, "bytes_before")),
                    SizeText(NumberAt(node, "bytes_after")),
                    StrCat(NumberAt(node, "terms_forgotten"))});
  }
  PrintTable(std::cout, rows);
  std::cout << "The nodes took " << SizeText(before) << " and take " << SizeText(after)
            << " now.\n";
  if (erased) {
    std::cout << kErasedText;
  } else {
    std::cout << "Recent versions of deleted quads are still kept; --erase gives them up too.\n";
  }
}

// Adds `unused_plan_iris` to the report of a finished erasure, or else `plan_error`.
Task<void> CheckPlan(Env& env, std::vector<std::string> endpoints, const CompactOptions& options,
                     json* report) {
  const StatusOr<std::vector<std::string>> unused =
      co_await FindUnusedPlanIris(env, std::move(endpoints), seconds(options.common.timeout_s));
  if (unused.ok()) {
    (*report)["unused_plan_iris"] = *unused;
  } else {
    (*report)["plan_error"] = Message(unused.status());
  }
}

void PrintPlanCheck(const json& report) {
  if (report.contains("plan_error")) {
    std::cout << "The partitioner's plan could not be compared with the data, so look at GET "
                 "/partitioner yourself: "
              << TextAt(report, "plan_error") << "\n";
  }
  const json& unused = ArrayAt(report, "unused_plan_iris");
  if (unused.empty()) return;
  std::cout
      << "NOT erased: the partitioner's plan names these IRIs, which place no quad any more. "
         "To remove\nprefixes or predicates, run `quadraft upgrade finalize` and erase again. To "
         "remove splitters, give\n`quadraft partition apply` another plan and erase again "
         "(docs/erasure.md).\n";
  for (const json& iri : unused) std::cout << "  " << iri.dump() << "\n";
}

// Returns the names of the feeds that still have a valid cursor. A cluster without feeds has none.
Task<std::set<std::string>> FeedsWithCursor(PlacementClient& client, json* all) {
  *all = (co_await client.Get("/feeds")).value_or(json::object());
  std::set<std::string> names;
  for (const json& feed : ArrayAt(*all, "feeds")) {
    if (TextAt(feed, "state") != "reset") names.insert(TextAt(feed, "name"));
  }
  co_return names;
}

// Adds `reset_feeds` and `stuck_sagas` to the report of a forced erasure. `before` has the feeds
// that had a valid cursor.
Task<void> FindForcedLosses(PlacementClient& client, std::set<std::string> before, json* report) {
  json feeds, reset = json::array();
  const std::set<std::string> after = co_await FeedsWithCursor(client, &feeds);
  for (const json& feed : ArrayAt(feeds, "feeds")) {
    const std::string name = TextAt(feed, "name");
    if (before.contains(name) && !after.contains(name)) reset.push_back(name);
  }
  (*report)["reset_feeds"] = std::move(reset);
  const json sagas =
      (co_await client.Send("GET", "/sagas", "state=stuck&limit=1")).value_or(json::object());
  (*report)["stuck_sagas"] = !ArrayAt(sagas, "sagas").empty();
}

void PrintForcedLosses(const json& report) {
  PrintDestroyedWork(report, /*dry_run=*/false);
  const json& feeds = ArrayAt(report, "reset_feeds");
  if (!feeds.empty())
    std::cout << "--force has reset these feeds, whose consumers must discard their copies and "
                 "start again:\n";
  for (const json& name : feeds) std::cout << "  " << name.get<std::string>() << "\n";
  if (report.value("stuck_sagas", false)) {
    std::cout << "Some sagas are stuck. --force has cancelled those that were unfinished, and "
                 "their steps must be undone by hand: see `quadraft saga list --state stuck`.\n";
  }
}

// Replaces *report by the present state of the same compaction.
Task<StatusOr<PlacementClient::Progress>> LookAtCompaction(PlacementClient& client, json* report) {
  QR_CO_ASSIGN_OR_RETURN(json now, co_await client.Get("/compact"));
  if (NumberAt(now, "id") != NumberAt(*report, "id")) {
    // A node that the coordinator has not reached yet reports an earlier compaction, or none.
    if (NumberAt(now, "started") >= NumberAt(*report, "started") &&
        TextAt(now, "state") == "running") {
      co_return FailedPrecondition("a newer compaction has replaced this one");
    }
    co_return Unavailable("the compaction is not known; node ", NumberAt(*report, "coordinator"),
                          " may have been restarted");
  }
  *report = std::move(now);
  PlacementClient::Progress progress;
  progress.done = TextAt(*report, "state") != "running";
  progress.text = CompactionProgressText(*report);
  // The nodes may be at steps with different units, so the one with the smallest share counts.
  progress.share = 1;
  for (const json& node : ArrayAt(*report, "nodes")) {
    if (const double total = RealAt(node, "total"); total > 0)
      progress.share = std::min(progress.share, RealAt(node, "done") / total);
  }
  co_return progress;
}

Task<int> Compact(Env& env, std::vector<std::string> endpoints, const CompactOptions& options) {
  PlacementClient client(env, endpoints, options.common);
  const std::string query =
      StrCat("erase=", options.erase ? "true" : "false",
             "&blocked-timeout=", options.blocked_timeout_s, options.force ? "&force=true" : "");
  json feeds;
  std::set<std::string> with_cursor;
  if (options.force) with_cursor = co_await FeedsWithCursor(client, &feeds);
  StatusOr<json> report = co_await client.Send("POST", "/compact", query);
  if (!report.ok()) co_return Complain(report.status());
  Status outcome;
  if (!options.wait.no_wait) {
    PlacementClient::Look look = [&] { return LookAtCompaction(client, &*report); };
    outcome = co_await client.Await(std::move(look), seconds(options.wait.wait_s));
  }
  if (absl::IsAborted(outcome)) {
    co_return Complain(Aborted("not done after ", options.wait.wait_s,
                               " s; the nodes go on with it, and GET /compact shows how"));
  }
  if (outcome.ok() && TextAt(*report, "state") == "failed")
    outcome = FailedPrecondition(TextAt(*report, "error"));
  if (outcome.ok() && options.erase && !options.wait.no_wait)
    co_await CheckPlan(env, std::move(endpoints), options, &*report);
  if (options.force && !options.wait.no_wait)
    co_await FindForcedLosses(client, with_cursor, &*report);
  if (options.output == "json") std::cout << report->dump(2) << "\n";
  if (options.output != "json") PrintForcedLosses(*report);
  if (!outcome.ok()) {
    co_return Complain(FailedPrecondition(
        options.erase ? "the erasure is not complete: " : "the compaction is not complete: ",
        Message(outcome), ". The command can be repeated"));
  }
  if (options.output == "json") co_return 0;
  if (options.wait.no_wait) {
    std::cout << "The compaction has begun; GET /compact shows how far it is.\n";
  } else {
    PrintCompaction(*report, options.erase);
    PrintPlanCheck(*report);
  }
  co_return 0;
}

}  // namespace

void PrintDestroyedWork(const json& answer, bool dry_run) {
  for (const json& loss : ArrayAt(answer, "losses")) {
    if (!loss.is_string()) continue;
    std::cout << (dry_run ? "--force would destroy " : "--force has destroyed ")
              << rdf::Visible(loss.get<std::string>()) << ".\n";
  }
}

void AddCompact(CLI::App* app, const AddCommonOptions& common, CompactOptions* options) {
  CLI::App* const command = app->add_subcommand(
      "compact", "Return the space of deleted data on every node, or erase it (docs/erasure.md)");
  common(command, &options->common);
  CLI::Option* const erase = command->add_flag(
      "--erase", options->erase,
      "Also give up old versions, so that no node's log or state holds deleted data");
  command
      ->add_flag("--force", options->force,
                 "Erase even if named feeds or sagas still need the data; such feeds get 410")
      ->needs(erase);
  command
      ->add_option(
          "--blocked-timeout", options->blocked_timeout_s,
          "Seconds for which a query, a backup, a transaction or a feed may hold up a node")
      ->capture_default_str()
      ->check(CLI::Range(1, 86'400));
  CLI::Option* const limit =
      command
          ->add_option("--wait", options->wait.wait_s,
                       "Seconds to wait until all nodes are done; they go on after that")
          ->capture_default_str();
  command->add_flag("--no-wait", options->wait.no_wait, "Return as soon as the work has begun")
      ->excludes(limit);
  AddOutputOption(command, &options->output);
}

int RunCompact(const CompactOptions& options) {
  return RunOnCluster(options.common,
                      [&](Env& env, const auto& nodes) { return Compact(env, nodes, options); });
}

}  // namespace quadraft::cli
