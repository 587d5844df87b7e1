// Writes the solutions of a step of a distributed join into the partitions of its output.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_ROW_PARTITIONER_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_ROW_PARTITIONER_H_

#include <functional>
#include <utility>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/distributed/step_output.h"
#include "sparql/exec/solutions.h"
#include "sparql/fragment/row_encoder.h"

namespace quadraft::sparql {

class RowPartitioner {
 public:
  // This sees each batch before it is written, and may change its ids or end the step.
  using Prepare = std::function<Status(Batch*)>;

  // `solutions` and `partitioner` must outlive the object. `prepare` may be null.
  RowPartitioner(Solutions* solutions, size_t columns, RowRouting routing,
                 const Partitioner& partitioner, Prepare prepare = nullptr);

  // Adds rows until they end, or the output has `pause_bytes`. The next call may get another one.
  Status Fill(StepOutput* output, uint64_t pause_bytes);
  bool ended() const { return ended_; }

 private:
  static constexpr size_t kMemoSlots = 4096;

  Status NextBatch(uint64_t enough_rows);
  // All nodes must agree on a row's partition, so no dictionary id decides it.
  StatusOr<size_t> PartitionOf(size_t row);
  // Returns the hash of a key, or the partition of its owner.
  StatusOr<uint64_t> NumberOfKey(size_t column, size_t row);

  WideBatches batches_;
  const size_t columns_;
  const RowRouting routing_;
  const Partitioner& partitioner_;
  const Prepare prepare_;
  Batch batch_;
  size_t next_row_ = 0;
  bool ended_ = false;
  RowEncoder encoder_;
  // This has recent results of NumberOfKey.
  std::vector<std::pair<TermId, uint64_t>> memo_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_ROW_PARTITIONER_H_
