// `quadraft transaction` begins, commits, rolls back and lists transactions over several requests.
// `quadraft query` and `quadraft update` run inside one with --transaction.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "net/http/percent.h"
#include "tools/cli/applications/commands.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// The node ends a commit by itself when its time is over, and gets this long to say why.
constexpr Duration kCommitAnswerGrace = seconds(1);

struct TransactionCommand {
  ClientCommon common;
  std::string verb, id, at;
  bool read_only = false;
  std::string output = "table";
};

Status CheckTransactionCommand(const TransactionCommand& command) {
  const bool needs_id = command.verb == "commit" || command.verb == "rollback";
  const auto is_of_id = [](char c) { return c == '-' || std::isxdigit(c & 0xff) != 0; };
  if (needs_id && (command.id.empty() || !std::ranges::all_of(command.id, is_of_id))) {
    return InvalidArgument(command.verb,
                           " needs the id that `quadraft transaction begin` has printed, as an "
                           "argument or in QUADRAFT_TRANSACTION");
  }
  if (command.verb != "begin" && (command.read_only || !command.at.empty()))
    return InvalidArgument("--read-only and --at belong to `quadraft transaction begin`");
  return OkStatus();
}

http::Request TransactionRequestOf(const TransactionCommand& command) {
  const std::string own = StrCat("/transactions/", command.id);
  if (command.verb == "list") return {.method = "GET", .path = "/transactions"};
  if (command.verb == "rollback") return {.method = "DELETE", .path = own};
  if (command.verb == "commit") {
    return {.method = "POST",
            .path = own + "/commit",
            .query = StrCat("timeout=", command.common.timeout_s * 1000)};
  }
  std::string query = StrCat("read-only=", command.read_only ? "true" : "false");
  if (!command.at.empty()) StrAppend(&query, "&at=", http::PercentEncode(command.at));
  return {.method = "POST", .path = "/transactions", .query = std::move(query)};
}

std::string TransactionSeconds(const nlohmann::json& row, const char* name) {
  const auto found = row.find(name);
  if (found == row.end() || !found->is_number()) return "-";
  return absl::StrFormat("%.1f s", found->get<double>() / 1000);
}

void PrintTransactions(nlohmann::json list) {
  const auto rows = TableOf(list["transactions"],
                            {{"NAME", "name"},
                             {"USER", "user"},
                             {"CLIENT", "client"},
                             {"STATE", "state"},
                             {"READ-ONLY", "read_only"},
                             {"SNAPSHOT", "snapshot"},
                             {"AGE", "age_ms", TransactionSeconds},
                             {"IDLE", "idle_ms", TransactionSeconds},
                             {"REQUESTS", "requests"}},
                            ValueAt);
  if (rows.size() == 1) {
    std::cout << "No transaction is open.\n";
  } else {
    PrintTable(std::cout, rows);
  }
  if (list["open"] != rows.size() - 1)
    std::cout << "These are the oldest of " << list["open"] << " open transactions.\n";
  for (const nlohmann::json& node : list["unreachable"])
    std::cerr << "quadraft: node " << node << " did not answer, so its transactions are missing\n";
}

Task<StatusOr<int>> SendTransactionCommand(CommandClient& client,
                                           const TransactionCommand& command) {
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await client.Fetch(TransactionRequestOf(command), kCommitAnswerGrace));
  PrintWarnings(response.headers);
  if (command.verb == "commit" || command.verb == "rollback" || command.output == "json") {
    std::cout << response.body << std::flush;
    co_return 0;
  }
  nlohmann::json answer = nlohmann::json::parse(response.body, nullptr, false);
  if (!answer.is_object() || !answer.contains(command.verb == "list" ? "open" : "transaction"))
    co_return DataLoss("the endpoint does not answer as a node of QuadRaft does");
  if (command.verb == "list") {
    PrintTransactions(std::move(answer));
  } else {
    std::cout << ValueAt(answer, "transaction") << '\n';
  }
  co_return 0;
}

int RunTransactionCommand(const TransactionCommand& command) {
  if (const Status valid = CheckTransactionCommand(command); !valid.ok()) return Complain(valid), 2;
  return RunCommand(command.common, command.verb != "commit",
                    [&](CommandClient& client) { return SendTransactionCommand(client, command); });
}

}  // namespace

void AddTransactionCommands(CLI::App* app, const AddCommonOptions& common,
                            CommandRunners* runners) {
  const auto command = std::make_shared<TransactionCommand>();
  CLI::App* const parser = app->add_subcommand(
      "transaction", "Begin, commit, roll back and list transactions over several requests");
  common(parser, &command->common);
  parser->add_option("verb", command->verb, "begin prints the id of a new transaction")
      ->required()
      ->check(CLI::IsMember({"begin", "commit", "rollback", "list"}));
  parser
      ->add_option(
          "id", command->id,
          "The transaction to commit or roll back; a rollback also takes a name of the list")
      ->envname("QUADRAFT_TRANSACTION");
  parser->add_flag("--read-only", command->read_only, "begin: the transaction refuses writes");
  parser->add_option("--at", command->at,
                     "begin: read the data of this timestamp or time (2027-01-05T10:00:00Z)");
  parser->add_option("-o,--output", command->output, "The form of the output")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  (*runners)["transaction"] = [command] { return RunTransactionCommand(*command); };
}

}  // namespace quadraft::cli
