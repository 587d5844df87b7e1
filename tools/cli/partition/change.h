// Begins, follows and cancels a change of the partitioner in a running cluster.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_CHANGE_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_CHANGE_H_

#include <cstdint>

#include "core/shard/partitioner.h"
#include "tools/cli/partition/command.h"

namespace quadraft::cli {

// What a cluster has now.
struct PresentPartitioning {
  Partitioner partitioner;
  uint32_t shards = 0;
  // A change is under way.
  bool changing = false;
  // An operator has paused the moves for load.
  bool paused = false;
};

// All of these return the exit code, and print their errors.
int ReadPresentPartitioning(const PartitionOptions& options, PresentPartitioning* present);
// With zero `shards`, the cluster keeps their number.
int ApplyPartitioner(const PartitionOptions& options, const Partitioner& partitioner,
                     uint32_t shards);
// Runs `partition status` or `partition cancel`.
int ShowOrCancelChange(const PartitionOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_CHANGE_H_
