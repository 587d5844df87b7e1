// Prints the answers of /merges for people. Each function tolerates any JSON, and keeps a text that
// another site has sent on one line.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_OUTPUT_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_OUTPUT_H_

#include <nlohmann/json.hpp>

namespace quadraft::cli {

void PrintMergeableGraphs(const nlohmann::json& list);
// Prints the rounds that have succeeded.
void PrintMergeRounds(const nlohmann::json& page);
// Prints the other rounds to standard error.
void ReportFailedMergeRounds(const nlohmann::json& page);
void PrintMergeConflicts(const nlohmann::json& page);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_MERGE_OUTPUT_H_
