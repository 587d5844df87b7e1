#include "node/placement/shard_health.h"

#include <algorithm>
#include <utility>

#include "core/proto/placement.pb.h"

namespace quadraft::node {
namespace {

constexpr size_t kShardsNamedMax = 32;

raft::NodeSet NodeSetOf(const google::protobuf::RepeatedField<uint64_t>& ids) {
  raft::NodeSet nodes;
  for (const uint64_t id : ids) nodes.Insert(NodeId(id));
  return nodes;
}

bool Lags(const replica::GroupStatus& leader, const replica::PeerStatus& peer) {
  if (peer.state == raft::ProgressState::kSnapshot || peer.next <= leader.snapshot) return true;
  // A new leader does not know `match` until the follower has answered.
  return peer.match != LogIndex{} && peer.match.value() + kLagEntriesMax < leader.commit.value();
}

KnownGroup LocalGroup(GroupId group, ShardId shard, const replica::ReplicaHost& replicas) {
  KnownGroup known{.group = group, .shard = shard};
  if (!replicas.HasGroup(group)) return known;
  known.voters = replicas.raft(group).configuration().state().voters;
  known.configuration_index = replicas.raft(group).configuration_index();
  return known;
}

// The facts about one group.
class GroupFacts {
 public:
  GroupFacts(const KnownGroup& known, const HealthFacts& facts)
      : group_(known.group), facts_(facts), voters_(&known.voters) {
    raft::NodeSet holders = Union(known.voters.incoming, known.voters.outgoing);
    if (known.arriving != NodeId()) holders.Insert(known.arriving);
    const ReplicaFacts* newest = nullptr;
    RaftTerm last_term;
    for (const NodeId node : holders) {
      const ReplicaFacts* const replica = Of(node);
      if (replica == nullptr) continue;
      last_term = std::max(last_term, replica->term);
      if (replica->leader == node && (leader_ == nullptr || replica->term > leader_->term))
        leader_ = replica;
      if (newest == nullptr || replica->configuration_index > newest->configuration_index)
        newest = replica;
    }
    // A leader of an earlier term has been deposed, and does not know it yet.
    if (leader_ != nullptr && leader_->term < last_term) leader_ = nullptr;
    if (leader_ != nullptr) newest = leader_;
    if (newest != nullptr && !newest->voters.incoming.empty() &&
        newest->configuration_index >= known.configuration_index) {
      voters_ = &newest->voters;
    }
  }

  const raft::JointMajority& voters() const { return *voters_; }
  raft::NodeSet AllVoters() const { return Union(voters_->incoming, voters_->outgoing); }

  template <typename Predicate>
  bool HasMajority(Predicate counts) const {
    const auto ballot = [&](NodeId node) {
      return counts(node) ? raft::Ballot::kGranted : raft::Ballot::kRefused;
    };
    return !voters_->incoming.empty() && voters_->Tally(ballot) == raft::VoteResult::kWon;
  }

  bool Answers(NodeId node) const { return facts_.contains(node); }
  bool RunsOlderProgram(NodeId node) const {
    return Answers(node) && facts_.at(node).older_program;
  }
  // A broken link may hide a voter from the judging node, while the group's leader hears it.
  bool IsLive(NodeId node) const {
    return Answers(node) || (leader_ != nullptr && leader_->voters.Contains(node) &&
                             !leader_->silent.Contains(node));
  }
  bool IsBehind(NodeId node) const {
    if (leader_ != nullptr && leader_->lagging.Contains(node)) return true;
    // The members ignore a program that lacks their formats, although it still answers.
    if (leader_ != nullptr && leader_->silent.Contains(node) && RunsOlderProgram(node)) return true;
    const ReplicaFacts* const replica = Of(node);
    return (Answers(node) && facts_.at(node).out_of_service) ||
           (replica != nullptr && replica->standing == Standing::kBehind);
  }

  // Returns an empty text if the group can rely on the voter, and otherwise what is wrong with it.
  std::string_view DefectOf(NodeId node) const {
    if (!Answers(node)) return "does not answer";
    if (facts_.at(node).out_of_service) return "is stopping or cannot write";
    const ReplicaFacts* const replica = Of(node);
    const bool confirmed = facts_.at(node).older_program ||
                           (replica != nullptr && replica->standing == Standing::kCaughtUp);
    if (!confirmed || IsBehind(node)) return "has not caught up";
    const bool cut_off = (replica != nullptr && replica->leader == NodeId()) ||
                         (leader_ != nullptr && leader_->silent.Contains(node));
    return cut_off ? "has no contact with a leader" : "";
  }

  // The voters of a group that a cut has just founded have not described it yet.
  bool LacksLeader() const {
    // Older programs do not name their leader. Unless they are a majority, it has another follower.
    if (HasMajority([this](NodeId node) { return RunsOlderProgram(node); })) return false;
    bool described = false;
    for (const NodeId node : AllVoters()) {
      const ReplicaFacts* const replica = Of(node);
      if (replica != nullptr && replica->leader != NodeId()) return false;
      described |= replica != nullptr;
    }
    return described;
  }

 private:
  const ReplicaFacts* Of(NodeId node) const {
    const auto answer = facts_.find(node);
    if (answer == facts_.end()) return nullptr;
    const auto replica = answer->second.replicas.find(group_);
    return replica == answer->second.replicas.end() ? nullptr : &replica->second;
  }

  const GroupId group_;
  const HealthFacts& facts_;
  const raft::JointMajority* voters_;
  const ReplicaFacts* leader_ = nullptr;
};

// Returns true if two nodes that answer reach each other, directly or by a relay other than `gone`.
bool StayConnected(NodeId a, NodeId b, NodeId gone, const HealthFacts& facts) {
  const auto linked = [&facts](NodeId x, NodeId y) {
    return !facts.at(x).detoured.Contains(y) && !facts.at(y).detoured.Contains(x);
  };
  return linked(a, b) || std::ranges::any_of(facts, [&](const auto& entry) {
           const auto& [relay, known] = entry;
           return relay != gone && !known.older_program && !known.out_of_service &&
                  linked(a, relay) && linked(relay, b);
         });
}

}  // namespace

Standing StandingOf(const replica::GroupStatus& status) {
  if (status.snapshot_receiving || status.repairing ||
      status.applied.value() + kLagEntriesMax < status.commit.value()) {
    return Standing::kBehind;
  }
  // A witness has no state to confirm. Its leader knows whether it lacks entries.
  const bool confirmed = status.witness ? status.leader != NodeId() : status.caught_up;
  return confirmed ? Standing::kCaughtUp : Standing::kUnconfirmed;
}

void EncodeReplicaHealth(GroupId group, const replica::GroupStatus& status,
                         proto::ReplicaHealth* out) {
  out->set_group(group.value());
  out->set_standing(static_cast<uint32_t>(StandingOf(status)));
  out->set_term(status.term.value());
  out->set_leader(status.leader.value());
  out->set_configuration_index(status.configuration_index.value());
  const raft::JointMajority& voters = status.configuration.state().voters;
  for (const NodeId node : voters.incoming) out->add_voters(node.value());
  for (const NodeId node : voters.outgoing) out->add_outgoing_voters(node.value());
  for (const replica::PeerStatus& peer : status.peers) {
    if (!voters.Contains(peer.node) || peer.node == status.leader) continue;
    if (peer.silent_for > kHeardWithin) out->add_silent(peer.node.value());
    if (Lags(status, peer)) out->add_lagging(peer.node.value());
  }
}

ReplicaFacts DecodeReplicaHealth(const proto::ReplicaHealth& health) {
  const uint32_t standing = std::min(health.standing(), static_cast<uint32_t>(Standing::kBehind));
  return {.standing = static_cast<Standing>(standing),
          .term = RaftTerm(health.term()),
          .leader = NodeId(health.leader()),
          .voters = {NodeSetOf(health.voters()), NodeSetOf(health.outgoing_voters())},
          .configuration_index = LogIndex(health.configuration_index()),
          .silent = NodeSetOf(health.silent()),
          .lagging = NodeSetOf(health.lagging())};
}

std::vector<KnownGroup> ShardGroups(const Shards& shards, const replica::ReplicaHost& replicas) {
  std::vector<KnownGroup> groups;
  groups.reserve(shards.size());
  for (const placement::ShardRow& row : shards.directory().shards) {
    groups.push_back({.group = row.group,
                      .shard = row.id,
                      .voters = {.incoming = raft::NodeSet(row.voters)},
                      .configuration_index = row.configuration_index,
                      .arriving = row.move ? row.move->to : NodeId()});
  }
  if (shards.elastic() || shards.awaits_directory()) return groups;
  for (const Shards::Part& part : shards.all())
    groups.push_back(LocalGroup(part.shard->group(), part.id, replicas));
  return groups;
}

std::vector<KnownGroup> SystemGroups(const Shards& shards, const replica::ReplicaHost& replicas) {
  std::vector<KnownGroup> groups = {LocalGroup(kSystemGroup, ShardId(), replicas)};
  if (!shards.elastic() && replicas.HasGroup(meta::MetaData::kMetaGroup))
    groups.push_back(LocalGroup(meta::MetaData::kMetaGroup, ShardId(), replicas));
  return groups;
}

GroupHealth JudgeGroup(const KnownGroup& group, const HealthFacts& facts) {
  const GroupFacts known(group, facts);
  const auto live = [&](NodeId node) { return known.IsLive(node); };
  const auto usable = [&](NodeId node) { return known.IsLive(node) && !known.IsBehind(node); };
  GroupHealth health{.lost = !known.HasMajority(live), .voters = known.voters().incoming.size()};
  health.stalled = !health.lost && (!known.HasMajority(usable) || known.LacksLeader());
  for (const NodeId node : known.voters().incoming) {
    if (!known.Answers(node)) continue;
    if (known.IsBehind(node)) {
      health.behind.push_back(node);
    } else {
      ++health.intact;
    }
  }
  return health;
}

ShardsHealth JudgeShards(const std::vector<KnownGroup>& groups, const HealthFacts& facts,
                         uint32_t wanted_replicas) {
  ShardsHealth all;
  for (const KnownGroup& group : groups) {
    const GroupHealth health = JudgeGroup(group, facts);
    if (health.lost) all.lost.push_back(group.shard);
    if (health.stalled) all.stalled.push_back(group.shard);
    if (health.intact < (wanted_replicas == 0 ? health.voters : wanted_replicas))
      all.under_replicated.push_back(group.shard);
  }
  all.under_replicated_count = all.under_replicated.size();
  return all;
}

std::optional<std::string> WhyGroupNeeds(NodeId node, const KnownGroup& group,
                                         const HealthFacts& facts) {
  const GroupFacts known(group, facts);
  const auto remains = [&](NodeId voter) { return voter != node && known.DefectOf(voter).empty(); };
  const raft::NodeSet voters = known.AllVoters();
  const auto has_majority_without = [&](NodeId relay) {
    return std::ranges::any_of(voters.nodes(), [&](NodeId leader) {
      const auto could_follow = [&](NodeId other) {
        return remains(other) && StayConnected(leader, other, relay, facts);
      };
      return remains(leader) && known.HasMajority(could_follow);
    });
  };
  if (has_majority_without(node)) return std::nullopt;
  // A node that does not vote matters only if it is the relay that holds a majority together.
  if (!voters.Contains(node) && !has_majority_without(NodeId())) return std::nullopt;
  std::string why;
  const auto add = [&why](const auto&... words) {
    StrAppend(&why, why.empty() ? "" : ", and ", words...);
  };
  for (const NodeId voter : voters) {
    if (!remains(voter)) {
      if (voter != node) add("node ", voter, " ", known.DefectOf(voter));
      continue;
    }
    for (const NodeId other : voters) {
      if (voter < other && remains(other) && !StayConnected(voter, other, node, facts))
        add("the link between nodes ", voter, " and ", other, " is broken");
    }
  }
  return why.empty() ? "there are too few other voters" : why;
}

std::string NameShards(const std::vector<ShardId>& shards, uint64_t count) {
  count = std::max<uint64_t>(count, shards.size());
  if (shards.empty()) return StrCat(count, count == 1 ? " shard" : " shards");
  std::vector<ShardId> sorted = shards;
  std::ranges::sort(sorted);
  sorted.resize(std::min(sorted.size(), kShardsNamedMax));
  std::string text = count == 1 ? "shard " : "shards ";
  for (size_t i = 0; i < sorted.size(); ++i) {
    if (i > 0) text += i + 1 == count ? " and " : ", ";
    StrAppend(&text, sorted[i]);
  }
  if (count > sorted.size()) StrAppend(&text, " and ", count - sorted.size(), " more");
  return text;
}

}  // namespace quadraft::node
