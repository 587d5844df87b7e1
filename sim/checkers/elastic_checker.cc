#include "sim/checkers/elastic_checker.h"

#include <algorithm>
#include <set>

#include "core/base/bytes.h"
#include "sim/checkers/replica_checker.h"

namespace quadraft::sim {
namespace {

// The ranges of a node's shards are disjoint, so only a group that is none of them can overlap one.
Status CheckOwners(NodeId id, node::Node& node) {
  const store::GraphState& system = node.state();
  const uint64_t sessions = system.sessions().summary().count;
  const uint64_t transactions = system.transactions().summary().count;
  if (system.growth() && system.quad_count() + sessions + transactions > 0) {
    return Internal("one owner: the system group on node ", id,
                    " has handed its range over and holds ", system.quad_count(), " quads, ",
                    sessions, " sessions and ", transactions, " transactions");
  }
  const std::vector<node::Shards::Part>& parts = node.shards().all();
  for (const GroupId group : node.replicas().groups()) {
    const auto is_group = [group](const auto& part) { return part.shard->group() == group; };
    const bool of_shard = group != node::kSystemGroup && group != meta::MetaData::kMetaGroup;
    if (!of_shard || std::ranges::any_of(parts, is_group)) continue;
    return Internal("one owner: node ", id, " runs group ", group,
                    " beside shards that cover all buckets");
  }
  return OkStatus();
}

Status CheckSessions(const node::Shards& shards, size_t position, std::set<LogIndex>* numbers) {
  const txn::SessionTable& table = shards[position].state().sessions();
  for (const LogIndex number : table.Numbers()) {
    const std::string encoded = table.Encode(number);
    std::string_view in = encoded;
    uint64_t index = 0, key = 0;
    if (!GetVarint(&in, &index) || !GetFixed(&in, &key))
      return Internal("session homes: session ", number, " cannot be decoded");
    if (!numbers->insert(number).second)
      return Internal("session homes: two shards have a session with the number ", number);
    const ShardId home = shards.HomeOf({number, key}).id;
    if (home == shards.part(position).id) continue;
    return Internal("session homes: session ", number, " lies in shard ", shards.part(position).id,
                    " and belongs to shard ", home);
  }
  return OkStatus();
}

}  // namespace

Status AllGroupsChecker::AfterEvent(const EventRecord& event) {
  if (cluster_.RaftOf(event.node, node::kSystemGroup) == nullptr) return OkStatus();
  for (const GroupId id : cluster_.node(event.node)->replicas().groups()) {
    Group& group = groups_[id];
    if (group.checker != nullptr) continue;
    const auto raft_of = [this, id](NodeId node) { return cluster_.RaftOf(node, id); };
    group.checker = std::make_unique<RaftChecker>(raft_of, world_, cluster_.servers().all());
  }
  for (auto& [id, group] : groups_) {
    const raft::Raft* const raft = cluster_.RaftOf(event.node, id);
    const auto life = group.lives.find(event.node);
    // A node that crashes as it deletes a replica may start with the next one.
    if (life != group.lives.end() && (raft == nullptr || raft->rejoin_floor() != life->second)) {
      group.checker->Removed(event.node);
      group.lives.erase(life);
    }
    if (raft == nullptr) continue;
    group.lives.try_emplace(event.node, raft->rejoin_floor());
    const Status held = group.checker->AfterEvent(event);
    if (!held.ok()) return Internal(Message(held), " (group ", id, ")");
  }
  return OkStatus();
}

Status ElasticChecker::AfterEvent(const EventRecord& event) {
  if (cluster_.RaftOf(event.node, node::kSystemGroup) == nullptr) return OkStatus();
  node::Node& node = *cluster_.node(event.node);
  QR_RETURN_IF_ERROR(CheckOwners(event.node, node));
  if (!node.shards().elastic()) return OkStatus();
  for (const node::Shards::Part& part : node.shards().all())
    QR_RETURN_IF_ERROR(Look(event.node, part));
  return OkStatus();
}

Status ElasticChecker::Look(NodeId node, const node::Shards::Part& part) {
  Shard& shard = shards_[part.shard->group()];
  const uint64_t incarnation = cluster_.process(node).incarnation();
  if (!part.shard->is_local()) {
    const auto held = shard.held_in.extract(node);
    if (held.empty() || held.mapped() != incarnation || !shard.committed.IsVoter(node))
      return OkStatus();
    return Internal("full copies: node ", node, " deletes its replica of shard ", part.id,
                    ", and votes in ", raft::Describe(shard.committed), " of entry ",
                    shard.committed_index);
  }
  shard.held_in[node] = incarnation;
  const raft::Raft& raft = *cluster_.RaftOf(node, part.shard->group());
  const LogIndex index = raft.configuration_index();
  if (index <= raft.commit() && index > shard.committed_index) {
    shard.committed_index = index;
    shard.committed = raft.configuration();
  }
  const bool own_change = raft.role() == raft::Role::kLeader && raft.configurations().size() > 1 &&
                          raft.log().term_at(index) == raft.term();
  if (!own_change || shard.checked >= std::pair(raft.term(), index)) return OkStatus();
  shard.checked = {raft.term(), index};
  return CheckChange(part, raft, shard);
}

// A voter that has failed still counts, because its loss is not the change's doing.
Status ElasticChecker::CheckChange(const node::Shards::Part& part, const raft::Raft& leader,
                                   Shard& shard) const {
  const raft::Configuration& before = std::prev(leader.configurations().end(), 2)->configuration;
  const raft::Configuration& after = leader.configuration();
  for (const NodeId node : after.Members()) {
    if (!before.IsMember(node)) shard.added_at[node] = leader.configuration_index();
  }
  size_t copies = 0;
  for (const NodeId node : after.state().voters.incoming) {
    if (before.IsVoter(node) || MayHaveData(node, part.shard->group(), shard.added_at[node]))
      ++copies;
  }
  const size_t needed =
      std::min<size_t>(before.state().voters.incoming.size(), cluster_.elastic_options().replicas);
  if (copies >= needed) return OkStatus();
  return Internal("full copies: entry ", leader.configuration_index(), " leaves shard ", part.id,
                  " with ", copies, " voters that have its data, in place of ", needed, ": from ",
                  raft::Describe(before), " to ", raft::Describe(after));
}

bool ElasticChecker::MayHaveData(NodeId node, GroupId group, LogIndex added_at) const {
  if (cluster_.node(node) == nullptr || cluster_.process(node).broken()) return true;
  const raft::Raft* const raft = cluster_.RaftOf(node, group);
  return raft != nullptr && raft->log().last_index() >= std::max(added_at, LogIndex{1});
}

const node::Shards* ElasticChecker::BestHolder(size_t position) const {
  const node::Shards* best = nullptr;
  for (const NodeId id : cluster_.Intact()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->shards().elastic()) continue;
    const node::Shard& shard = node->shards()[position];
    if (!shard.is_local()) continue;
    if (best == nullptr ||
        (*best)[position].state().applied_index() < shard.state().applied_index())
      best = &node->shards();
  }
  return best;
}

Status ElasticChecker::AtEnd() {
  oracle::Dataset data;
  std::set<LogIndex> sessions;
  for (size_t position = 0; position < cluster_.shards(); ++position) {
    const node::Shards* const shards = BestHolder(position);
    if (shards == nullptr) return Internal("full copies: no node holds shard ", position + 1);
    QR_RETURN_IF_ERROR(ReadShard(*shards, position, &data));
    QR_RETURN_IF_ERROR(CheckSessions(*shards, position, &sessions));
  }
  if (committed_ == nullptr || data == committed_->data()) return OkStatus();
  return Internal("digests: the shards hold ", data.size(), " quads, which are not the ",
                  committed_->data().size(), " that the committed entries amount to");
}

}  // namespace quadraft::sim
