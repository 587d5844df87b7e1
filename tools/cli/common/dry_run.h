// Prints the answer of a node to a request with dry-run=true (node/base/dry_run.h).
#ifndef QUADRAFT_TOOLS_CLI_COMMON_DRY_RUN_H_
#define QUADRAFT_TOOLS_CLI_COMMON_DRY_RUN_H_

#include <string>
#include <utility>

#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Asks what `request` would do, prints that as text or as JSON, and returns the exit code. An older
// node ignores the parameter, so the request is sent only to one whose API describes dry runs.
Task<int> ShowDryRun(Env& env, const ClientCommon& common, http::Request request,
                     std::string output);

// Returns a request without a body.
inline http::Request RequestTo(std::string method, std::string path, std::string query = "") {
  http::Request request;
  request.method = std::move(method);
  request.path = std::move(path);
  request.query = std::move(query);
  return request;
}

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_DRY_RUN_H_
