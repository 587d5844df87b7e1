// GROUP BY and DISTINCT on several threads, for the cases that morsels cannot reduce: many groups,
// and aggregates whose partial results do not merge.
//
// The operator keeps its input, and divides it into partitions by the hash of the keys. Each group
// lies in one partition, whose task sees its rows in their order. The groups then come out in the
// order of their first rows. The result is therefore exactly that of GroupOperator or
// DistinctOperator, to which it hands its input if that is small or memory is short.
#ifndef QUADRAFT_SPARQL_EXEC_PARTITIONED_GROUP_H_
#define QUADRAFT_SPARQL_EXEC_PARTITIONED_GROUP_H_

#include <functional>
#include <memory>
#include <vector>

#include "sparql/exec/aggregate.h"
#include "sparql/exec/builder.h"

namespace quadraft::sparql {

class PartitionedGroupOperator : public Operator {
 public:
  struct Makers {
    // Makes the operator that does the same on one thread.
    std::function<StatusOr<OperatorPtr>(const Plan&, OperatorPtr input)> serial;
    // Binds the aggregates for one task, on any thread. It is empty for a DISTINCT.
    std::function<StatusOr<std::vector<std::unique_ptr<Aggregate>>>(const Plan&, QueryRun*)>
        aggregates;
  };

  // Returns true if threads may share a plan of the kind kGroup or kDistinct, and that may pay.
  static bool Fits(const ExecContext& context, const Plan& plan);

  // `run` outlives it, and is not that of a morsel.
  PartitionedGroupOperator(QueryRun* run, const Plan& plan, OperatorPtr child, Makers makers);
  ~PartitionedGroupOperator() override;

 protected:
  Status Produce(Batch* out) override;

 private:
  struct Chunk;
  struct Partition;
  class Replay;

  Status Start();
  // These two return false if the serial operator has to take over.
  StatusOr<bool> ReadInput();
  StatusOr<bool> GroupPartitions();
  bool HasEnoughGroups() const;
  void HashRows(const Batch& batch, std::vector<uint64_t>* hashes) const;
  void Divide(size_t first_chunk, size_t end_chunk);
  // Returns ResourceExhausted once the query has little memory to spare.
  Status GroupPartition(size_t number);

  QueryRun* const run_;
  const Plan plan_;
  const Makers makers_;
  // It is null once it has ended.
  OperatorPtr child_;
  const std::vector<Var> input_vars_;
  // A key that the input lacks has -1.
  std::vector<int> key_columns_;
  bool started_ = false;
  MemoryCharge charge_;
  size_t rows_ = 0;
  std::vector<Chunk> chunks_;
  size_t next_chunk_ = 0;
  std::vector<std::unique_ptr<Partition>> partitions_;
  OperatorPtr serial_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PARTITIONED_GROUP_H_
