// Prints the pages /doctor, /forecast, /events and /tasks for a terminal.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_REPORTS_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_REPORTS_H_

#include <nlohmann/json.hpp>

namespace quadraft::cli {

void PrintDiagnosis(const nlohmann::json& page);
void PrintCapacityForecast(const nlohmann::json& page);
void PrintEvents(const nlohmann::json& page);
void PrintTasks(const nlohmann::json& page);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_REPORTS_H_
