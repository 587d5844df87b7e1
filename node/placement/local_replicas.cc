#include "node/placement/local_replicas.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/executor.h"
#include "core/placement/cuts.h"
#include "node/placement/plan_redaction.h"
#include "node/placement/recovered_replica.h"
#include "node/placement/recovery_records.h"
#include "store/state/state_cut.h"

namespace quadraft::node {
namespace {

constexpr GroupId kMetaGroup = meta::MetaData::kMetaGroup;
// Deleting a state takes one write, which a full disk may refuse for a while.
constexpr Duration kFullDiskPause = seconds(1);

// The founders know each other by the addresses and disks that the system group has for them.
StatusOr<raft::Configuration> FoundingOf(const placement::ShardRow& row,
                                         const raft::Configuration& system) {
  raft::ConfigurationState state = raft::Configuration(row.voters).state();
  for (const NodeId voter : row.voters) {
    const raft::Contact& contact = system.ContactOf(voter);
    if (!contact.empty()) state.contacts.emplace(voter, contact);
  }
  return raft::Configuration::Restore(std::move(state));
}

}  // namespace

Status LocalReplicas::Start() {
  parts_.shards.system().OnChange([this] {
    const Status followed = Follow();
    if (followed.ok()) return;
    parts_.env.executor().Post([this, followed, alive = std::weak_ptr<bool>(alive_)] {
      if (!alive.expired()) parts_.fatal(followed);
    });
  });
  QR_RETURN_IF_ERROR(Follow());
  return parts_.shards.elastic() ? Reconcile() : OkStatus();
}

Status LocalReplicas::Follow() {
  const store::GraphState& system = parts_.shards.system().state();
  if (!system.growth() || system.hand_over_waits()) return OkStatus();
  const txn::RecordSummary summary = system.records().SummaryOf(placement::kRecordPrefix);
  if (std::exchange(seen_, summary) == summary && summary.count > 0) return OkStatus();
  QR_ASSIGN_OR_RETURN(placement::Directory directory, placement::ReadDirectory(system.records()));
  if (directory.shards.empty()) return DataLoss("the cluster is elastic and has no directory");
  if (directory == parts_.shards.directory()) return OkStatus();
  if (!parts_.shards.elastic() || directory.generation != parts_.shards.directory().generation)
    QR_RETURN_IF_ERROR(AdoptPartitionPlan(parts_.storage, parts_.shards));
  parts_.shards.Follow(std::move(directory), parts_.make_shard);
  parts_.followed();
  ReconcileSoon();
  return OkStatus();
}

void LocalReplicas::ReconcileSoon() {
  if (std::exchange(reconcile_posted_, true)) return;
  parts_.env.executor().Post([this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired()) return;
    reconcile_posted_ = false;
    if (const Status done = Reconcile(); !done.ok()) return parts_.fatal(done);
    if (!std::exchange(barrier_begun_, true)) parts_.tasks.Spawn(PassBarrier());
  });
}

Status LocalReplicas::Reconcile() {
  // A full disk is no reason to stop, so the step is repeated.
  const auto check = [this](const Status& step) {
    if (!absl::IsResourceExhausted(step)) return step;
    parts_.env.executor().RunAfter(kFullDiskPause, [this, alive = std::weak_ptr<bool>(alive_)] {
      if (!alive.expired()) ReconcileSoon();
    });
    return OkStatus();
  };
  if (const Status marked = parts_.storage.BecomeElastic(); !marked.ok()) return check(marked);
  // A crash while the disk is full loses the targets, and they are derived again.
  const Status derived = DeriveTargets();
  QR_RETURN_IF_ERROR(check(derived));
  const std::vector<placement::ShardRow>& rows = parts_.shards.directory().shards;
  for (size_t i = 0; i < rows.size(); ++i) {
    const placement::ShardRow& row = rows[i];
    Shard& shard = parts_.shards[i];
    if (deleting_.contains(row.group) || (row.origin && !derived.ok())) continue;
    if (AwaitsRecovery(row) || derived_.contains(row.group)) continue;
    // A stored replica is opened in any case, because this node's directory may be behind.
    const bool opens = row.NeedsReplicaOn(parts_.self) || parts_.storage.Holds(row.group);
    if (opens && !shard.is_local()) QR_RETURN_IF_ERROR(Open(row, shard));
    if (!shard.is_local() || !MayDelete(row)) continue;
    parts_.env.Log(LogLevel::kInfo, StrCat("shard ", row.id, " has left this node"));
    shard.Detach();
    parts_.tasks.Spawn(Delete(row.group, row.configuration_index));
  }
  for (const placement::ShardRow& row : parts_.shards.directory().Targets()) {
    Shard& target = *parts_.shards.OfGroup(row.group);
    if (row.NeedsReplicaOn(parts_.self) && !target.is_local())
      QR_RETURN_IF_ERROR(Open(row, target));
  }
  // The system group allocates the timestamps now.
  if (barrier_passed_ && parts_.replicas.HasGroup(kMetaGroup))
    parts_.tasks.Spawn(Delete(kMetaGroup, parts_.replicas.last_index(kMetaGroup).Next()));
  return derived.ok() ? DeleteRetired() : OkStatus();
}

Status LocalReplicas::DeriveTargets() {
  for (const placement::ShardRow& row : parts_.shards.directory().shards) {
    QR_RETURN_IF_ERROR(Recover(row));
    if (!row.origin || !row.HasVoter(parts_.self) || parts_.storage.Holds(row.group)) continue;
    if (QR_MUTANT("frozen-replica-swept") && !barrier_passed_) continue;
    QR_RETURN_IF_ERROR(Derive(*row.origin));
  }
  while (!derived_.empty()) {
    store::GraphState& state = parts_.storage.state(*derived_.begin());
    if (!QR_MUTANT("child-speaks-before-durable"))
      QR_RETURN_IF_ERROR(state.MakeDurable(state.applied_index()));
    derived_.erase(derived_.begin());
  }
  return OkStatus();
}

// Does nothing if a source is missing, which takes a damaged disk or a node that came later.
Status LocalReplicas::Derive(const placement::Origin& origin) {
  std::vector<store::CutSource> sources;
  for (const auto& [group, buckets] : origin.sources) {
    if (!parts_.storage.Holds(group) || deleting_.contains(group)) return OkStatus();
    QR_ASSIGN_OR_RETURN(store::GraphState* const state, parts_.storage.OpenReplica(group));
    const std::optional<store::Frozen>& frozen = state->frozen();
    if (!frozen || frozen->attempt != origin.attempt) return OkStatus();
    sources.push_back({state, buckets});
  }
  std::vector<store::CutTarget> targets;
  for (const placement::ShardRow* row :
       placement::TargetsOf(origin.cut, parts_.shards.directory())) {
    if (row->HasVoter(parts_.self) && !parts_.storage.Holds(row->group))
      targets.push_back({row->group, row->buckets});
  }
  // The store keeps the order of its writes, so no crash leaves the targets without the decision.
  store::GraphState& system = parts_.shards.system().state();
  QR_RETURN_IF_ERROR(system.Store(system.applied_index()));
  const LogIndex grown_at = system.growth().value_or(store::Growth()).index;
  QR_RETURN_IF_ERROR(store::CutStates(sources, targets, grown_at));
  for (const store::CutTarget& target : targets) {
    QR_RETURN_IF_ERROR(parts_.storage.OpenReplica(target.group).status());
    derived_.insert(target.group);
  }
  return OkStatus();
}

bool LocalReplicas::AwaitsRecovery(const placement::ShardRow& row) const {
  return row.HasVoter(parts_.self) &&
         PendingRecovery(parts_.shards.system().state().records(), row) &&
         !(parts_.storage.Holds(row.group) && IsRecoveredState(parts_.storage.state(row.group)));
}

Status LocalReplicas::Recover(const placement::ShardRow& row) {
  const auto recovery = PendingRecovery(parts_.shards.system().state().records(), row);
  if (!recovery) return OkStatus();
  // After a restart no row names the lost group, and only the replica host can read its log.
  const GroupId lost(recovery->source());
  if (parts_.storage.Holds(lost) && !deleting_.contains(lost) && !parts_.replicas.HasGroup(lost)) {
    QR_ASSIGN_OR_RETURN(store::GraphState* const state, parts_.storage.OpenReplica(lost));
    QR_RETURN_IF_ERROR(parts_.replicas.AddGroup(lost, {}, state));
  }
  if (!AwaitsRecovery(row)) return OkStatus();
  QR_ASSIGN_OR_RETURN(const raft::Configuration founding,
                      FoundingOf(row, parts_.replicas.raft(kSystemGroup).configuration()));
  Status written = WriteRecoveredState(parts_.storage, parts_.replicas, row, *recovery, founding);
  if (written.ok()) derived_.insert(row.group);
  if (!absl::IsNotFound(written)) return written;
  parts_.env.Log(LogLevel::kError, Message(written));
  return OkStatus();
}

Status LocalReplicas::DeleteRetired() {
  const placement::Directory& directory = parts_.shards.directory();
  std::set<GroupId> named = {kSystemGroup, kMetaGroup};
  // A lost group stays until its successor exists, since the recovery may have to be repeated.
  std::set<GroupId> lost;
  for (const placement::ShardRow& row : directory.shards) {
    named.insert(row.group);
    if (const auto recovery = PendingRecovery(parts_.shards.system().state().records(), row))
      lost.emplace(recovery->source());
  }
  for (const placement::ShardRow& row : directory.Targets()) named.insert(row.group);
  // A higher group is one that this node's copy of the directory does not have yet.
  const GroupId next = directory.NextGroup();
  for (const GroupId group : parts_.storage.HeldGroups()) {
    if (group >= next || named.contains(group) || deleting_.contains(group)) continue;
    QR_ASSIGN_OR_RETURN(const store::GraphState* const state, parts_.storage.OpenReplica(group));
    Shard* const shard = parts_.shards.OfGroup(group);
    if (shard != nullptr && shard->is_local()) shard->Detach();
    if (lost.contains(group)) continue;
    // The store keeps the order of its writes, so no crash brings back a directory that names the
    // deleted source or target of a change of the partitioner.
    store::GraphState& system = parts_.shards.system().state();
    if (directory.next_group != 0) QR_RETURN_IF_ERROR(system.Store(system.applied_index()));
    const LogIndex last = parts_.replicas.HasGroup(group) ? parts_.replicas.last_index(group)
                                                          : state->applied_index();
    parts_.tasks.Spawn(Delete(group, last.Next()));
  }
  return OkStatus();
}

// A founder with an empty state would take it for the group's first one, and could be elected.
bool LocalReplicas::NeedsFence(const placement::ShardRow& row,
                               const store::GraphState& state) const {
  return row.origin && row.configuration_index == LogIndex{} && row.HasVoter(parts_.self) &&
         state.applied_index() == LogIndex{} && !fenced_.contains(row.group);
}

// The tombstone keeps the replica from voting and campaigning until a snapshot has come.
Task<void> LocalReplicas::Fence(GroupId group) {
  SIM_SOMETIMES(true, "target-without-source");
  deleting_.insert(group);
  auto remove = [&](auto done) {
    parts_.replicas.RemoveGroup(group, LogIndex(1), std::move(done));
  };
  const Status removed = co_await Callback<Status>(std::move(remove));
  if (!removed.ok()) co_return;
  deleting_.erase(group);
  fenced_.insert(group);
  ReconcileSoon();
}

Status LocalReplicas::Open(const placement::ShardRow& row, Shard& shard) {
  QR_ASSIGN_OR_RETURN(store::GraphState* const state, parts_.storage.OpenReplica(row.group));
  if (NeedsFence(row, *state)) {
    parts_.tasks.Spawn(Fence(row.group));
    return OkStatus();
  }
  fenced_.erase(row.group);
  if (row.configuration_index == LogIndex{} && row.HasVoter(parts_.self)) {
    QR_ASSIGN_OR_RETURN(raft::Configuration founding,
                        FoundingOf(row, parts_.replicas.raft(kSystemGroup).configuration()));
    QR_RETURN_IF_ERROR(parts_.replicas.FoundGroup(row.group, std::move(founding), state));
  } else {
    QR_RETURN_IF_ERROR(parts_.replicas.AddGroup(row.group, {}, state));
  }
  shard.Attach(*state);
  return OkStatus();
}

bool LocalReplicas::MayDelete(const placement::ShardRow& row) const {
  if (!barrier_passed_ || row.NeedsReplicaOn(parts_.self)) return false;
  // The shard's own configuration is the truth, and the row will follow it.
  const raft::Raft& raft = parts_.replicas.raft(row.group);
  return raft.configuration_index() <= row.configuration_index ||
         !raft.configuration().IsMember(parts_.self);
}

// The log goes first. A state without its log is a valid replica after a crash, while a log without
// its state is damage.
Task<void> LocalReplicas::Delete(GroupId group, LogIndex removed_at) {
  SIM_SOMETIMES(true, "replica-deleted");
  deleting_.insert(group);
  auto remove = [&](auto done) { parts_.replicas.RemoveGroup(group, removed_at, std::move(done)); };
  Status deleted = co_await Callback<Status>(std::move(remove));
  // A replica host that has stopped reports its own fault.
  if (!deleted.ok()) co_return;
  deleted = parts_.storage.DeleteReplica(group);
  while (absl::IsResourceExhausted(deleted)) {
    co_await Sleep(parts_.env.executor(), kFullDiskPause);
    deleted = parts_.storage.DeleteReplica(group);
  }
  if (!deleted.ok()) co_return parts_.fatal(deleted);
  deleting_.erase(group);
  ReconcileSoon();
}

Task<void> LocalReplicas::PassBarrier() {
  while (true) {
    const Status fresh =
        co_await parts_.shards.system().Freshen(parts_.env.clock().Now() + kBarrierTimeout);
    if (fresh.ok()) break;
    co_await Sleep(parts_.env.executor(), kBarrierPause);
  }
  barrier_passed_ = true;
  ReconcileSoon();
}

}  // namespace quadraft::node
