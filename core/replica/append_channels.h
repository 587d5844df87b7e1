// Chooses the network channel for the messages of one group.
//
//   const Channel channel = channels.For(message, raft);   // For each message, in their order.
//   outbox.Add(group, std::move(message), channel);
//
// All groups of a node share one connection to each peer. Megabytes of entries on Channel::kRaft
// would delay the heartbeats and replies of every other group by seconds on a slow link, and their
// followers would elect new leaders. Large appends therefore go on the least urgent channel,
// Channel::kSnapshot, on which every version of the program accepts any Raft message.
//
// An append that overtook an earlier one would be rejected, and the leader would send its whole
// window again. So a follower's later appends take the same channel until it has acknowledged all
// entries that were sent there.
#ifndef QUADRAFT_CORE_REPLICA_APPEND_CHANNELS_H_
#define QUADRAFT_CORE_REPLICA_APPEND_CHANNELS_H_

#include <cstddef>
#include <map>

#include "core/base/ids.h"
#include "core/env/network.h"
#include "core/raft/raft.h"

namespace quadraft::replica {

class AppendChannels {
 public:
  // An append is large if the payloads of its entries come to at least this.
  static constexpr size_t kLargeBytes = 16u << 10;

  // `message` must be part of the latest output of `raft`.
  Channel For(const raft::Message& message, const raft::Raft& raft);

 private:
  // For each follower, the last entry that went on the slow channel and is not acknowledged.
  std::map<NodeId, LogIndex> slow_through_;
};

}  // namespace quadraft::replica

#endif  // QUADRAFT_CORE_REPLICA_APPEND_CHANNELS_H_
