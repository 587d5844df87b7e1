// Manages a node's disk space, so that a full disk does not stop the node (docs/adr/0016):
//
// - The node holds a reserve, and takes it again when space returns. It logs when space runs out
//   and when it is back.
// - An update that adds data is refused while space is low on this node, or on so many members that
//   no majority has enough.
// - While space is low, the node truncates its log up to what the other members need and tells them
//   every second. If that lasts, it hands the leadership to a member that has space.
//
//   DiskGuard guard(env, self, group, replicas, rpc);
//   guard.Start();
//   QR_RETURN_IF_ERROR(guard.CheckRoom());  // Before proposing anything that inserts.
#ifndef QUADRAFT_NODE_SHARD_DISK_SPACE_H_
#define QUADRAFT_NODE_SHARD_DISK_SPACE_H_

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/env/disk_room.h"
#include "core/env/env.h"
#include "core/replica/options.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "store/kv/kv_store.h"
#include "store/log/write_ahead_log.h"

namespace quadraft::node {

// Scales the size of single writes, and how much log is kept for other members, to fit the disk. It
// changes nothing on a disk of 4 GiB or more. Call it before the log and the store are opened.
void FitToDisk(Disk& disk, store::WriteAheadLog::Options* log, store::KvOptions* kv,
               replica::Options* replica);

// Returns true if the node takes no entries from a leader, so that its reads would wait in vain.
bool IsExhausted(const DiskSpace& space);

class DiskGuard {
 public:
  DiskGuard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas, RpcEndpoint& rpc);
  DiskGuard(const DiskGuard&) = delete;
  DiskGuard& operator=(const DiskGuard&) = delete;

  void Start();
  // Makes a node with little space give up each leadership at once. An elastic cluster needs that,
  // because its nodes fill at different times and its cuts keep founding groups.
  void HandOverPromptly() { prompt_ = true; }
  // Returns true if this node of an elastic cluster cannot write at all, while another has room.
  bool DefersToOthers() const;

  // Returns OK, or a ResourceExhausted that clients get as 507 (RFC 4918, section 11.5). The
  // message says that nothing was done, and what to do.
  Status CheckRoom() const;

  // In an elastic cluster only the nodes of a shard decide whether it takes more data: its leader
  // and a majority of its voters need room. That holds for every shard while AllHaveRoom. The error
  // is Unavailable if only the leader lacks room, because it is about to hand over.
  bool AllHaveRoom() const;
  Status CheckRoomOf(ShardId shard, const std::vector<NodeId>& voters,
                     std::optional<NodeId> leader) const;

  // Returns the members whose space is low, in ascending order. This node may be among them.
  std::vector<NodeId> LowNodes() const;

  // These report the result of the last poll, for metrics.
  const DiskSpace& space() const { return space_; }
  bool read_only() const { return room_ != DiskRoom::kAmple; }
  // Returns what may still be written. Updates are refused once less than two reserves are left.
  uint64_t usable_bytes() const {
    const uint64_t left = space_.free_bytes + space_.reserve_bytes;
    return left - std::min(left, 2 * ReserveFor(space_.total_bytes));
  }

 private:
  void Poll();
  void PollIn(Duration delay);
  // Returns true if it has taken one more part of the reserve and another part is still to come.
  bool KeepReserve();
  void NoteChange(DiskRoom before) const;
  void TellOthers();
  void FreeLog(MonotonicTime now);
  void HandOver();
  void HandOver(GroupId group, MonotonicTime now);
  // Returns true if that other member has recently reported low space.
  bool IsLow(NodeId node, MonotonicTime now) const;

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  bool prompt_ = false;
  DiskSpace space_;
  DiskRoom room_ = DiskRoom::kAmple;
  // When each member last reported low space.
  std::map<NodeId, MonotonicTime> low_since_;
  // When this node's space became low, or when it last tried to hand over the leadership.
  MonotonicTime low_from_;
  MonotonicTime log_freed_ = MonotonicTime::min();
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_DISK_SPACE_H_
