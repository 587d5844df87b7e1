// Fits each kind of partitioner to a sample of the data, and predicts how well it does.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_

#include <cstdint>
#include <optional>

#include "core/shard/partitioner.h"
#include "tools/cli/partition/data_sample.h"
#include "tools/cli/partition/workload.h"

namespace quadraft::cli {

struct PlanningInput {
  // The sample must be finished, and not empty.
  const DataSample& sample;
  const Workload& workload;
  // The cluster is founded with this many shards, which is at least two.
  uint32_t shards = 0;
  // Without a number of segments, the planner tries several.
  std::optional<uint32_t> segments;
};

struct PlannedPartitioner {
  // A plan counts as balanced up to this value of `balance`.
  static constexpr double kBalanceMax = 1.25;

  // Lower is better. Any balanced plan is better than any other.
  double Cost() const;

  Partitioner partitioner;
  // This is the size of the largest shard, divided by the mean size.
  double balance = 1;
  // This is the share of all quads in the largest bucket, which cannot be split.
  double largest_bucket = 0;
  // These are the shares of joins that cross shards: from an object to its own quads, and between
  // two predicates of one subject.
  double link_cut = 0, star_cut = 0;
};

PlannedPartitioner PredictPartitioner(const PlanningInput& input, const Partitioner& partitioner);

// Returns FailedPrecondition if the data gives this kind nothing to work with.
StatusOr<PlannedPartitioner> PlanPartitioner(const PlanningInput& input, PartitionPlan::Kind kind);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_PLANNER_H_
