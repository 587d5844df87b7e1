// `quadraft dataset` creates, lists, changes and drops the datasets of a cluster.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_DATASET_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_DATASET_COMMAND_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

struct DatasetOptions {
  ClientCommon common;
  // This is list, create, set or drop.
  std::string verb = "list";
  std::string name;
  // This is a value of the setting `entailment`, "cluster", or empty if the flag is not given.
  std::string entailment;
  bool yes = false;
  std::string output = "table";
};

// Returns the command's request, or InvalidArgument if its options do not fit together. A drop
// without `yes` only looks for the dataset.
StatusOr<http::Request> RequestOfDatasetCommand(const DatasetOptions& options);

// Turns the answer to GET /$/datasets into the array that `dataset list -o json` prints.
StatusOr<nlohmann::ordered_json> DatasetRowsIn(std::string_view answer);

void AddDatasetCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_DATASET_COMMAND_H_
