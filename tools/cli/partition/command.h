// `quadraft partition plan` compares the partitioners on some files, and writes the plan of one.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/common/inputs.h"
#include "tools/cli/partition/data_sample.h"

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
};

// Returns the exit code.
int RunPartition(const PartitionOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_COMMAND_H_
