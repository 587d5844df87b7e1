// `quadraft merge` manages the graphs that several sites write and merge (docs/merging.md).
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_COMMAND_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

struct MergeOptions {
  ClientCommon common;
  // This is status, create, join, sync, conflicts, leave or rejoin.
  std::string verb = "status";
  // For status and sync, an empty graph stands for all mergeable graphs.
  std::string graph;
  // Each is an IRI or a prefixed name, as the user has written it.
  std::vector<std::string> last, sum;
  // A peer is named by its URL, and a visitor by the name of its site.
  std::string peer, visitor;
  // Zero means that rounds run only by hand.
  int64_t every_ms = 0;
  bool pull_only = false, digest = false, force = false, discard = false;
  // This is the file for the differences of a rejoin. If it is empty, the command chooses a name.
  std::string save;
  uint64_t limit = 1000;
  // This bounds the requests that scan a graph or run rounds, in place of `common.timeout_s`.
  uint32_t wait_s = WaitOptions().wait_s;
  std::string output = "table";
};

void AddMergeCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

// Runs the command, whose options have been checked, and returns its exit code.
Task<int> RunMergeCommand(Env& env, std::vector<std::string> endpoints,
                          const MergeOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_COMMAND_H_
