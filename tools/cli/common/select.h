// Small queries that a command asks for its own use.
//
//   QR_CO_ASSIGN_OR_RETURN(const auto rows, co_await Select(client, "SELECT ?s { ... }", timeout));
//   for (const nlohmann::json& row : rows) ... BoundValue(row, "s") ...
#ifndef QUADRAFT_TOOLS_CLI_COMMON_SELECT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_SELECT_H_

#include <nlohmann/json.hpp>
#include <string>

#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

// Returns the array of solutions with which a node answers `request`.
Task<StatusOr<nlohmann::json>> FetchSolutions(ClusterClient& client, http::Request request,
                                              Duration timeout);
// The query reads the stored quads, whatever the settings say about inference and the default
// graph. If `at` is not empty, it reads the data of that time or timestamp.
Task<StatusOr<nlohmann::json>> Select(ClusterClient& client, std::string query, Duration timeout,
                                      std::string at = {});

// Returns the IRI, label or lexical form of a variable, or an empty string if it is unbound.
std::string BoundValue(const nlohmann::json& solution, const char* variable);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_SELECT_H_
