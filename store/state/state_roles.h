// What the background jobs of a store may do to a GraphState beyond its public methods. The state
// implements each interface privately. Use them on the loop only.
#ifndef QUADRAFT_STORE_STATE_STATE_ROLES_H_
#define QUADRAFT_STORE_STATE_STATE_ROLES_H_

#include <memory>

#include "store/dictionary/dictionary.h"
#include "store/runs/quad_index.h"
#include "store/state/version_retention.h"

namespace quadraft::store {

class RangeCounter;

// The state as TermCollector sees it.
class CollectedState {
 public:
  // The index of the present space. A snapshot or a large deletion replaces it.
  virtual QuadIndex& quad_index() = 0;
  // These two cover all rows whose terms the state needs.
  virtual RunSet OwnAndStagedRuns() const = 0;
  virtual const VersionRetention& retention() const = 0;
  // Drops the work for a proposal that has no place in the log yet, and the ids that it holds.
  virtual void DropEarlyWork() = 0;

 protected:
  ~CollectedState() = default;
};

// The state as StoreCompaction sees it.
class CompactedState {
 public:
  virtual QuadIndex& quad_index() = 0;
  // Stores all that is applied, and releases the versions that are no longer needed. With `erase`,
  // it releases all old versions and the staged snapshot. Errors are the store's.
  virtual Status PrepareCompaction(bool erase) = 0;
  // The same with `erase`, but only the versions up to `through` go. From then on the state serves
  // no earlier timestamp.
  virtual Status PrepareErasure(Timestamp through) = 0;

 protected:
  ~CompactedState() = default;
};

// The state as RangeCounter sees it.
class CountedState {
 public:
  struct Rows {
    KvStore& kv;
    std::shared_ptr<const RunSet> runs;
    std::shared_ptr<const Dictionary> terms;
    Partitioner partitioner;
  };

  // The state starts the counter between two entries, and then reports each change to it.
  virtual void AddCounter(RangeCounter* counter) = 0;
  virtual void RemoveCounter(RangeCounter* counter) = 0;
  virtual Rows RowsToCount() const = 0;

 protected:
  ~CountedState() = default;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_STATE_ROLES_H_
