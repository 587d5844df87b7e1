// Derives the states of new groups from frozen ones (cut_record.h): two halves from one source for
// a split, and one union from two sources for a merge. No row is read or rewritten. The targets
// share the stored runs of the sources (store/runs/shared_runs.h), so the time does not depend on
// the number of quads.
//
//   const CutSource source{&state, {0, 16384}};
//   const CutTarget halves[] = {{GroupId{8}, {0, 8192}}, {GroupId{9}, {8192, 16384}}};
//   QR_RETURN_IF_ERROR(CutStates({&source, 1}, halves, grown_at));
//
// The caller then does the following, in this order:
//
// 1. It opens the targets as stamped states. While the sources are still open, the targets take
//    over their loaded runs and what they know only in memory.
// 2. It calls MakeDurable(LogIndex(1)) on each target before the target's group sends a message.
//    On a full disk that returns ResourceExhausted, and must be repeated.
// 3. It deletes the sources.
#ifndef QUADRAFT_STORE_STATE_STATE_CUT_H_
#define QUADRAFT_STORE_STATE_STATE_CUT_H_

#include <span>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"

namespace quadraft::store {

class GraphState;

struct CutSource {
  GraphState* state = nullptr;
  BucketRange buckets;
};

struct CutTarget {
  GroupId group;
  BucketRange buckets;
};

// Writes the states of `targets` in one batch, without a sync. The sources stay intact and open.
// A split may name only one of its halves. The two sources of a merge may come in either order.
//
// A target is at index 1 and term 1, and has an empty configuration and no records. Its side
// tables come from SideTable::TakeHalf, to which `grown_at` is passed, or SideTable::TakeUnion.
//
// Nothing is written after one of the following errors. Any other error is the store's.
// - InvalidArgument: the numbers or ranges of sources and targets do not make a split or a merge.
// - FailedPrecondition: the sources are not stamped states that are frozen for one attempt, or a
//   target is open.
// - AlreadyExists: a target has a state above index 0.
Status CutStates(std::span<const CutSource> sources, std::span<const CutTarget> targets,
                 LogIndex grown_at);

// Gives `target` all that `source` has, in the same way, for the recovery of a shard. The source
// need not be frozen, and may have prepared transactions and open pieces. The target gets the
// former, and not the latter.
Status CopyState(GraphState& source, GroupId target);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_STATE_CUT_H_
