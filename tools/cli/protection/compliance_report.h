// Prints the answer of GET /audit/report for people. Control characters in its texts are escaped.
#ifndef QUADRAFT_TOOLS_CLI_PROTECTION_COMPLIANCE_REPORT_H_
#define QUADRAFT_TOOLS_CLI_PROTECTION_COMPLIANCE_REPORT_H_

#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>

namespace quadraft::cli {

void PrintAuditReport(std::ostream& out, const nlohmann::json& report);

// Returns one indented line for each node or period that the report lacks.
std::string AuditGapsText(const nlohmann::json& report);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PROTECTION_COMPLIANCE_REPORT_H_
