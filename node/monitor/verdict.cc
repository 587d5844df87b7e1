#include "node/monitor/verdict.h"

#include <string_view>
#include <utility>

#include "core/base/mutant.h"
#include "core/diagnosis/texts.h"
#include "node/base/json_text.h"
#include "node/shard/restore_mark.h"

namespace quadraft::node {
namespace {

Verdict BeginVerdict(const WatchedParts& parts, ShardsHealth shards) {
  if (QR_MUTANT("verdict-ignores-shards")) shards = {};
  return {.shares_voters = parts.placement.wanted_replicas() == 0,
          .has_leader = !parts.shards.awaits_directory(),
          .restoring = !CheckNotRestoring(parts.shards.system().state().records()).ok(),
          .shards = std::move(shards),
          .full_disks = parts.disk_guard.LowNodes(),
          .learners_to_promote = LearnersToPromote(parts)};
}

// Returns the beginning of a sentence, such as "Shard 4 has" or "2 shards (1 and 7) have".
std::string ShardsHave(const std::vector<ShardId>& shards, uint64_t count) {
  const std::string names = NameShards(shards, count);
  if (shards.empty()) return StrCat(names, count == 1 ? " has" : " have");
  const std::string numbers = names.substr(names.find(' ') + 1);
  return count == 1 ? StrCat("Shard ", numbers, " has")
                    : StrCat(count, " shards (", numbers, ") have");
}

struct ProblemList {
  void Add(std::string_view kind, std::string_view what, std::string_view next) {
    rows.push_back({{"kind", kind}, {"what", what}, {"next", next}});
  }
  Json rows = Json::array();
};

void AddShardProblems(const Verdict& verdict, ProblemList* problems) {
  const ShardsHealth& shards = verdict.shards;
  if (!shards.lost.empty()) {
    problems->Add(
        "lost_shards",
        StrCat(ShardsHave(shards.lost, shards.lost.size()), " no majority of live replicas."),
        StrCat("Requests that need this data fail. Start the silent nodes again.",
               verdict.shares_voters ? ""
                                     : " If they are lost for good, use quadraft shard recover."));
  }
  if (!shards.stalled.empty()) {
    problems->Add("stalled_shards",
                  StrCat(ShardsHave(shards.stalled, shards.stalled.size()),
                         " no leader, or too few replicas that have caught up."),
                  "Requests that need this data wait or fail. Stop no node. If this lasts, look "
                  "for snapshots in /tasks, and check the nodes' disks and the network.");
  }
  if (shards.under_replicated_count > 0) {
    problems->Add("under_replicated_shards",
                  StrCat(ShardsHave(shards.under_replicated, shards.under_replicated_count),
                         " too few replicas that are live and have caught up."),
                  "Start the silent nodes again, or add nodes if those are gone for good. Ask "
                  "quadraft node can-stop before you stop another one.");
  }
}

void AddDiskProblem(const std::vector<NodeId>& nodes, ProblemList* problems) {
  if (nodes.empty()) return;
  std::string numbers;
  for (const NodeId node : nodes) StrAppend(&numbers, numbers.empty() ? "" : ", ", node);
  problems->Add("full_disks",
                nodes.size() == 1
                    ? StrCat("The disk of node ", numbers, " is full or nearly so.")
                    : StrCat("The disks of nodes ", numbers, " are full or nearly so."),
                "Updates that add data may be refused. Free space or enlarge the disks first. "
                "The nodes then go on without a restart.");
}

// The worst problem is first, after full disks, which may be the cause of all others.
Json ProblemsJson(const Verdict& verdict) {
  ProblemList problems;
  AddDiskProblem(verdict.full_disks, &problems);
  if (!verdict.has_leader) {
    problems.Add("no_leader", "The cluster has no leader with a majority.",
                 "Updates and linearizable queries fail. Start the silent nodes again, and check "
                 "the network between the nodes.");
  }
  if (verdict.restoring) {
    problems.Add("restoring", "A restore has closed the cluster, which serves no data meanwhile.",
                 "If quadraft backup restore --into is no longer running, run it again.");
  }
  if (!verdict.shares_voters || verdict.has_leader) AddShardProblems(verdict, &problems);
  if (verdict.has_leader && verdict.system_lacks_voter &&
      verdict.shards.under_replicated_count == 0) {
    problems.Add("system_voter_missing", "A voter of the system group is silent or behind.",
                 "Start it again, and ask quadraft node can-stop before you stop another node.");
  }
  if (!verdict.learners_to_promote.empty()) {
    problems.Add("too_few_voters",
                 "The cluster tolerates no voter's failure, because its learners do not vote.",
                 StrCat("Run quadraft member promote for ",
                        diagnosis::NodesText(verdict.learners_to_promote), "."));
  }
  return problems.rows;
}

}  // namespace

Verdict::State Verdict::state() const {
  if (!has_leader || restoring || !shards.lost.empty() || !shards.stalled.empty())
    return State::kUnavailable;
  const bool lacks_replica =
      system_lacks_voter || shards.under_replicated_count > 0 || !learners_to_promote.empty();
  return lacks_replica || !full_disks.empty() ? State::kDegraded : State::kWell;
}

std::string Verdict::Json() const {
  static constexpr std::string_view kStateNames[] = {"well", "degraded", "unavailable"};
  return JsonText({{"state", kStateNames[static_cast<size_t>(state())]},
                   {"problems", ProblemsJson(*this)},
                   {"lost_shards", shards.lost},
                   {"stalled_shards", shards.stalled},
                   {"under_replicated_shards", shards.under_replicated}});
}

std::vector<NodeId> LearnersToPromote(const WatchedParts& parts) {
  constexpr size_t kTolerantVotersMin = 3;
  const raft::Configuration& members = parts.replicas.raft(kSystemGroup).configuration();
  const bool elastic = parts.placement.wanted_replicas() != 0 || parts.shards.awaits_directory();
  if (elastic || members.voters().size() >= kTolerantVotersMin ||
      members.Members().size() < kTolerantVotersMin)
    return {};
  return members.state().learners.nodes();
}

Verdict VerdictOfSurvey(const WatchedParts& parts, const std::vector<KnownGroup>& system,
                        const std::vector<KnownGroup>& shards, const HealthFacts& facts) {
  const uint32_t wanted = parts.placement.wanted_replicas();
  Verdict verdict = BeginVerdict(parts, JudgeShards(shards, facts, wanted));
  for (const KnownGroup& group : system) {
    const GroupHealth health = JudgeGroup(group, facts);
    verdict.has_leader &= !health.lost && !health.stalled;
    verdict.system_lacks_voter |= health.intact < health.voters;
  }
  return verdict;
}

Verdict VerdictOfReports(const WatchedParts& parts) {
  const PlacementSummary& summary = parts.placement.summary();
  Verdict verdict = BeginVerdict(parts, summary.health);
  // The summary is empty if no leader has answered for a while.
  verdict.has_leader &=
      parts.replicas.status(kSystemGroup).leader != NodeId() && summary.nodes_wanted > 0;
  return verdict;
}

}  // namespace quadraft::node
