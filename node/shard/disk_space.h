// What a node does about the space on its disk, so that a full one does not end it (docs/adr/0016):
//
// - It holds a reserve, takes it anew when there is space again, and says in its log when space runs out and when it is back.
// - An update that adds data is refused while there is little left, here or on so many members that no majority has room.
// - While there is little it lets the log go up to what the others need, tells the other members every second, and hands the lead
//   to one that has room when that lasts.
//
//   DiskGuard guard(env, self, group, replicas, rpc);
//   guard.Start();
//   QR_RETURN_IF_ERROR(guard.CheckRoom());   // Before something that inserts is proposed.
#ifndef QUADRAFT_NODE_SHARD_DISK_SPACE_H_
#define QUADRAFT_NODE_SHARD_DISK_SPACE_H_

#include <map>
#include <memory>

#include "core/env/disk_room.h"
#include "core/env/env.h"
#include "core/replica/options.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "store/kv/kv_store.h"
#include "store/log/write_ahead_log.h"

namespace quadraft::node {

// What is written in one go, and what the log keeps for others, fits the disk. Nothing changes on a disk of
// 4 GiB or more. Before log and store are opened.
void FitToDisk(Disk& disk, store::WriteAheadLog::Options* log, store::KvOptions* kv,
               replica::Options* replica);

class DiskGuard {
 public:
  DiskGuard(Env& env, NodeId self, GroupId group, replica::ReplicaHost& replicas, RpcEndpoint& rpc);
  DiskGuard(const DiskGuard&) = delete;
  DiskGuard& operator=(const DiskGuard&) = delete;

  void Start();

  // OK, or ResourceExhausted that is answered with 507 (RFC 4918, section 11.5): nothing was done, and what to do.
  Status CheckRoom() const;

  // For metrics, as of the last look.
  const DiskSpace& space() const { return space_; }
  bool read_only() const { return room_ != DiskRoom::kAmple; }

 private:
  void Look();
  void LookIn(Duration delay);
  bool KeepReserve();  // True: a part more is held, and another one is to come.
  void NoteChange(DiskRoom before) const;
  void TellOthers();
  void FreeLog(MonotonicTime now);
  void HandOver();
  void HandOver(GroupId group, MonotonicTime now);
  bool IsLow(NodeId node, MonotonicTime now) const;  // Another member, as it said.

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  DiskSpace space_;
  DiskRoom room_ = DiskRoom::kAmple;
  std::map<NodeId, MonotonicTime> low_since_;  // When each member said last that it has little.
  MonotonicTime low_from_;  // Since then, or since the lead was to be handed over.
  MonotonicTime log_freed_ = MonotonicTime::min();
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_DISK_SPACE_H_
