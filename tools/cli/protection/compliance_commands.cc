// `quadraft audit report`, and the flag --purpose of the commands that read or change data.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/http/percent.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/login.h"
#include "tools/cli/common/world.h"
#include "tools/cli/protection/commands.h"
#include "tools/cli/protection/compliance_report.h"

namespace quadraft::cli {
namespace {

// The nodes read their whole logs.
constexpr uint64_t kReportTimeoutS = 600;
// The node gives up on silent members by itself, and gets this long to say so.
constexpr Duration kReportAnswerGrace = seconds(15);

struct ReportCommand {
  ClientCommon common;
  std::string graph, since, until;
  bool default_graph = false, only_changes = false;
  std::string output;
};

http::Request ReportRequestOf(const ReportCommand& command) {
  std::string query = StrCat(
      "graph=", command.default_graph ? "default" : http::PercentEncode(command.graph),
      "&since=", http::PercentEncode(command.since), "&timeout=", command.common.timeout_s * 1000);
  if (!command.until.empty()) StrAppend(&query, "&until=", http::PercentEncode(command.until));
  if (command.only_changes) query += "&only=changes";
  return {.method = "GET", .path = "/audit/report", .query = std::move(query)};
}

Task<int> FetchReport(Env& env, const ReportCommand& command) {
  auto endpoints = ParseEndpoints(command.common.endpoint);
  if (!endpoints.ok()) co_return Complain(endpoints.status()), 2;
  ClusterClient client(env, *std::move(endpoints));
  const Duration timeout = seconds(command.common.timeout_s) + kReportAnswerGrace;
  const StatusOr<http::Response> response = co_await client.Send(ReportRequestOf(command), timeout);
  if (const Status status = response.ok() ? ErrorOf(*response) : response.status(); !status.ok()) {
    const int code = ComplainOfRead(status);
    co_return response.ok() && response->status == 400 ? 2 : code;
  }
  const nlohmann::json report = nlohmann::json::parse(response->body, nullptr, false);
  if (!report.is_object() || !report.contains("complete"))
    co_return ComplainOfRead(DataLoss("the endpoint does not answer as a node of QuadRaft does"));
  if (command.output == "json") {
    std::cout << response->body << std::flush;
  } else {
    PrintAuditReport(std::cout, report);
  }
  if (report["complete"] == true) co_return 0;
  std::cerr << "quadraft: the report is incomplete:\n" << AuditGapsText(report);
  co_return 1;
}

// Takes the options that `report` shares with the other verbs of `audit`.
Status CompleteReportCommand(const CLI::App& audit, ReportCommand* command) {
  for (const char* const flag : {"--data", "--user", "--outcome", "--follow", "--key", "--heads"}) {
    if (audit.count(flag) > 0) return InvalidArgument("audit report does not take ", flag);
  }
  command->since = audit.get_option("--since")->as<std::string>();
  command->until = audit.get_option("--until")->as<std::string>();
  command->output = audit.get_option("--output")->as<std::string>();
  if (command->output == "csv") return InvalidArgument("audit report has no output csv");
  if (command->since.empty() || (command->graph.empty() && !command->default_graph))
    return InvalidArgument("audit report needs --since, and --graph or --default");
  return OkStatus();
}

void AddAuditReport(CLI::App* audit, const AddCommonOptions& common, CommandRunners* runners) {
  const auto command = std::make_shared<ReportCommand>();
  command->common.timeout_s = kReportTimeoutS;
  CLI::Option* const graph =
      audit->add_option("--graph", command->graph, "report: the IRI of the graph");
  audit->add_flag("--default", command->default_graph, "report: the default graph")
      ->excludes(graph);
  audit->add_flag("--only-changes", command->only_changes,
                  "report: leave reads out, so that nodes with --audit changes suffice");
  common(audit, &command->common);
  (*runners)["audit report"] = [audit, command] {
    if (const Status valid = CompleteReportCommand(*audit, command.get()); !valid.ok())
      return Complain(valid), 2;
    return RunFlow(command->common, [&command](Env& env) { return FetchReport(env, *command); });
  };
}

// In `grant` and `revoke`, the same flag names the purpose of the grant instead.
void AddPurposeFlags(CLI::App* app) {
  constexpr std::array<std::string_view, 15> kOnData = {
      "query", "update",  "load",        "export", "diff", "patch", "watch", "feed",
      "saga",  "trigger", "transaction", "whoami", "auth", "erase", "ledger"};
  const auto is_on_data = [&kOnData](CLI::App* command) {
    return std::ranges::find(kOnData, command->get_name()) != kOnData.end();
  };
  for (CLI::App* const command : app->get_subcommands(is_on_data)) {
    command->add_option_function<std::string>(
        "--purpose", StatePurpose,
        "The purpose of the requests, for grants and the audit log (default: QUADRAFT_PURPOSE)");
  }
}

}  // namespace

void AddComplianceCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  AddAuditReport(app->get_subcommand("audit"), common, runners);
  AddPurposeFlags(app);
}

}  // namespace quadraft::cli
