// Limits the time and memory of the calls of this folder that one thread makes. A budget applies
// from its construction to its destruction, so it must be a local variable that no coroutine keeps
// while it is suspended. It is not an argument, because GEOS gives its interruption callback none.
//
//   QueryBudget budget(query);   // A subclass.
//   QR_ASSIGN_OR_RETURN(const bool within, Holds(relation, a, b));   // Or the budget's error.
#ifndef QUADRAFT_CORE_GEO_BUDGET_H_
#define QUADRAFT_CORE_GEO_BUDGET_H_

#include <atomic>
#include <cstddef>

#include "core/base/status.h"

namespace quadraft::geo {

// This class itself sets no limit, and suspends an outer budget.
class Budget {
 public:
  Budget();
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;
  virtual ~Budget();

  // These two use the thread's innermost budget, if any. After its first error, both always
  // return that error. Work is counted in bytes that were gone over.
  static Status Spend(size_t work);
  // Announces a step that needs so much memory. The budget holds the largest amount until it ends.
  static Status Reserve(size_t bytes);

  // Notes a geometry that cannot be read or transformed, and returns `why`.
  static Status Skip(Status why);
  // Returns true if the budget wants to hear of such a geometry, and has not yet.
  static bool AwaitsSkip();

  const Status& status() const { return status_; }

 protected:
  // Skip sets this. It may be null.
  std::atomic<bool>* skipped_ = nullptr;

 private:
  virtual Status CountWork(size_t work) { return OkStatus(); }
  virtual Status Hold(size_t bytes) { return OkStatus(); }

  Budget* const outer_;
  size_t reserved_bytes_ = 0;
  Status status_;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_BUDGET_H_
