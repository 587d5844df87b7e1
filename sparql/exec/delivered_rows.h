// Keeps the first solutions that a query has handed out, so that a plan which takes over can leave
// them out. They are a multiset: a row that was handed out twice is dropped twice.
#ifndef QUADRAFT_SPARQL_EXEC_DELIVERED_ROWS_H_
#define QUADRAFT_SPARQL_EXEC_DELIVERED_ROWS_H_

#include <optional>
#include <vector>

#include "sparql/exec/row_table.h"

namespace quadraft::sparql {

inline constexpr size_t kDeliveredBytesMax = 256u << 10;

class DeliveredRows {
 public:
  // It gives up once the rows take more than `bytes_max`, or the query is short of memory.
  DeliveredRows(ExecContext* context, size_t width, size_t bytes_max)
      : context_(context),
        width_(width),
        bytes_max_(bytes_max),
        charge_(context),
        owed_charge_(context) {}

  // Returns true if it has every row that was handed out.
  bool complete() const { return complete_; }
  // Says that another plan begins. The rows must be complete.
  Status Restart();
  // Removes from *batch what earlier plans have handed out, and notes the rest as handed out.
  void Deliver(Batch* batch);

 private:
  void DropOwed(Batch* batch);

  ExecContext* const context_;
  const size_t width_, bytes_max_;
  bool complete_ = true;
  std::vector<Batch> batches_;
  MemoryCharge charge_;
  // These are the distinct rows of earlier plans, and how often each has yet to be dropped.
  std::optional<KeySet> earlier_;
  std::vector<uint32_t> owed_;
  size_t owed_rows_ = 0;
  MemoryCharge owed_charge_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_DELIVERED_ROWS_H_
