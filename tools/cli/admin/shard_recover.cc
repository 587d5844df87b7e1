#include "tools/cli/admin/shard_recover.h"

#include <iostream>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/env/executor.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

// A node counts as lost after five seconds of silence, which a new leader counts from its election.
constexpr Duration kSilenceWait = seconds(12), kSilencePause = milliseconds(500);

std::string JoinedItems(const json& object, const char* key, std::string_view separator = ", ") {
  std::string text;
  for (const json& item : ArrayAt(object, key)) {
    if (!text.empty()) text += separator;
    text += item.is_string() ? item.get<std::string>() : item.dump();
  }
  return text;
}

void PrintSurvivingReplicas(const json& recovery) {
  const json& replicas = ArrayAt(recovery, "replicas");
  if (replicas.empty()) {
    std::cout << "No replica of shard " << NumberAt(recovery, "shard")
              << " has survived. ALL of its quads and sessions are lost.\n";
    return;
  }
  std::vector<std::vector<std::string>> rows = {
      {"NODE", "ROLE", "LOG ENDS AT", "TERM", "KNOWN AS COMMITTED", "QUADS", "NEWEST UPDATE"}};
  for (const json& replica : replicas) {
    rows.push_back({TextAt(replica, "node"),
                    TextAt(replica, "voter") == "true" ? "voter" : "learner",
                    TextAt(replica, "last"), TextAt(replica, "term"), TextAt(replica, "committed"),
                    TextAt(replica, "quads"), TextAt(replica, "newest")});
  }
  std::cout << "These replicas of shard " << NumberAt(recovery, "shard") << " have survived:\n";
  PrintTable(std::cout, rows);
  std::cout << "Every update with a log_index below " << NumberAt(recovery, "whole_below")
            << " is whole. Later updates of this shard may be missing,\nand updates that were "
               "never acknowledged may appear.\n";
}

void PrintRecoverySteps(const json& recovery, bool planned) {
  std::cout << "Node " << NumberAt(recovery, "node") << (planned ? " would become" : " became")
            << " the only voter of the shard. The cluster then restores the other copies.\n";
  if (const std::string barred = JoinedItems(recovery, "barred"); !barred.empty()) {
    std::cout << "These lost nodes " << (planned ? "would be" : "were")
              << " barred from the shard and decommissioned: " << barred << ".\n";
  }
  if (const std::string work = JoinedItems(recovery, "cancelled"); !work.empty())
    std::cout << "This " << (planned ? "would cancel " : "cancelled ") << work << ".\n";
}

void PrintOpenTransactions(const json& recovery, bool planned) {
  const uint64_t open = NumberAt(recovery, "open_transactions");
  if (open == 0) return;
  std::cout << "Open transactions: " << open << ". ";
  const std::string others = JoinedItems(recovery, "waits_for");
  if (!others.empty()) {
    std::cout << "They keep their locks until these shards have a majority too: " << others;
  } else {
    std::cout << "Each " << (planned ? "would be" : "is being") << " committed or aborted";
  }
  std::cout << ".\n";
}

// A longer table would scroll the rest of the report away.
constexpr size_t kTornRowsMax = 20;

void PrintTornTransactions(const json& recovery, bool planned) {
  const json& torn = ArrayAt(recovery, "torn");
  const bool complete = TextAt(recovery, "complete") == "true";
  if (!complete) {
    std::cout << "The nodes do not remember all transactions since then, so some may be torn "
                 "that cannot be named.\n";
  }
  if (torn.empty()) {
    std::cout << (complete ? "No transaction " : "None of those that they remember ")
              << (planned ? "would be" : "is") << " torn.\n";
    return;
  }
  std::vector<std::vector<std::string>> rows = {
      {"LOG_INDEX", "IN SHARDS", "MISSING IN SHARDS", "SOME SUBJECTS THAT IT CHANGED"}};
  for (const json& one : torn) {
    if (rows.size() > kTornRowsMax) break;
    rows.push_back({one.contains("log_index") ? TextAt(one, "log_index") : "unknown",
                    JoinedItems(one, "present", " "), JoinedItems(one, "missing", " "),
                    JoinedItems(one, "subjects", " ")});
  }
  std::cout << "These transactions " << (planned ? "would be" : "are") << " torn:\n";
  PrintTable(std::cout, rows);
  if (torn.size() > kTornRowsMax) {
    std::cout << "These are the first " << kTornRowsMax << " of " << torn.size() << ". "
              << (planned ? "-o json" : "--last -o json") << " lists all of them.\n";
  }
  if (!planned) std::cout << "Correct their data, or restore a backup into a new cluster.\n";
}

void PrintRecovery(const json& recovery, const ShardOptions& options) {
  if (PrintsJson(options.output, recovery)) return;
  const std::string state = TextAt(recovery, "state");
  const bool planned = state == "planned";
  PrintSurvivingReplicas(recovery);
  PrintRecoverySteps(recovery, planned);
  PrintOpenTransactions(recovery, planned);
  PrintTornTransactions(recovery, planned);
  if (planned) {
    std::cout << "Nothing was changed. If the lost nodes can come back, start them instead. "
                 "Otherwise add --yes.\n";
  } else {
    std::cout << "Shard " << NumberAt(recovery, "shard")
              << (state == "starting" ? " has no leader yet.\n" : " serves again.\n");
    std::cerr << "quadraft: a recovery ends the history of all shards, resets all feeds, and "
                 "pauses sagas and triggers until `quadraft saga resume`. It may have lost recent "
                 "erasures: check `quadraft erase status` (docs/privacy.md). Mergeable graphs "
                 "stop until `quadraft merge rejoin` (docs/merging.md), and ledgers continue "
                 "under a new origin (docs/ledger.md).\n";
  }
}

// Unavailable says that nothing was done, so the request can be repeated.
Task<StatusOr<json>> RequestRecovery(Env& env, PlacementClient& client, std::string path,
                                     const ShardOptions& options) {
  const std::string method = options.last ? "GET" : "POST";
  const std::string query =
      options.last ? "" : StrCat("dry-run=", !options.yes, "&empty=", options.empty);
  const MonotonicTime deadline = env.clock().Now() + kSilenceWait;
  while (true) {
    StatusOr<json> answer = co_await client.Send(method, path, query);
    if (!absl::IsUnavailable(answer.status()) || env.clock().Now() >= deadline) co_return answer;
    co_await Sleep(env.executor(), kSilencePause);
  }
}

Task<StatusOr<PlacementClient::Progress>> LookAtRecovery(PlacementClient& client, std::string path,
                                                         json* recovery) {
  QR_CO_ASSIGN_OR_RETURN(json now, co_await client.Get(std::move(path)));
  *recovery = std::move(now);
  const std::string state = TextAt(*recovery, "state");
  PlacementClient::Progress progress{.done = state == "done"};
  progress.text =
      state == "starting"
          ? StrCat("waiting for node ", NumberAt(*recovery, "node"), " to lead\n")
          : StrCat("finishing open transactions: ", NumberAt(*recovery, "open_transactions"), "\n");
  co_return progress;
}

Task<int> RecoverShard(Env& env, std::vector<std::string> endpoints, uint64_t shard,
                       const ShardOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  const std::string path = StrCat("/shards/", shard, "/recover");
  StatusOr<json> recovery = co_await RequestRecovery(env, client, path, options);
  if (!recovery.ok()) {
    const int code = Complain(recovery.status());
    if (absl::IsUnavailable(recovery.status())) {
      std::cerr << "quadraft: next: if the system group has lost its majority too, recover it "
                   "first, with `quadraft recover --report` (docs/recovery.md)\n";
    } else if (absl::IsDeadlineExceeded(recovery.status()) && options.yes) {
      std::cerr << "quadraft: next: `quadraft shard recover " << shard
                << " --last` shows whether the recovery was logged, or that no leader answers\n";
    }
    co_return code;
  }
  Status done;
  if (options.yes && !options.wait.no_wait) {
    PlacementClient::Look look = [&] { return LookAtRecovery(client, path, &*recovery); };
    done = co_await client.Await(std::move(look), seconds(options.wait.wait_s));
  }
  PrintRecovery(*recovery, options);
  co_return done.ok() ? 0 : Complain(done);
}

}  // namespace

int RunShardRecover(const ShardOptions& options, const std::vector<std::string>& endpoints) {
  uint64_t shard = 0;
  if (!absl::SimpleAtoi(options.subject, &shard) || shard == 0)
    return Complain(InvalidArgument("expected shard recover SHARD, with the shard's number")), 2;
  return RunFlow(options.common,
                 [&](Env& env) { return RecoverShard(env, endpoints, shard, options); });
}

}  // namespace quadraft::cli
