// The spaces that large deletions have replaced, and that a state keeps for their versions.
//
// An entry at T that empties most of a state writes what is left into a new space, with rows at T.
// The old space is retired: it is never written again, and serves the timestamps below T. A write
// with a lower timestamp may still follow, and goes into the new space. Rows are toggles
// (store/runs/row.h), so a view simply reads the runs of all spaces that serve its timestamp.
//
// A retired space has a marker 'x' like any old space. It is spared from the sweep while the
// present space names it (store/FORMAT.md).
#ifndef QUADRAFT_STORE_STATE_RETIRED_SPACES_H_
#define QUADRAFT_STORE_STATE_RETIRED_SPACES_H_

#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"
#include "store/runs/run.h"

namespace quadraft::store {

struct RetiredSpace {
  SpaceId space = 0;
  // The space has no row below `from`, and serves no timestamp above `until`.
  Timestamp from, until;
  // All of them are stored. This is null until the space is opened.
  std::shared_ptr<const RunSet> runs = nullptr;
};

struct RetiredSpaces {
  // They are in the order of their `until`. Without any, the other fields mean nothing.
  std::vector<RetiredSpace> spaces = {};
  // The spaces together serve no timestamp below this one.
  Timestamp oldest = {};
  // The present space has no row below this timestamp.
  Timestamp present_from = {};
  // The horizon with which the present space began. A higher one means that it has lost rows, and
  // then the retired spaces are of no use.
  Timestamp present_horizon = {};
};

// Adds to `batch` what makes the space `present` name exactly these spaces.
void PutRetiredSpaces(SpaceId present, const RetiredSpaces& retired, KvBatch* batch);
// Returns what `present` names, without runs. DataLoss means that the value is malformed.
StatusOr<RetiredSpaces> ReadRetiredSpaces(const KvStore& kv, SpaceId present);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_RETIRED_SPACES_H_
