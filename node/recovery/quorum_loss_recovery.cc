#include "node/recovery/quorum_loss_recovery.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/replica/admission.h"
#include "core/replica/identity.h"
#include "node/cluster/cluster_metadata.h"
#include "node/txn/oracle.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kIdentityFiles[] = {"log/identity", "log/identity-shards"};

// A young replica of an elastic cluster may have entries in the log and no state on disk yet.
bool HasState(const Storage& storage, GroupId group) {
  return std::ranges::count(storage.groups(), group) > 0;
}

StatusOr<NodeId> OwnerOf(Disk& disk) {
  for (const std::string_view path : kIdentityFiles) {
    QR_ASSIGN_OR_RETURN(const std::optional<replica::Identity> identity,
                        replica::ReadIdentity(disk, std::string(path)));
    if (!identity) continue;
    for (const auto& [node, contact] : identity->founders) {
      if (contact.disk == identity->disk) return node;
    }
    return InvalidArgument("the folder does not record its node's number: pass --node NUMBER");
  }
  return NotFound("this is not a node's data folder: there is no log/identity in it");
}

bool MayVoteWith(const replica::RecoveredGroup& log, RaftTerm last_term) {
  return log.repair_floor < last_term || log.repair_floor == RaftTerm{};
}

// Only LeadSystemGroup changes the cluster's id and its timestamps in one entry.
bool BeginsSystemRecovery(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal || entry.payload == nullptr ||
      !txn::IsRecordChanges(*entry.payload))
    return false;
  const auto changes = txn::DecodeRecordChanges(*entry.payload);
  if (!changes.ok()) return false;
  const auto sets = [&changes](std::string_view name) {
    return std::ranges::any_of(*changes, [name](const auto& one) { return one.name == name; });
  };
  return sets(kClusterRecord) && sets(kTimestampsRecord);
}

// Removes the entries that LeadSystemGroup has left at the end of a log. A node that has led since
// has appended an entry of its own term, so nothing is removed from its log.
void DropUnstartedRecoveries(LogIndex committed, std::vector<raft::Entry>* entries) {
  while (!entries->empty()) {
    size_t first = entries->size() - 1;
    if (first > 0 && entries->back().kind == raft::EntryKind::kConfiguration) --first;
    if ((*entries)[first].index <= committed || !BeginsSystemRecovery((*entries)[first])) return;
    entries->resize(first);
  }
}

// Until the leader of a recovery has started, the other survivors know only the old cluster. Its
// report therefore has the old id and voters, so that an interrupted recovery can be repeated. The
// report keeps the true end of the log, whose term makes the next plan choose the same leader.
Status DescribeClusterBeforeRecovery(const Storage& storage, const replica::RecoveredGroup& log,
                                     proto::SurvivorReport* report) {
  proto::ReplicaRemains& system = *report->mutable_system();
  std::map<GroupId, replica::RecoveredGroup> logs;
  std::vector<raft::Entry>& entries = logs[meta::MetaData::kFirstGroup].entries;
  entries = log.entries;
  DropUnstartedRecoveries(LogIndex(system.commit()), &entries);
  if (entries.size() == log.entries.size()) return OkStatus();

  QR_ASSIGN_OR_RETURN(const FolderShards before, ReadFolderShards(storage, logs));
  const std::string* const cluster = before.records.Find(kClusterRecord);
  report->set_cluster(cluster != nullptr ? *cluster : std::string());
  const store::GraphState& state = storage.state(meta::MetaData::kFirstGroup);
  system.set_configuration(state.configuration().payload);
  system.set_configuration_index(state.configuration().index.value());
  RaftTerm term = state.applied_term();
  for (const raft::Entry& entry : entries) {
    term = std::max(term, entry.term);
    if (entry.kind != raft::EntryKind::kConfiguration || entry.payload == nullptr) continue;
    system.set_configuration(*entry.payload);
    system.set_configuration_index(entry.index.value());
  }
  system.set_may_vote(MayVoteWith(log, term));
  return OkStatus();
}

}  // namespace

StatusOr<std::unique_ptr<QuorumLossRecovery>> QuorumLossRecovery::Open(Env& env, NodeId id) {
  return Open(env, id, {});
}

StatusOr<std::unique_ptr<QuorumLossRecovery>> QuorumLossRecovery::Open(Env& env, NodeId id,
                                                                       const store::KvOptions& kv) {
  QR_RETURN_IF_ERROR(seal::CheckReadable(env.disk()));
  const auto owner = OwnerOf(env.disk());
  if (absl::IsNotFound(owner.status()) || (id == NodeId{} && !owner.ok())) return owner.status();
  if (owner.ok() && id != NodeId{} && id != *owner)
    return InvalidArgument("the folder is that of node ", *owner, ", and not of node ", id);
  std::unique_ptr<QuorumLossRecovery> recovery(new QuorumLossRecovery(env, owner.value_or(id)));
  QR_ASSIGN_OR_RETURN(
      recovery->storage_,
      Storage::Open(env,
                    {.id = recovery->id_, .voters = {recovery->id_}, .kv = kv, .alone = true}));
  QR_RETURN_IF_ERROR(recovery->ReadGroups());
  return recovery;
}

Status QuorumLossRecovery::ReadGroups() {
  const auto recovered = storage_->log().TakeRecovered();
  QR_ASSIGN_OR_RETURN(shards_, ReadFolderShards(*storage_, recovered));
  std::vector<GroupId> ids = storage_->groups();
  for (const meta::ShardRow& row : shards_.held) {
    if (!HasState(*storage_, row.group)) ids.push_back(row.group);
  }
  for (const GroupId id : ids) {
    Group group{.id = id};
    std::string members;
    LogIndex members_index;
    if (HasState(*storage_, id)) {
      const replica::StateMachine& machine = storage_->Machine(id);
      group.applied = group.last = machine.applied_index();
      group.term = machine.applied_term();
      members = machine.configuration().payload;
      members_index = machine.configuration().index;
    }
    const auto found = recovered.find(id);
    if (found != recovered.end()) {
      const replica::RecoveredGroup& log = found->second;
      group.committed = log.hard_state.commit;
      group.term = std::max(group.term, log.hard_state.term);
      for (const raft::Entry& entry : log.entries) {
        group.last = std::max(group.last, entry.index);
        if (entry.kind != raft::EntryKind::kConfiguration || entry.payload == nullptr) continue;
        members = *entry.payload;
        members_index = entry.index;
      }
    }
    if (!members.empty()) {
      QR_ASSIGN_OR_RETURN(group.members, raft::DecodeConfiguration(members));
    }
    const replica::RecoveredGroup no_log;
    if (storage_->elastic() && id != meta::MetaData::kMetaGroup)
      DescribeReplica(group, found != recovered.end() ? found->second : no_log, members_index);
    groups_.push_back(std::move(group));
  }
  if (has_several_shards() && !is_witness()) FindTransactionDamage(recovered);
  if (const std::string* const cluster = shards_.records.Find(kClusterRecord))
    report_.set_cluster(*cluster);
  const auto system = recovered.find(meta::MetaData::kFirstGroup);
  // The leader of a recovery has voted for itself.
  if (system == recovered.end() || system->second.hard_state.vote != id_) return OkStatus();
  return DescribeClusterBeforeRecovery(*storage_, system->second, &report_);
}

void QuorumLossRecovery::DescribeReplica(const Group& group, const replica::RecoveredGroup& log,
                                         LogIndex configuration_index) {
  const bool is_system = group.id == meta::MetaData::kFirstGroup;
  proto::ReplicaRemains& replica = is_system ? *report_.mutable_system() : *report_.add_replicas();
  replica.set_node(id_.value());
  replica.set_group(group.id.value());
  replica.set_applied(group.applied.value());
  replica.set_commit(std::max(group.applied, std::min(group.committed, group.last)).value());
  replica.set_last(group.last.value());
  if (!group.members.voters().empty())
    replica.set_configuration(raft::EncodeConfiguration(group.members));
  replica.set_configuration_index(configuration_index.value());
  RaftTerm term;
  if (HasState(*storage_, group.id)) {
    const store::GraphState& state = storage_->state(group.id);
    term = state.applied_term();
    replica.set_newest(state.newest().value());
    replica.set_may_be_frozen(state.frozen().has_value());
  }
  const auto begin_term = [&](LogIndex index) {
    if (!is_system) return;
    proto::SurvivorReport::TermStart* const start = report_.add_terms();
    start->set_index(index.value());
    start->set_term(term.value());
  };
  begin_term(group.applied);
  for (const raft::Entry& entry : log.entries) {
    if (entry.index <= group.applied || entry.term < term) continue;
    if (std::exchange(term, entry.term) != entry.term) begin_term(entry.index);
    // The only record of a shard is the one that freezes it.
    if (entry.kind == raft::EntryKind::kNormal && entry.payload != nullptr &&
        txn::IsRecordChanges(*entry.payload)) {
      replica.set_may_be_frozen(true);
    }
  }
  replica.set_last_term(term.value());
  replica.set_may_vote(MayVoteWith(log, term));
  if (is_system) report_.set_term(group.term.value());
}

StatusOr<proto::SurvivorReport> QuorumLossRecovery::Report() const {
  if (!storage_->elastic() || shards_.directory.shards.empty()) {
    return FailedPrecondition(
        "node ", id_,
        " has no directory of an elastic cluster: `quadraft recover --data FOLDER` makes a "
        "survivor of a classic cluster a cluster by itself");
  }
  proto::SurvivorReport report = report_;
  report.set_node(id_.value());
  for (const placement::ShardRow& row : shards_.directory.shards) {
    proto::SurvivorReport::Shard* const shard = report.add_shards();
    shard->set_id(row.id.value());
    shard->set_group(row.group.value());
    shard->set_configuration_index(row.configuration_index.value());
    for (const NodeId voter : row.voters) shard->add_voters(voter.value());
  }
  return report;
}

void QuorumLossRecovery::FindTransactionDamage(
    const std::map<GroupId, replica::RecoveredGroup>& logs) {
  std::vector<ShardRemains> shards;
  const txn::TransactionTable no_transactions;
  for (const meta::ShardRow& row : shards_.held) {
    shards.push_back({.row = row, .transactions = &no_transactions});
    if (HasState(*storage_, row.group)) {
      const store::GraphState& state = storage_->state(row.group);
      shards.back().transactions = &state.transactions();
      shards.back().applied = state.applied_index();
    }
    if (const auto log = logs.find(row.group); log != logs.end())
      shards.back().log = log->second.entries;
  }
  transaction_damage_ = FindTornTransactions(shards);
}

uint64_t QuorumLossRecovery::quads() const {
  uint64_t quads = 0;
  for (const GroupId group : storage_->groups()) {
    if (group != meta::MetaData::kMetaGroup) quads += storage_->state(group).quad_count();
  }
  return quads;
}

Status QuorumLossRecovery::Check() const { return storage_->CheckStates(); }

// A replica that was still coming, or had left, may lack any amount of its shard.
bool QuorumLossRecovery::HasWholeReplica(const placement::ShardRow& row) const {
  const auto group = std::find_if(groups_.begin(), groups_.end(),
                                  [&row](const Group& one) { return one.id == row.group; });
  if (group == groups_.end() || !row.HasVoter(id_)) return false;
  if (group->members.voters().empty()) return group->last != LogIndex{};
  return group->members.IsVoter(id_);
}

Status QuorumLossRecovery::CheckRecoverable() const {
  if (is_witness()) {
    return FailedPrecondition(
        "node ", id_,
        " is a witness: it has the log and no data, and cannot be a cluster by itself");
  }
  if (!is_elastic()) return OkStatus();
  const std::vector<placement::ShardRow>& rows = shards_.directory.shards;
  const auto whole = std::count_if(rows.begin(), rows.end(),
                                   [this](const auto& row) { return HasWholeReplica(row); });
  if (!rows.empty() && static_cast<size_t>(whole) == rows.size()) return OkStatus();
  return FailedPrecondition(
      "node ", id_, " belongs to an elastic cluster and holds ", whole, " of its ", rows.size(),
      " shards, so it cannot be a cluster by itself; nothing was changed. Bring enough of the "
      "other nodes back, or let the survivors go on together with `quadraft shard recover` or "
      "`quadraft recover --report` (docs/recovery.md), or start a new cluster and run `quadraft "
      "backup restore --into`");
}

std::vector<txn::RecordChange> QuorumLossRecovery::DirectoryOfOneNode() const {
  placement::Directory directory = shards_.directory;
  placement::NodeRow own = directory.nodes[id_];
  own.decommissioning = false;
  directory.nodes = {{id_, own}};
  EndWorkUnderWay(FrozenGroupsIn(report_), &directory);
  for (placement::ShardRow& row : directory.shards) {
    row.voters = {id_};
    row.learners.clear();
    row.move.reset();
    for (const Group& group : groups_) {
      if (group.id == row.group) row.configuration_index = group.last.Next();
    }
  }
  std::vector<txn::RecordChange> changes = placement::ChangesTo(directory, shards_.records);
  const Timestamp newest =
      std::max(ReservedTimestampIn(shards_.records), transaction_damage_.newest);
  changes.push_back({std::string(kTimestampsRecord), StrCat(newest.value() + kTimestampsSkipped)});
  return changes;
}

// What the new cluster must apply in a group before it serves a client.
std::vector<std::string> QuorumLossRecovery::FirstProposals(GroupId group) {
  if (group == meta::MetaData::kMetaGroup) {
    if (is_elastic()) return {};
    // The oracle's log may be behind those of the shards, and no timestamp may be given out twice.
    return {meta::EncodeReserve(transaction_damage_.newest.Next().value())};
  }
  std::vector<std::string> proposals = transaction_damage_.endings[group];
  if (group != meta::MetaData::kFirstGroup) return proposals;
  if (is_elastic()) proposals.push_back(txn::EncodeRecordChanges(DirectoryOfOneNode()));
  if (shards_.records.Find(kClusterRecord) != nullptr) {
    proposals.push_back(
        txn::EncodeRecordChanges({{std::string(kClusterRecord), NewClusterId(env_)}}));
  }
  return proposals;
}

// The last configuration in a log counts, committed or not; so this node can elect itself, and then
// commits all that is before it.
Status QuorumLossRecovery::Append(const Group& group) {
  store::WriteAheadLog& log = storage_->log();
  const RaftTerm term = group.term.Next();
  const auto payload =
      std::make_shared<const std::string>(raft::EncodeConfiguration(raft::Configuration({id_})));
  const raft::Entry alone{.term = term,
                          .index = group.last.Next(),
                          .kind = raft::EntryKind::kConfiguration,
                          .payload = payload};
  QR_RETURN_IF_ERROR(log.SaveHardState(
      group.id, {.term = term, .vote = id_, .commit = std::max(group.committed, group.applied)}));
  std::vector<raft::Entry> entries = {alone};
  for (std::string& proposal : FirstProposals(group.id)) {
    entries.push_back({.term = term,
                       .index = entries.back().index.Next(),
                       .kind = raft::EntryKind::kNormal,
                       .payload = std::make_shared<const std::string>(std::move(proposal))});
  }
  return log.Append(group.id, entries);
}

// A state may be ahead of its log, and no entry could then be appended.
Status QuorumLossRecovery::BeginLogBehindState(const Group& group) {
  if (group.last != group.applied || !HasState(*storage_, group.id)) return OkStatus();
  replica::StateMachine& state = storage_->Machine(group.id);
  QR_RETURN_IF_ERROR(state.MakeDurable(group.applied));
  return storage_->log().SaveSnapshotMark(group.id, group.applied, state.applied_term());
}

Task<Status> QuorumLossRecovery::LeadSystemGroup(SystemRecoveryPlan plan) {
  if (plan.leader != id_) co_return InvalidArgument("the plan is for node ", plan.leader);
  const Group& group = *std::ranges::find(groups_, meta::MetaData::kFirstGroup, &Group::id);
  placement::Directory directory = shards_.directory;
  EndWorkUnderWay(plan.frozen, &directory);
  for (const NodeId node : plan.lost) directory.nodes[node].decommissioning = true;
  std::vector<txn::RecordChange> changes = placement::ChangesTo(directory, shards_.records);
  const Timestamp newest = std::max(ReservedTimestampIn(shards_.records), plan.newest);
  changes.push_back({std::string(kTimestampsRecord), StrCat(newest.value() + kTimestampsSkipped)});
  changes.push_back({std::string(kClusterRecord), NewClusterId(env_)});
  // The configuration comes last, so no crash lets the node lead without the other changes.
  const std::vector<raft::Entry> entries = {
      {.term = plan.term,
       .index = group.last.Next(),
       .kind = raft::EntryKind::kNormal,
       .payload = std::make_shared<const std::string>(txn::EncodeRecordChanges(changes))},
      {.term = plan.term,
       .index = group.last.Next().Next(),
       .kind = raft::EntryKind::kConfiguration,
       .payload = std::make_shared<const std::string>(raft::EncodeConfiguration(plan.members))}};
  QR_CO_RETURN_IF_ERROR(BeginLogBehindState(group));
  const raft::HardState voted{
      .term = plan.term, .vote = id_, .commit = std::max(group.committed, group.applied)};
  QR_CO_RETURN_IF_ERROR(storage_->log().SaveHardState(group.id, voted));
  QR_CO_RETURN_IF_ERROR(storage_->log().Append(group.id, entries));
  auto sync = [this](auto done) { storage_->log().Sync(std::move(done)); };
  co_return co_await Callback<Status>(std::move(sync));
}

Task<Status> QuorumLossRecovery::FoundCluster() {
  QR_CO_RETURN_IF_ERROR(CheckRecoverable());
  // An older copy may found a new cluster, to which it has promised nothing.
  const std::string outdated = StrCat("log/", replica::kOutdatedFile);
  if (env_.disk().Exists(outdated)) {
    QR_CO_RETURN_IF_ERROR(env_.disk().Remove(outdated));
    QR_CO_RETURN_IF_ERROR(env_.disk().SyncDirectory("log"));
  }
  for (const Group& group : groups_) {
    QR_CO_RETURN_IF_ERROR(BeginLogBehindState(group));
    QR_CO_RETURN_IF_ERROR(Append(group));
  }
  co_return co_await Callback<Status>([&](auto done) { storage_->log().Sync(std::move(done)); });
}

}  // namespace quadraft::node
