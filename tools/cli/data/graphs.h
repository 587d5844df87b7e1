// The verbs list, show and drop of `quadraft graph`.
#ifndef QUADRAFT_TOOLS_CLI_DATA_GRAPHS_H_
#define QUADRAFT_TOOLS_CLI_DATA_GRAPHS_H_

#include <string>

#include "tools/cli/common/json_request.h"

namespace quadraft::cli {

// These print their result, and return the exit code. An `iri` must be valid, and `output` is
// "table" or "json".
//
// Lists the graphs with their sizes, or only that of `iri` unless it is empty.
Task<StatusOr<int>> ListGraphs(CommandClient& client, std::string iri, Duration timeout,
                               std::string output);
// Only says what it would delete, unless `confirmed` is true.
Task<StatusOr<int>> DropGraph(CommandClient& client, std::string iri, bool confirmed,
                              Duration timeout, std::string output);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_GRAPHS_H_
