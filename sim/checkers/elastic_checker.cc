#include "sim/checkers/elastic_checker.h"

#include <algorithm>
#include <set>

#include "core/base/bytes.h"
#include "sim/checkers/replica_checker.h"

namespace quadraft::sim {
namespace {

// The ranges of a node's shards are disjoint, so only a group that is none of them can overlap one.
// That may only be a source or a target of a cut, which CutChecker judges.
Status CheckOwners(NodeId id, node::Node& node, const std::set<GroupId>& of_cuts) {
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
    if (!of_shard || std::ranges::any_of(parts, is_group) || of_cuts.contains(group)) continue;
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
    // A guest has no timeout.
    if (table.TimeoutMs({number, key}) == 0 && txn::IsEnrolled(number)) continue;
    if (!numbers->insert(number).second)
      return Internal("session homes: two shards have a session with the number ", number);
    const ShardId home = shards.HomeOf({number, key}).id;
    if (home == shards.part(position).id) continue;
    return Internal("session homes: session ", number, " lies in shard ", shards.part(position).id,
                    " and belongs to shard ", home);
  }
  return OkStatus();
}

bool HasRetired(const placement::Directory& directory, GroupId group) {
  const auto is_group = [group](const placement::ShardRow& row) { return row.group == group; };
  return !directory.shards.empty() && group < directory.NextGroup() &&
         std::ranges::none_of(directory.shards, is_group) &&
         std::ranges::none_of(directory.Targets(), is_group);
}

}  // namespace

Status AllGroupsChecker::AfterEvent(const EventRecord& event) {
  if (cluster_.RaftOf(event.node, node::kSystemGroup) == nullptr) return OkStatus();
  node::Node& node = *cluster_.node(event.node);
  const uint64_t incarnation = cluster_.process(event.node).incarnation();
  std::map<GroupId, Life>& lives = lives_[event.node];
  std::erase_if(lives, [&](const auto& entry) {
    const auto& [id, life] = entry;
    const raft::Raft* const raft = cluster_.RaftOf(event.node, id);
    // After a restart, a stored target may stay closed until the node's directory has caught up.
    const bool closed = life.incarnation != incarnation && node.storage().Holds(id);
    // A node that crashes as it deletes a replica may start with the next one.
    const bool removed = raft == nullptr ? !closed : raft->rejoin_floor() != life.rejoin_floor;
    if (removed) checkers_.at(id)->Removed(event.node);
    return removed;
  });
  for (const GroupId id : node.replicas().groups()) {
    std::unique_ptr<RaftChecker>& checker = checkers_[id];
    if (checker == nullptr) {
      const auto raft_of = [this, id](NodeId other) { return cluster_.RaftOf(other, id); };
      checker = std::make_unique<RaftChecker>(raft_of, world_, cluster_.servers().all());
    }
    lives[id] = {node.replicas().raft(id).rejoin_floor(), incarnation};
    const Status held = checker->AfterEvent(event);
    if (!held.ok()) return Internal(Message(held), " (group ", id, ")");
  }
  return OkStatus();
}

Status ElasticChecker::AfterEvent(const EventRecord& event) {
  if (cluster_.RaftOf(event.node, node::kSystemGroup) == nullptr) return OkStatus();
  node::Node& node = *cluster_.node(event.node);
  for (const placement::ShardRow& row : node.shards().directory().shards) {
    if (!row.origin || !of_cuts_.insert(row.group).second) continue;
    for (const placement::Origin::Source& source : row.origin->sources)
      of_cuts_.insert(source.group);
  }
  if (const placement::Directory& directory = node.shards().directory(); directory.repartition) {
    for (const placement::ShardRow& row : directory.shards) of_cuts_.insert(row.group);
    for (const placement::ShardRow& row : directory.Targets()) of_cuts_.insert(row.group);
  }
  QR_RETURN_IF_ERROR(CheckOwners(event.node, node, of_cuts_));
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
  // A leader may not know yet that its group was replaced and that its copies are being deleted.
  for (const NodeId member : raft.configuration().Members()) {
    if (cluster_.RaftOf(member, node::kSystemGroup) != nullptr &&
        HasRetired(cluster_.node(member)->shards().directory(), part.shard->group()))
      return OkStatus();
  }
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
  // After a restart, a node opens a replica only once it has applied the directory that names it.
  if (raft == nullptr)
    return cluster_.RaftOf(node, node::kSystemGroup) != nullptr &&
           cluster_.node(node)->storage().Holds(group);
  return raft->log().last_index() >= std::max(added_at, LogIndex{1});
}

std::pair<const node::Shards*, size_t> ElasticChecker::BestHolder(GroupId group) const {
  std::pair<const node::Shards*, size_t> best;
  LogIndex applied;
  for (const NodeId id : cluster_.Intact()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->shards().elastic()) continue;
    for (size_t position = 0; position < node->shards().size(); ++position) {
      const node::Shard& shard = node->shards()[position];
      if (shard.group() != group || !shard.is_local()) continue;
      if (best.first != nullptr && shard.state().applied_index() <= applied) continue;
      best = {&node->shards(), position};
      applied = shard.state().applied_index();
    }
  }
  return best;
}

Status ElasticChecker::AtEnd() {
  node::Node* newest = nullptr;
  for (const NodeId id : cluster_.Intact()) {
    node::Node* const node = cluster_.node(id);
    if (node == nullptr || !node->shards().elastic()) continue;
    if (newest == nullptr || newest->state().applied_index() < node->state().applied_index())
      newest = node;
  }
  if (newest == nullptr) return Internal("full copies: no node has a directory");
  oracle::Dataset data, internal;
  std::set<LogIndex> sessions;
  for (const placement::ShardRow& row : newest->shards().directory().shards) {
    const auto [shards, position] = BestHolder(row.group);
    if (shards == nullptr) return Internal("full copies: no node holds shard ", row.id);
    QR_RETURN_IF_ERROR(ReadShard(*shards, position, &data, &internal));
    QR_RETURN_IF_ERROR(CheckSessions(*shards, position, &sessions));
  }
  if (committed_ != nullptr && internal != committed_->internal_data()) {
    return Internal("digests: the shards hold ", internal.size(),
                    " internal quads, which are not the ", committed_->internal_data().size(),
                    " that the committed entries amount to");
  }
  if (committed_ == nullptr || data == committed_->data()) return OkStatus();
  return Internal("digests: the shards hold ", data.size(), " quads, which are not the ",
                  committed_->data().size(), " that the committed entries amount to");
}

}  // namespace quadraft::sim
