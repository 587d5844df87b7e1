#include "node/placement/local_replicas.h"

#include <utility>

#include "core/base/sim_points.h"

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
  if (!system.growth() || system.hand_over_waits() || system.records().summary() == seen_)
    return OkStatus();
  seen_ = system.records().summary();
  QR_ASSIGN_OR_RETURN(placement::Directory directory, placement::ReadDirectory(system.records()));
  if (directory.shards.empty()) return DataLoss("the cluster is elastic and has no directory");
  if (directory == parts_.shards.directory()) return OkStatus();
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
  QR_RETURN_IF_ERROR(parts_.storage.BecomeElastic());
  const std::vector<placement::ShardRow>& rows = parts_.shards.directory().shards;
  for (size_t i = 0; i < rows.size(); ++i) {
    const placement::ShardRow& row = rows[i];
    Shard& shard = parts_.shards[i];
    if (deleting_.contains(row.group)) continue;
    // A stored replica is opened in any case, because this node's directory may be behind.
    const bool opens = row.NeedsReplicaOn(parts_.self) || parts_.storage.Holds(row.group);
    if (opens && !shard.is_local()) QR_RETURN_IF_ERROR(Open(row, shard));
    if (!shard.is_local() || !MayDelete(row)) continue;
    parts_.env.Log(LogLevel::kInfo, StrCat("shard ", row.id, " has left this node"));
    shard.Detach();
    parts_.tasks.Spawn(Delete(row.group, row.configuration_index));
  }
  // The system group allocates the timestamps now.
  if (barrier_passed_ && parts_.replicas.HasGroup(kMetaGroup))
    parts_.tasks.Spawn(Delete(kMetaGroup, parts_.replicas.last_index(kMetaGroup).Next()));
  return OkStatus();
}

Status LocalReplicas::Open(const placement::ShardRow& row, Shard& shard) {
  QR_ASSIGN_OR_RETURN(store::GraphState* const state, parts_.storage.OpenReplica(row.group));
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
