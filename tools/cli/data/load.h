// The two steps of `quadraft load`, for the commands that load files into a node of their own.
//
//   QR_ASSIGN_OR_RETURN(const std::unique_ptr<LoadPlan> plan, PlanLoad(options));
//   const int exit_code = co_await CarryOutLoad(env, *plan);
#ifndef QUADRAFT_TOOLS_CLI_DATA_LOAD_H_
#define QUADRAFT_TOOLS_CLI_DATA_LOAD_H_

#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/data/load_reader.h"

namespace quadraft::cli {

struct LoadPlan {
  LoadOptions options;
  std::vector<std::string> endpoints;
  Inputs inputs;
  std::vector<LoadFile> files;
  // This points into `inputs`, so a plan must not be moved.
  LoadReader::Options reading;
};

// Finds the files, and notes on standard error what it leaves out. An error is one of usage.
StatusOr<std::unique_ptr<LoadPlan>> PlanLoad(const LoadOptions& options);

// Prints its progress and errors, and returns the exit code. A load into a node of this process
// (ClientCommon::link) keeps no journal, so it cannot be resumed.
Task<int> CarryOutLoad(Env& env, const LoadPlan& plan);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_LOAD_H_
