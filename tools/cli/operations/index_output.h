// Prints the answers of /indexes for people. Each function tolerates any JSON.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_OUTPUT_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_OUTPUT_H_

#include <nlohmann/json.hpp>
#include <string>

namespace quadraft::cli {

// Returns true if `object` has the member "progress" with the value 1.
bool IsIndexBuilt(const nlohmann::json& object);
bool IsKeyIndexInProgress(const nlohmann::json& index);
// Returns one line for each node that has not built the index yet.
std::string IndexProgressText(const nlohmann::json& index);

// The tables go to standard output, and silent nodes and problems to standard error.
void PrintIndexes(const nlohmann::json& list);
void PrintIndexVerification(const nlohmann::json& page);
// Names the nodes in the member "unknown", and says what follows from their silence.
void ReportSilentIndexNodes(const nlohmann::json& page, std::string_view consequence);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_INDEX_OUTPUT_H_
