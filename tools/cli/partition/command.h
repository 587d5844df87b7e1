// `quadraft partition plan` compares the partitioners on some files or on a running cluster, and
// writes the plan of one. The other verbs change the partitioner of a cluster (change.h).
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/common/commands.h"
#include "tools/cli/common/inputs.h"
#include "tools/cli/partition/planner.h"

namespace quadraft::cli {

struct PartitionOptions {
  std::string verb;
  InputOptions input;
  std::vector<std::string> queries;
  uint32_t shards = 12;
  // If this is empty, all kinds are compared and the best is chosen.
  std::string by;
  std::optional<uint32_t> segments;
  size_t sample = DataSample::kQuadsByDefault;
  std::string plan_file;
  // Without files, the data and the counts of queries come from this cluster.
  ClientCommon common;
  uint64_t read_quads = 20'000'000;
  size_t subjects = SubjectGraph::kPlacedByDefault;
  std::vector<std::string> classes;
  // The rest is for `apply`, which takes its plan from `input.paths`.
  bool has_shards = false;
  bool dry_run = false;
  WaitOptions wait;
  // The time between two comparisons. If it is empty, there is only one.
  std::string every;
  std::string output = "table";
};

// Returns why the options do not go together, or an empty string.
std::string MistakeIn(const PartitionOptions& options);
// Returns the exit code.
int RunPartition(const PartitionOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_
