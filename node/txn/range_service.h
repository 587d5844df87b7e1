// Reads ranges of buckets for backups and for streams of changes, from this node's replicas and
// from those of other nodes. range_walk.h decides which replica is asked.
//
// A reading goes from one bucket to the end of the shard that has it. Its first request takes the
// same steps as any read at the timestamp: the leader closes it, and the replica waits for the
// prepared transactions. The replica then keeps its rows, sends a backup the shard's tables, and
// sends the quads in the order of their buckets (store/state/range_reader.h). After any failure the
// caller begins a new reading at the first bucket that it lacks. Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_RANGE_SERVICE_H_
#define QUADRAFT_NODE_TXN_RANGE_SERVICE_H_

#include <memory>
#include <string>
#include <utility>

#include "core/proto/rpc.pb.h"
#include "node/base/rpc.h"
#include "node/txn/remote_reads.h"
#include "node/txn/shard_read_service.h"
#include "store/state/range_reader.h"

namespace quadraft::node {

class RangeService {
 public:
  // How long closing the timestamp and the prepared transactions may take.
  static constexpr Duration kOpenTimeout = kRemoteReadOpenTimeout;
  // A reading is dropped after one to two of these without a request.
  static constexpr Duration kIdleMax = kRemoteReadIdleMax;
  // Each reading sorts in memory of its own. A further one replaces the least recently used.
  static constexpr size_t kReadingsMax = 8;
  // The readings of changes have a table of their own, and less memory each.
  static constexpr size_t kChangeReadingsMax = 64;
  static constexpr size_t kChangeSortBytes = 2u << 20;
  static constexpr size_t kChunkBytesMax = 1u << 20;

  // The references must outlive this object, and `tasks` must be destroyed before it.
  struct Parts {
    Env& env;
    NodeId self;
    TaskScope& tasks;
    RpcEndpoint& rpc;
    Shards& shards;
    Transactions& transactions;
    const ReadSignatures& signatures;
  };
  explicit RangeService(Parts parts);
  RangeService(const RangeService&) = delete;
  RangeService& operator=(const RangeService&) = delete;

  const Parts& parts() const { return parts_; }

  // Sends `read` to `node`, which may be this one. A read with patterns is one of changes. An error
  // for which LacksVersions is true means that the replica no longer has the versions, and Aborted
  // that the shard has misplaced quads. After any other error another replica, or this one later,
  // may succeed.
  Task<StatusOr<proto::RangeReadAnswer>> Ask(NodeId node, proto::RangeRead read, Duration timeout);
  static bool LacksVersions(const Status& status);
  // Drops a reading of changes that this node has opened on itself.
  void Release(uint64_t reading) { change_readings_.Drop({parts_.self, reading}); }
  // Drops all readings of changes, so that an erasure need not wait for their rows. Their walks
  // begin new ones.
  void DropChangeReadings() {
    while (change_readings_.size() > 0) change_readings_.DropLeastRecentlyUsed();
  }

 private:
  struct RangeRead;

  Task<void> Reply(NodeId from, proto::RangeRead read, RpcEndpoint::Reply reply);
  Task<StatusOr<proto::RangeReadAnswer>> Answer(NodeId from, proto::RangeRead read);
  // Returns once the local replica has every write up to `until`.
  Task<Status> AwaitWrites(ShardRef shard, const store::RangeReader::Request& request);
  Task<StatusOr<proto::RangeReadAnswer>> Sum(const store::GraphState& state, BucketRange buckets,
                                             Timestamp at);
  StatusOr<std::shared_ptr<RangeRead>> Open(store::RangeReader::Request request,
                                            const store::GraphState& state) const;
  Task<StatusOr<proto::RangeReadAnswer>> Continue(RemoteReadKey key,
                                                  std::shared_ptr<RangeRead> reading,
                                                  uint64_t chunk_bytes);

  const Parts parts_;
  RemoteReads<std::shared_ptr<RangeRead>> backup_readings_, change_readings_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_RANGE_SERVICE_H_
