// Sorts rows by their values, in the order of OrderCompare, without comparing most of them.
//
//   QR_RETURN_IF_ERROR(SortByPrefixes({values, descending}, &context, sort_by_comparing, rows));
//
// Each value gives a prefix of 64 bits that never contradicts its order, and the rows are sorted by
// these. Rows with equal prefixes form a group, which is sorted in the same way: by later bytes of
// its texts or, if its values are equal, by the next key. Groups are independent, so the query's
// helper threads share those of a large sort, and the passes over a group that is too large for
// one of them. The result does not depend on the threads.
#ifndef QUADRAFT_SPARQL_EXEC_PREFIX_SORT_H_
#define QUADRAFT_SPARQL_EXEC_PREFIX_SORT_H_

#include <cstdint>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/exec/context.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {

struct SortValues {
  // Row r has its value of key k at r * descending.size() + k. There is at least one key.
  std::span<const Value> values;
  const std::vector<bool>& descending;
};

// Sorts some rows stably by all keys. Several threads may call it at once, for different rows.
using ComparingSort = absl::FunctionRef<Status(std::span<uint32_t> rows)>;

// Sorts the ascending row numbers in `rows` stably. `fallback` gets the groups that prefixes cannot
// tell apart. Returns its errors, Cancelled or DeadlineExceeded. The buffers are charged to the
// query until it returns. If the query lacks the memory for them, `fallback` gets all rows.
Status SortByPrefixes(const SortValues& values, ExecContext* context, ComparingSort fallback,
                      std::span<uint32_t> rows);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PREFIX_SORT_H_
