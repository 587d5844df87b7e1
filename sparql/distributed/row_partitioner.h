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

  // Makes all but a few rows travel as the ids of `view`, whose dictionary has this incarnation.
  // The view must outlive the object, and the routing must be by ids.
  void SendIdsOf(const store::ReadView* view, uint64_t dictionary) {
    view_ = view;
    dictionary_ = dictionary;
  }

  // Adds rows until they end, or the output has `pause_bytes`. The next call may get another one.
  Status Fill(StepOutput* output, uint64_t pause_bytes);
  bool ended() const { return ended_; }

 private:
  static constexpr size_t kMemoSlots = 4096;

  Status NextBatch(uint64_t enough_rows);
  Status ChooseColumnsOfIds(size_t page_bytes);
  RowPageWriter NewPage() const;
  // All nodes must agree on a row's partition, so no dictionary id decides it.
  StatusOr<size_t> PartitionOf(size_t row);
  // Returns the hash of a key, or the partition of its owner.
  StatusOr<uint64_t> NumberOfKey(size_t column, size_t row);
  uint64_t NumberOfBucket(uint32_t bucket) const;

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
  const store::ReadView* view_ = nullptr;
  uint64_t dictionary_ = 0;
  // This is empty until the step has had a batch of more than a few rows.
  std::vector<bool> columns_of_ids_;
  // Each key column has the buckets of its ids, if the view knows them and they decide.
  std::vector<std::vector<uint32_t>> buckets_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_ROW_PARTITIONER_H_
