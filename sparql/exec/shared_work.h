// Lets the query's idle helper threads share one blocking step of an operator, such as a sort.
//
//   const size_t parts = ThreadsFor(limits, rows);
//   QR_RETURN_IF_ERROR(RunTasks(limits, parts, [&](size_t part) { return Work(part); }));
//
// A step must give the same result for any number of parts. Tasks may not use the query's
// ExecContext, so the caller charges their memory before.
#ifndef QUADRAFT_SPARQL_EXEC_SHARED_WORK_H_
#define QUADRAFT_SPARQL_EXEC_SHARED_WORK_H_

#include <algorithm>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// A step whose parts each pick their own range from all keys has at most so many. Beyond that, the
// picking would take longer than the work.
inline constexpr size_t kKeyRangesMax = 8;

// Returns how many threads are worth waking for a step of about ten nanoseconds a row.
inline size_t ThreadsFor(const QueryLimits& limits, size_t rows) {
  constexpr size_t kRowsPerThreadMin = 16'384;
  if (limits.helpers == nullptr) return 1;
  const size_t worth = limits.fast_paths.eager ? rows : rows / kRowsPerThreadMin;
  return worth < 2 ? 1 : std::min(worth, limits.helpers->threads());
}

// Calls `task` with each number below `count`, on any threads, and starts none after a failure.
// Returns the error of the lowest task that failed, Cancelled or DeadlineExceeded.
Status RunTasks(const QueryLimits& limits, size_t count, absl::FunctionRef<Status(size_t)> task);

// Does what store::OrderByIds does. Threads sort ranges of the ids if there are many, and if the
// query has the memory for that. Returns Cancelled or DeadlineExceeded if the query has to stop.
Status OrderByIdsTogether(ExecContext* context, std::span<const TermId> ids,
                          std::vector<uint32_t>* order);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_SHARED_WORK_H_
