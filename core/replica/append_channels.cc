#include "core/replica/append_channels.h"

#include <variant>

namespace quadraft::replica {

Channel AppendChannels::For(const raft::Message& message, const raft::Raft& raft) {
  const auto* const append = std::get_if<raft::Append>(&message.body);
  if (append == nullptr) return Channel::kRaft;
  const raft::Leader* const leader = raft.leader_state();
  const raft::Progress* const follower =
      leader == nullptr ? nullptr : leader->peers.Find(message.to);
  // The leader repeats a probe after each heartbeat reply. If heartbeats overtook probes, copies of
  // the probe would pile up.
  if (follower == nullptr || follower->state != raft::ProgressState::kReplicate) {
    slow_through_.erase(message.to);
    return Channel::kRaft;
  }
  const auto earlier = slow_through_.find(message.to);
  if (earlier != slow_through_.end() && earlier->second <= follower->match)
    slow_through_.erase(earlier);
  size_t bytes = 0;
  for (const raft::Entry& entry : append->entries) bytes += entry.payload_bytes();
  if (bytes < kLargeBytes && !slow_through_.contains(message.to)) return Channel::kRaft;
  if (!append->entries.empty()) slow_through_[message.to] = append->entries.back().index;
  return Channel::kSnapshot;
}

}  // namespace quadraft::replica
