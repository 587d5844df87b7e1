#include "node/placement/recovery_plan.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/placement/cuts.h"
#include "core/placement/repartitions.h"
#include "core/raft/configuration.h"
#include "node/base/json_text.h"
#include "node/placement/context.h"
#include "node/placement/pages.h"

namespace quadraft::node {
namespace {

raft::Configuration MembersKnownTo(const proto::ReplicaRemains& replica) {
  return raft::DecodeConfiguration(replica.configuration()).value_or(raft::Configuration());
}

// Returns true unless the node may be deleting its replica (local_replicas.h).
bool KeepsItsReplica(const proto::ReplicaRemains& replica, const placement::ShardRow& row) {
  const NodeId node(replica.node());
  return row.NeedsReplicaOn(node) ||
         (LogIndex(replica.configuration_index()) > row.configuration_index &&
          MembersKnownTo(replica).IsMember(node));
}

// Returns the replicas that have anything, the best one first.
std::vector<proto::ReplicaRemains> RankSurvivors(const placement::ShardRow& row,
                                                 const LossAnswers& answers, bool repeats) {
  std::vector<proto::ReplicaRemains> survivors;
  uint64_t committed = 0;
  for (const auto& [node, answer] : answers) {
    const proto::ReplicaRemains& replica = answer.replica();
    if (replica.last() == 0 || (!repeats && !KeepsItsReplica(replica, row))) continue;
    survivors.push_back(replica);
    committed = std::max(committed, replica.commit());
  }
  // This is Raft's order of logs, except that a log must reach what is known to be committed.
  const auto rank = [&](const proto::ReplicaRemains& replica) {
    return std::tuple(replica.last() >= committed, replica.last_term(), replica.last(),
                      replica.applied(), row.HasVoter(NodeId(replica.node())));
  };
  std::ranges::stable_sort(survivors, std::greater<>(), rank);
  return survivors;
}

// The shard's own configuration is the truth, but a survivor may be further behind than the row.
raft::Configuration NewestMembers(const placement::ShardRow& row,
                                  const std::vector<proto::ReplicaRemains>& survivors) {
  if (survivors.empty() ||
      LogIndex(survivors.front().configuration_index()) <= row.configuration_index) {
    return raft::Configuration(row.voters);
  }
  return MembersKnownTo(survivors.front());
}

bool CanElectLeader(const raft::Configuration& members, const LossAnswers& answers) {
  const auto ballot = [&answers](NodeId node) {
    const auto found = answers.find(node);
    const bool votes = found != answers.end() && found->second.replica().may_vote();
    return votes ? raft::Ballot::kGranted : raft::Ballot::kRefused;
  };
  return members.Tally(ballot) == raft::VoteResult::kWon;
}

// Returns the live node that should get an empty shard.
NodeId LeastLoadedNode(const placement::Directory& directory, const LossAnswers& answers) {
  std::vector<std::tuple<bool, int64_t, NodeId>> ranks;
  for (const auto& [node, row] : directory.nodes) {
    if (!answers.contains(node)) continue;
    const auto holds = [id = node](const placement::ShardRow& shard) { return shard.HasVoter(id); };
    ranks.emplace_back(row.decommissioning || row.locality.weight == 0,
                       std::ranges::count_if(directory.shards, holds), node);
  }
  return ranks.empty() ? NodeId() : std::get<NodeId>(std::ranges::min(ranks));
}

Json SurvivorJson(const proto::ReplicaRemains& replica) {
  return {{"node", replica.node()},
          {"voter", MembersKnownTo(replica).IsVoter(NodeId(replica.node()))},
          {"applied", replica.applied()},
          {"committed", replica.commit()},
          {"last", replica.last()},
          {"term", replica.last_term()},
          {"quads", replica.quads()},
          {"newest", replica.newest()}};
}

Json TornJson(const proto::RecoveryReport::Torn& torn) {
  Json out = {{"transaction", torn.transaction()}};
  if (torn.committed_at() != 0) out["log_index"] = torn.committed_at();
  out["present"] = torn.present();
  out["missing"] = torn.missing();
  out["subjects"] = torn.subjects();
  return out;
}

}  // namespace

StatusOr<proto::RecoveryReport> PlanRecovery(const placement::Directory& directory,
                                             const placement::ShardRow& row,
                                             const LossAnswers& answers, RecoveryRequest request) {
  const std::vector<proto::ReplicaRemains> survivors = RankSurvivors(row, answers, request.repeats);
  const raft::Configuration members =
      request.repeats ? raft::Configuration(row.voters) : NewestMembers(row, survivors);
  if (!request.repeats && CanElectLeader(members, answers)) {
    return FailedPrecondition("shard ", row.id, " has a live majority among its voters ",
                              raft::Describe(raft::NodeSet(members.voters())),
                              ", so it needs no recovery; nothing was changed");
  }
  if (survivors.empty() && !request.empty) {
    return FailedPrecondition(
        "no replica of shard ", row.id, " has survived; nothing was changed. Start one of nodes ",
        raft::Describe(raft::NodeSet(row.voters)),
        " again, or restore a backup into a new cluster. To let this cluster go on without the "
        "shard's data, run `quadraft shard recover ",
        row.id, " --empty`");
  }
  if (!survivors.empty() && request.empty) {
    return FailedPrecondition("node ", survivors.front().node(), " still has a replica of shard ",
                              row.id, ", so it need not come back empty: leave out --empty");
  }
  proto::RecoveryReport report;
  report.set_shard(row.id.value());
  report.set_begin(row.buckets.begin);
  report.set_end(row.buckets.end);
  for (const proto::ReplicaRemains& replica : survivors) *report.add_replicas() = replica;
  report.set_node(survivors.empty() ? LeastLoadedNode(directory, answers).value()
                                    : survivors.front().node());
  if (report.node() == 0) return Unavailable("the directory has no live node yet");
  for (const NodeId node : Union(raft::NodeSet(members.voters()), raft::NodeSet(row.voters))) {
    if (!answers.contains(node)) report.add_barred(node.value());
  }
  if (row.move) report.add_cancelled(StrCat("move ", row.move->id));
  if (row.cut) report.add_cancelled(placement::DescribeCut(row));
  return report;
}

proto::RecoveryRecord ApplyRecovery(const proto::RecoveryReport& report, GroupId source,
                                    placement::Directory* directory) {
  proto::RecoveryRecord recovery;
  recovery.set_id(directory->next_move++);
  recovery.set_group(directory->NextGroup().value());
  if (!report.replicas().empty()) {
    recovery.set_source(source.value());
    recovery.set_applied(report.replicas(0).applied());
  }
  placement::ShardRow& row = *FindRow(*directory, ShardId(report.shard()));
  // The row keeps a cancelled cut, so that the cutter thaws the other shard of a merge.
  if (row.cut) placement::CancelCut(row.cut->id, directory).IgnoreError();
  // The targets may have rows that the shard has lost.
  placement::CancelRepartition(StrCat("shard ", row.id, " was recovered"), directory).IgnoreError();
  row = {.id = row.id,
         .group = GroupId(recovery.group()),
         .buckets = row.buckets,
         .epoch = row.epoch + 1,
         .voters = {NodeId(report.node())},
         .cut = row.cut};
  for (const uint64_t node : report.barred()) {
    const auto found = directory->nodes.find(NodeId(node));
    if (found != directory->nodes.end()) found->second.decommissioning = true;
  }
  return recovery;
}

std::string RecoveryJson(const proto::RecoveryReport& report, const RecoveryProgress& progress) {
  return JsonText(
      {{"shard", report.shard()},
       {"state", progress.state},
       {"unix_s", report.unix_s()},
       {"node", report.node()},
       {"replicas", JsonList(report.replicas(), SurvivorJson)},
       {"barred", report.barred()},
       {"cancelled", report.cancelled()},
       {"whole_below", report.replicas().empty() ? 0 : report.replicas(0).whole_below()},
       {"open_transactions", progress.open},
       {"waits_for", progress.waits_for},
       {"torn", JsonList(report.torn(), TornJson)},
       {"complete", report.complete()}});
}

}  // namespace quadraft::node
