#include "node/recovery/system_recovery.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/hash.h"
#include "core/base/strings.h"
#include "core/placement/repartitions.h"
#include "node/placement/context.h"

namespace quadraft::node {
namespace {

using SurvivorReports = std::vector<proto::SurvivorReport>;

constexpr std::string_view kSurvivorReportMagic = "quadraft survivor 1\n";
constexpr size_t kPlanNameDigits = 8;

// Returns the term of an entry of the system group, or zero if it lies before the applied index.
uint64_t SystemTermAt(const proto::SurvivorReport& report, uint64_t index) {
  uint64_t term = 0;
  for (const proto::SurvivorReport::TermStart& start : report.terms()) {
    if (start.index() <= index) term = start.term();
  }
  return term;
}

// Returns true if `report`'s log has every entry that `other` knows to be committed.
bool HasCommittedOf(const proto::SurvivorReport& report, const proto::SurvivorReport& other) {
  const uint64_t commit = other.system().commit();
  return commit <= report.system().commit() ||
         (commit <= report.system().last() &&
          SystemTermAt(report, commit) == SystemTermAt(other, commit));
}

// Raft's order of logs alone could choose one that lacks a committed entry, since the survivors are
// no majority.
const proto::SurvivorReport& BestSystemLog(const SurvivorReports& reports) {
  const auto commit = [](const proto::SurvivorReport& report) { return report.system().commit(); };
  const proto::SurvivorReport& furthest = *std::ranges::max_element(reports, {}, commit);
  const auto rank = [&furthest](const proto::SurvivorReport& report) {
    return std::tuple(HasCommittedOf(report, furthest), report.system().last_term(),
                      report.system().last());
  };
  return *std::ranges::max_element(reports, {}, rank);
}

bool HasMajorityAmong(const raft::Configuration& members, const std::set<NodeId>& nodes) {
  const auto ballot = [&nodes](NodeId node) {
    return nodes.contains(node) ? raft::Ballot::kGranted : raft::Ballot::kRefused;
  };
  return members.Tally(ballot) == raft::VoteResult::kWon;
}

Status CheckSurvivors(const SurvivorReports& reports, const proto::SurvivorReport& best,
                      const raft::Configuration& members) {
  std::set<NodeId> seen, voting;
  for (const proto::SurvivorReport& report : reports) {
    const NodeId node(report.node());
    if (!seen.insert(node).second) return InvalidArgument("node ", node, " has two reports");
    if (report.cluster() != best.cluster()) {
      return InvalidArgument("the reports of nodes ", node, " and ", best.node(),
                             " are of different clusters");
    }
    if (!members.IsMember(node)) {
      return InvalidArgument("node ", node, " is not a member of the cluster according to node ",
                             best.node(), ": leave its report out");
    }
    if (report.system().may_vote()) voting.insert(node);
  }
  if (!HasMajorityAmong(members, voting)) return OkStatus();
  return FailedPrecondition("these nodes are a majority of the system group's voters ",
                            raft::Describe(raft::NodeSet(members.voters())),
                            ", so nothing was changed: start them as they are, and run `quadraft "
                            "shard recover` for each shard that has no majority");
}

StatusOr<raft::Configuration> WithOnlyVoter(const raft::Configuration& members, NodeId voter) {
  raft::ConfigurationState state = raft::Configuration({voter}).state();
  state.learners = members.Members();
  state.learners.Erase(voter);
  state.contacts = members.state().contacts;
  return raft::Configuration::Restore(std::move(state));
}

Status ForecastShards(const SurvivorReports& reports, const proto::SurvivorReport& best,
                      SystemRecoveryPlan* plan) {
  std::map<uint64_t, std::vector<const proto::ReplicaRemains*>> by_group;
  std::set<NodeId> survivors;
  for (const proto::SurvivorReport& report : reports) {
    survivors.emplace(report.node());
    for (const proto::ReplicaRemains& replica : report.replicas())
      by_group[replica.group()].push_back(&replica);
  }
  for (const proto::SurvivorReport::Shard& shard : best.shards()) {
    if (shard.voters().empty() || static_cast<size_t>(shard.voters_size()) > raft::kVotersMax)
      return InvalidArgument("the report of node ", best.node(), " has a malformed shard");
    raft::Configuration members(raft::NodeSet(NodesOf(shard.voters())).nodes());
    uint64_t index = shard.configuration_index();
    // A voter that lacks the target of a cut derives it when it starts.
    bool held = index == 0 && std::ranges::any_of(members.voters(), [&](NodeId node) {
                  return survivors.contains(node);
                });
    for (const proto::ReplicaRemains* replica : by_group[shard.group()]) {
      held |= replica->last() != 0;
      if (replica->configuration_index() <= index) continue;
      index = replica->configuration_index();
      QR_ASSIGN_OR_RETURN(members, raft::DecodeConfiguration(replica->configuration()));
    }
    if (HasMajorityAmong(members, survivors)) continue;
    (held ? plan->without_majority : plan->without_replica).emplace_back(shard.id());
  }
  return OkStatus();
}

}  // namespace

StatusOr<SystemRecoveryPlan> PlanSystemRecovery(SurvivorReports reports) {
  if (reports.empty()) return InvalidArgument("there is no report of a survivor");
  std::ranges::stable_sort(reports, {}, &proto::SurvivorReport::node);
  const proto::SurvivorReport& best = BestSystemLog(reports);
  QR_ASSIGN_OR_RETURN(const raft::Configuration members,
                      raft::DecodeConfiguration(best.system().configuration()));
  QR_RETURN_IF_ERROR(CheckSurvivors(reports, best, members));
  SystemRecoveryPlan plan{.leader = NodeId(best.node()), .lost = members.Members().nodes()};
  QR_ASSIGN_OR_RETURN(plan.members, WithOnlyVoter(members, plan.leader));
  std::string all;
  for (const proto::SurvivorReport& report : reports) {
    all += EncodeSurvivorReport(report);
    std::erase(plan.lost, NodeId(report.node()));
    plan.term = std::max(
        {plan.term, RaftTerm(report.term()).Next(), RaftTerm(report.system().last_term()).Next()});
    plan.frozen.merge(FrozenGroupsIn(report));
    for (const proto::ReplicaRemains& replica : report.replicas())
      plan.newest = std::max(plan.newest, Timestamp(replica.newest()));
  }
  plan.cluster_name = StrCat("recovered-", Fingerprint(all).ToHex().substr(0, kPlanNameDigits));
  QR_RETURN_IF_ERROR(ForecastShards(reports, best, &plan));
  return plan;
}

std::set<GroupId> FrozenGroupsIn(const proto::SurvivorReport& report) {
  std::set<GroupId> frozen;
  for (const proto::ReplicaRemains& replica : report.replicas()) {
    if (replica.may_be_frozen()) frozen.emplace(replica.group());
  }
  return frozen;
}

void EndWorkUnderWay(const std::set<GroupId>& frozen, placement::Directory* directory) {
  directory->next_move += kMoveIdsSkipped;
  // A Thaw of this attempt ends every attempt that the lost nodes may have begun.
  const uint64_t attempt = directory->next_move++;
  if (directory->repartition) {
    directory->repartition->attempt = attempt;
    placement::CancelRepartition("the system group was recovered", directory).IgnoreError();
  }
  for (placement::ShardRow& row : directory->shards) {
    if (row.move) row.move->cancelled = true;
    // A cut that the directory has missed is described as a split, which needs no other shard.
    if (!row.cut && frozen.contains(row.group))
      row.cut = placement::Cut{.id = directory->next_move++, .bucket = row.buckets.begin + 1};
    if (!row.cut) continue;
    row.cut->attempt = attempt;
    row.cut->thawing = row.cut->cancelled = true;
  }
}

std::string EncodeSurvivorReport(const proto::SurvivorReport& report) {
  const std::string body = report.SerializeAsString();
  return StrCat(kSurvivorReportMagic, Fingerprint(body).ToHex(), body);
}

StatusOr<proto::SurvivorReport> DecodeSurvivorReport(std::string_view bytes) {
  const size_t digits = Hash128().ToHex().size();
  if (!bytes.starts_with(kSurvivorReportMagic) ||
      bytes.size() < kSurvivorReportMagic.size() + digits) {
    return DataLoss("this is no file that `quadraft recover --report` has written");
  }
  bytes.remove_prefix(kSurvivorReportMagic.size());
  const std::string_view body = bytes.substr(digits);
  auto report = ParsePlacementMessage<proto::SurvivorReport>(body);
  if (!bytes.starts_with(Fingerprint(body).ToHex()) || !report.ok())
    return DataLoss("the report is damaged: copy it again, or write it anew");
  return report;
}

}  // namespace quadraft::node
