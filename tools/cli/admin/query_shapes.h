// `quadraft queries shapes` shows the costliest query shapes of a cluster, or resets their counts.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_QUERY_SHAPES_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_QUERY_SHAPES_H_

#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Asks the first of `endpoints` that answers. Returns the exit code, which is 1 if the request
// fails or a member is missing from its result.
Task<int> ShowQueryShapes(Env& env, std::vector<std::string> endpoints,
                          const QueriesOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_QUERY_SHAPES_H_
