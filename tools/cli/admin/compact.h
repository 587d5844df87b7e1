// quadraft compact, which returns the space of deleted data on every node, and can erase that data.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_COMPACT_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_COMPACT_H_

#include <CLI/CLI.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct CompactOptions {
  ClientCommon common;
  bool erase = false;
  uint32_t blocked_timeout_s = 60;
  WaitOptions wait;
  std::string output = "table";
  bool force = false;
};
void AddCompact(CLI::App* app, const AddCommonOptions& common, CompactOptions* options);
int RunCompact(const CompactOptions& options);
// Prints the `losses` in the answer to an erasure or a compaction.
void PrintDestroyedWork(const nlohmann::json& answer, bool dry_run);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_COMPACT_H_
