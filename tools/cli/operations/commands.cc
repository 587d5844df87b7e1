#include "tools/cli/operations/commands.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/operations/reports.h"

namespace quadraft::cli {
namespace {

// A command that prints one page of the API, whose path is the command's name.
struct PageCommand {
  std::string name;
  void (*print)(const nlohmann::json& page) = nullptr;
  ClientCommon common = {};
  std::string output = "table";
  // The flags of the command add their parameters to this.
  std::string query = {};
  // A table asks for this if no flag is given. Programs that read JSON get only what they ask for.
  std::string query_of_table = {};

  void AddParameter(std::string_view key, const std::string& value) {
    StrAppend(&query, query.empty() ? "" : "&", key, "=", value);
  }
};

Task<int> ShowPage(Env& env, std::vector<std::string> endpoints, const PageCommand& command) {
  PlacementClient client(env, std::move(endpoints), command.common);
  const bool is_plain_table = command.output == "table" && command.query.empty();
  const std::string& query = is_plain_table ? command.query_of_table : command.query;
  const StatusOr<nlohmann::json> page = co_await client.Send("GET", "/" + command.name, query);
  if (!page.ok()) co_return ComplainOfRead(page.status());
  if (!PrintsJson(command.output, *page)) {
    command.print(*page);
    ReportUnknownNodes(*page);
  }
  co_return ArrayAt(*page, "findings").empty() ? 0 : 1;
}

int RunPageCommand(const PageCommand& command) {
  return RunOnCluster(command.common,
                      [&](Env& env, const auto& nodes) { return ShowPage(env, nodes, command); });
}

void AddNumberFlag(CLI::App* app, PageCommand* command, const std::string& name,
                   const std::string& says) {
  const auto take = [command, name](uint64_t value) { command->AddParameter(name, StrCat(value)); };
  app->add_option_function<uint64_t>("--" + name, take, says)
      ->check(CLI::Range(uint64_t{1}, kClusterRowsMax));
}

// Returns the Unix milliseconds of a time, which may be written as such.
std::optional<int64_t> MomentOf(const std::string& text) {
  int64_t unix_ms = 0;
  return absl::SimpleAtoi(text, &unix_ms) && unix_ms > 0 ? unix_ms : ParseTimeText(text);
}

void AddBeforeFlag(CLI::App* app, PageCommand* command) {
  const auto take = [command](const std::string& time) {
    command->AddParameter("before", StrCat(MomentOf(time).value_or(0)));
  };
  const auto check = [](const std::string& time) {
    return MomentOf(time) ? "" : "expected a time such as 2027-01-05T10:00:00Z";
  };
  app->add_option_function<std::string>(
         "--before", take, "Only the events before this time, or these Unix milliseconds")
      ->check(check);
}

}  // namespace

void AddOperationsCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto add = [&](const char* name, void (*print)(const nlohmann::json&), const char* says) {
    const auto command = std::make_shared<PageCommand>(PageCommand{name, print});
    CLI::App* const parser = app->add_subcommand(name, says);
    common(parser, &command->common);
    AddOutputOption(parser, &command->output);
    (*runners)[name] = [command] { return RunPageCommand(*command); };
    return std::pair(parser, command.get());
  };
  add("doctor", PrintDiagnosis,
      "Flag anomalies, and name their likely causes; the exit code is 1 if there are any "
      "(docs/doctor.md)");
  const auto forecast = add("forecast", PrintCapacityForecast,
                            "Show when disks, memory and processors run out, what more nodes would "
                            "give, and which capacity is idle (docs/capacity.md)");
  AddNumberFlag(forecast.first, forecast.second, "add", "Show what so many more nodes would give");
  const auto events = add("events", PrintEvents, "Show what has happened in the cluster");
  AddNumberFlag(events.first, events.second, "limit", "How many events to show (default: 100)");
  AddBeforeFlag(events.first, events.second);
  const auto tasks =
      add("tasks", PrintTasks,
          "Show the long tasks of all nodes, such as backups, moves and changes of the members");
  tasks.second->query_of_table = "jobs=failing";
  tasks.first->add_flag_callback(
      "--jobs", [command = tasks.second] { command->query = "jobs=all"; },
      "List all background jobs, and not only those that fail");
}

}  // namespace quadraft::cli
