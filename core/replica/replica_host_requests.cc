// The part of ReplicaHost that takes proposals, reads and an operator's requests.
#include <utility>

#include "core/base/check.h"
#include "core/base/sim_points.h"
#include "core/base/strings.h"
#include "core/replica/replica_host.h"

namespace quadraft::replica {

// A sleeping group gets no ticks, and proposals and transfers bring no time along. Without this, a
// leader that they wake would count its whole sleep as its followers' silence, and step down.
static void CatchUpClock(Replica& replica, const Clock& clock) {
  if (replica.raft().quiesced()) replica.Tick(clock.Now());
}

LogIndex ReplicaHost::Propose(GroupId group, std::string payload, ProposalCallback done,
                              Place place) {
  Replica* replica = Find(group);
  Status refused;
  if (stopped_ || !shared_.fault.ok()) refused = Unavailable("node stops");
  if (replica == nullptr) refused.Update(NotFound("no group ", group));
  if (refused.ok()) {
    CatchUpClock(*replica, shared_.env.clock());
    if (payload.size() > 2 * options_.piece_bytes) ExpectLongTurns();
    const LogIndex index = replica->Propose(std::move(payload), std::move(done), place);
    Touch(*replica);
    PostTurn();
    return index;
  }
  shared_.env.executor().Post([done = std::move(done), refused]() mutable { done(refused); });
  return LogIndex{};
}

void ReplicaHost::ReadBarrier(GroupId group, ReadCallback done, MonotonicTime deadline) {
  Replica* replica = Find(group);
  Status refused;
  if (stopped_ || !shared_.fault.ok()) refused = Unavailable("node stops");
  if (replica == nullptr) refused.Update(NotFound("no group ", group));
  if (refused.ok()) {
    replica->ReadBarrier(std::move(done), deadline);
    Touch(*replica);
    return PostTurn();
  }
  shared_.env.executor().Post([done = std::move(done), refused]() mutable { done(refused); });
}

void ReplicaHost::ReadStale(GroupId group, Duration bound, ReadCallback done,
                            MonotonicTime deadline) {
  Replica* replica = Find(group);
  if (stopped_ || !shared_.fault.ok() || replica == nullptr) {
    return ReadBarrier(group, std::move(done), deadline);  // Which says why not.
  }
  replica->ReadStale(shared_.env.clock().Now(), bound, std::move(done), deadline);
  Touch(*replica);
  PostTurn();
}

StatusOr<Replica*> ReplicaHost::Running(GroupId group) const {
  if (stopped_ || !started_ || !shared_.fault.ok()) return Unavailable("node stops");
  Replica* const replica = Find(group);
  if (replica == nullptr) return NotFound("no group ", group);
  CatchUpClock(*replica, shared_.env.clock());
  return replica;
}

Status ReplicaHost::TransferLeadership(GroupId group, NodeId to) {
  QR_ASSIGN_OR_RETURN(Replica * replica, Running(group));
  const auto version = peer_versions_.find(to);
  const bool known = version != peer_versions_.end() && version->second >= kWireVersionTransfer;
  if (replica->raft().role() == raft::Role::kLeader && to != self_ &&
      replica->raft().configuration().IsVoter(to) &&
      (!known || options_.wire_version < kWireVersionTransfer)) {
    return FailedPrecondition("node ", known ? self_ : to, " speaks no version with transfers yet");
  }
  QR_RETURN_IF_ERROR(replica->TransferLeadership(to));
  Touch(*replica);
  PostTurn();
  return OkStatus();
}

// An older program would go on counting as the group was founded. Who is removed need not
// understand it: it may be gone for good, and then nothing else could be changed ever again.
Status ReplicaHost::CheckVersions(const Replica& replica, const raft::ConfigurationChange& change,
                                  uint32_t version) const {
  if (options_.wire_version < version) {
    return FailedPrecondition("node ", self_, " is held back to an older version");
  }
  for (const NodeId node : replica.raft().configuration().Members()) {
    const auto removes = [node](const raft::NodeChange& one) {
      return one.node == node && one.kind == raft::ChangeKind::kRemove;
    };
    if (std::any_of(change.changes.begin(), change.changes.end(), removes)) continue;
    const auto known = peer_versions_.find(node);
    if (known != peer_versions_.end() && known->second < version) {
      return FailedPrecondition("node ", node,
                                " speaks an older version: upgrade it first, or remove it");
    }
  }
  return OkStatus();
}

void ReplicaHost::ChangeMembership(GroupId group, raft::ConfigurationChange change,
                                   ProposalCallback done) {
  const StatusOr<Replica*> replica = Running(group);
  const bool witness = std::any_of(
      change.changes.begin(), change.changes.end(),
      [](const raft::NodeChange& one) { return one.kind == raft::ChangeKind::kAddWitness; });
  const uint32_t version = witness                   ? kWireVersionWitness
                           : change.contacts.empty() ? kWireVersionMembership
                                                     : kWireVersionContacts;
  Status status = replica.ok() ? CheckVersions(**replica, change, version) : replica.status();
  if (status.ok()) status = CheckLearners(**replica, change);
  if (!status.ok()) {
    return shared_.env.executor().Post(
        [done = std::move(done), status]() mutable { done(status); });
  }
  const bool with_disks = CheckVersions(**replica, change, kWireVersionContacts).ok();
  (*replica)->ChangeMembership(std::move(change), with_disks, std::move(done),
                               shared_.env.clock().Now());
  Touch(**replica);
  PostTurn();
}

Status ReplicaHost::CompactNow(GroupId group, bool keep_for_followers) {
  QR_ASSIGN_OR_RETURN(Replica * replica, Running(group));
  const Status status = replica->CompactNow(keep_for_followers, shared_.env.clock().Now());
  if (!shared_.fault.ok()) ReportFault();
  return status;
}

}  // namespace quadraft::replica
