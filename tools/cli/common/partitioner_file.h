// Reads the partitioner that a flag or an argument names.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_PARTITIONER_FILE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_PARTITIONER_FILE_H_

#include <string>
#include <string_view>

#include "core/shard/partitioner.h"

namespace quadraft::cli {

// `value` is a short form, JSON, or the name of a file with JSON. The error for a missing file ends
// with `advice`.
StatusOr<Partitioner> PartitionerNamed(const std::string& value, std::string_view advice = "");

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_PARTITIONER_FILE_H_
