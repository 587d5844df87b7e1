// ReplicaHost: what can be confirmed for a read without a round of heartbeats.
#include <algorithm>
#include <optional>

#include "core/base/mutant.h"
#include "core/replica/replica_host.h"

namespace quadraft::replica {

// A replica that has caught up has had a read answered, so its disk is that of the member.
RaftTerm ReplicaHost::FollowedTerm(GroupId group, NodeId leader) const {
  const Replica* const replica = Find(group);
  if (replica == nullptr || !replica->caught_up() || !shared_.fault.ok()) return {};
  const raft::Raft& raft = replica->raft();
  return leader != self_ && raft.leader() == leader && !raft.repairing() ? raft.term() : RaftTerm{};
}

std::optional<LogIndex> ReplicaHost::CommitConfirmedBy(GroupId group,
                                                       std::span<const NodeId> followers,
                                                       RaftTerm term) const {
  if (stopped_ || !shared_.fault.ok() || leader(group) != self_) return std::nullopt;
  const raft::Raft& raft = At(group).raft();
  // Until an entry of its own term commits, a leader does not know how far earlier ones had come.
  if (raft.term() != term || raft.log().term_at(raft.commit()) != term) return std::nullopt;
  const auto confirms = [&](NodeId node) -> uint64_t {
    return node == self_ || std::ranges::find(followers, node) != followers.end();
  };
  if (raft.configuration().QuorumValue(confirms) == 0 && !QR_MUTANT("pair-counts-as-quorum"))
    return std::nullopt;
  return raft.commit();
}

void ReplicaHost::ExpectReaders(GroupId group) {
  Replica* const replica = Find(group);
  if (replica == nullptr) return;
  replica->has_readers_until = shared_.env.clock().Now() + kReadersExpectedFor;
  if (replica->withholding) Touch(*replica);
}

// Half of the bound leaves more than any drift of the clock.
bool ReplicaHost::IsFresh(GroupId group, Duration bound) const {
  const MonotonicTime fresh_at = At(group).fresh_at();
  return fresh_at != MonotonicTime{} && shared_.env.clock().Now() - fresh_at <= bound / 2;
}

}  // namespace quadraft::replica
