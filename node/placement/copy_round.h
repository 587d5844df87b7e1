// Sends the rounds of one source to the targets of a change of the partitioner
// (store/state/import.h). It reads the source's rows once for each round, sorted by their new
// buckets, so each target's imports follow one another.
//
//   CopyRound round(parts);
//   QR_CO_RETURN_IF_ERROR(co_await round.ReadCursors());
//   QR_CO_ASSIGN_OR_RETURN(const uint64_t bytes, co_await round.Send(closed_timestamp, 0));
//
// After an error, the cursors must be read again. Use this on the event loop only.
#ifndef QUADRAFT_NODE_PLACEMENT_COPY_ROUND_H_
#define QUADRAFT_NODE_PLACEMENT_COPY_ROUND_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/parallel_steps.h"
#include "node/placement/context.h"
#include "store/state/import.h"

namespace quadraft::node {

class ReplicaSteps;

class CopyRound {
 public:
  // A target applies an import in one turn of its loop, which this size keeps short.
  static constexpr size_t kImportBytes = 64u << 10;
  // An import is repeated for this long while its target does not answer.
  static constexpr Duration kImportTimeout = seconds(5);

  struct Parts {
    PlacementContext& context;
    ReplicaSteps& steps;
    Shard& source;
    const Partitioner& partitioner;
    // A round fails soon after this has returned false.
    std::function<bool()> wanted;
    // This gets the share of the buckets that the round has passed.
    std::function<void(double)> advanced;
  };
  // The directory must have a change with a base.
  explicit CopyRound(Parts parts);

  Task<Status> ReadCursors();
  // Returns the timestamp up to which all targets have the source's rows.
  Timestamp Complete() const;
  // Returns the end of a round that some target lacks. The first one is that of the base.
  std::optional<Timestamp> Unfinished() const;

  // Brings all targets up to `until`, which the source's replica must have closed, and returns the
  // bytes of the quads. With an attempt this is the seal, and the replica must be frozen for it.
  // Returns FailedPrecondition if the replica lacks the versions.
  Task<StatusOr<uint64_t>> Send(Timestamp until, uint64_t attempt);

 private:
  struct Reading;

  StatusOr<std::shared_ptr<Reading>> Open(const store::Import& round) const;
  Task<Status> SendChunks(store::Import round, std::shared_ptr<Reading> reading,
                          ParallelSteps* endings);
  // Sends the imports one after the other.
  Task<Status> Deliver(size_t target, std::vector<store::Import> imports);
  // Has the target log `entry`, unless that is empty, and takes note of its cursor.
  Task<Status> Ask(size_t target, std::string entry);

  const Parts parts_;
  const placement::Repartition change_;
  std::vector<store::ImportCursor> cursors_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_COPY_ROUND_H_
