// Makes the backups of a stamped cluster, on any of its nodes. An increment holds every toggle
// between two timestamps, by bucket, so the splits, merges and moves in between do not matter. A
// full backup is an increment upon nothing (docs/adr/0020-backups.md).
//
//   QR_CO_ASSIGN_OR_RETURN(Increments::Stream stream, co_await increments.Open({.since = last}));
//   Send(stream.head);
//   while (true) { QR_CO_ASSIGN_OR_RETURN(chunk, co_await stream.chunks->NextChunk(bytes)); ... }
//
// Use this on the event loop only.
#ifndef QUADRAFT_NODE_BACKUP_INCREMENTS_H_
#define QUADRAFT_NODE_BACKUP_INCREMENTS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "node/backup/backup_source.h"
#include "node/backup/version_holds.h"
#include "node/cluster/state_kinds.h"
#include "node/txn/oracle.h"
#include "node/txn/range_service.h"
#include "store/backup/record.h"

namespace quadraft::node {

class Increments {
 public:
  // A backup gives up after this long without an answer from the replicas of a shard.
  static constexpr Duration kShardTimeout = seconds(30);
  // This is its released name.
  static constexpr Duration kPatience = kShardTimeout;

  // The references must outlive this object, and the tasks must be destroyed before it.
  struct Parts {
    RangeService& ranges;
    Oracle& oracle;
    VersionHolds& holds;
    const StateKinds& kinds;
  };
  explicit Increments(const Parts& parts);

  struct Request {
    // The toggles above this timestamp are wanted. Zero asks for all quads.
    Timestamp since;
    // These two are set to go on with a stream that broke off.
    Timestamp until;
    uint32_t bucket = 0;
  };
  struct Stream {
    // These two are absent if the request goes on with an earlier stream.
    std::optional<store::BackupTime> time;
    std::optional<store::IncrementHead> head;
    // It fails with NotFound if no replica has the versions of the stream's own timestamp any more,
    // and with Aborted if a shard has misplaced quads.
    std::shared_ptr<BackupSource> chunks;
  };
  // A new stream has everything that was acknowledged before the call. Returns Unavailable if some
  // shard does not answer.
  Task<StatusOr<Stream>> Open(Request request);

  // Returns a timestamp and a time. Every update that was acknowledged before the call has at most
  // that timestamp, and every update that begins after the time has a higher one.
  Task<StatusOr<store::BackupTime>> CloseTimestamp(MonotonicTime deadline);
  // This is its released name.
  Task<StatusOr<store::BackupTime>> CloseMoment(MonotonicTime deadline) {
    return CloseTimestamp(deadline);
  }

  // Returns the lowest timestamp whose versions this node's replicas must keep for backups.
  std::optional<Timestamp> HeldFrom() { return holds_.Oldest(); }

 private:
  class Reader;

  Task<StatusOr<store::SideTables>> PortableTables(Timestamp since);

  Env& env_;
  Shards& shards_;
  Transactions& transactions_;
  Oracle& oracle_;
  RangeService& ranges_;
  VersionHolds& holds_;
  const StateKinds& kinds_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_INCREMENTS_H_
