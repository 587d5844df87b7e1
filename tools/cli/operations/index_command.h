// `quadraft index` creates, lists, drops and verifies search indexes (docs/indexes.md).
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

struct IndexOptions {
  ClientCommon common;
  // This is list, create, drop or verify.
  std::string verb = "list";
  std::string name;
  // Exactly one of these four is set for `create`.
  bool text = false, geo = false, vector = false, key = false;
  // Each is an IRI or a prefixed name, as the user has written it.
  std::vector<std::string> predicates;
  // The following are empty, false or absent unless the user has given them.
  std::string analyzer, metric;
  bool fold_accents = false, relations = false;
  std::optional<double> mean_length;
  std::optional<uint32_t> dimensions;
  bool dry_run = false;
  WaitOptions wait;
  std::string output = "table";
};

void AddIndexCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

// Runs the command, whose options have been checked, and returns its exit code.
Task<int> RunIndexCommand(Env& env, std::vector<std::string> endpoints,
                          const IndexOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_COMMAND_H_
