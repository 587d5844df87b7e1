// The command `quadraft saga`.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fstream>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

#include "net/http/percent.h"
#include "tools/cli/applications/commands.h"
#include "tools/cli/applications/saga_client.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// This is above what a node accepts, so that the node's error names its limit.
constexpr size_t kSagaFileBytesMax = 1u << 20;
// One request waits at most this long.
constexpr uint64_t kSagaWaitStepSeconds = 60;

struct SagaOptions {
  ClientCommon common;
  std::string verb, name;
  // The saga's id, or the file of `define`.
  std::string id;
  // The JSON of `start`. For `define` it is the content of the file.
  std::string body;
  std::string state, step;
  uint64_t wait_s = 0;
  bool scan = false;
  std::string output = "table";
};

Status ReadSagaFile(const std::string& path, std::string* text) {
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& in = path == "-" ? std::cin : file;
  text->resize(kSagaFileBytesMax + 1);
  in.read(text->data(), static_cast<std::streamsize>(text->size()));
  text->resize(static_cast<size_t>(in.gcount()));
  if (text->size() > kSagaFileBytesMax)
    return InvalidArgument(path, " is too long for a definition");
  return in.eof() ? OkStatus() : InvalidArgument(path, " cannot be read");
}

Status CheckSagaUsage(const SagaOptions& options) {
  const std::string& verb = options.verb;
  const bool named = !options.name.empty(), has_id = !options.id.empty();
  if (verb == "define" && !has_id) return InvalidArgument("expected `saga define NAME FILE`");
  if (verb == "undefine" && (!named || has_id))
    return InvalidArgument("expected `saga undefine NAME`");
  if (verb == "show" && !named) return InvalidArgument("expected `saga show NAME [ID]`");
  if (verb == "list" && has_id) return InvalidArgument("expected `saga list [NAME]`");
  if (verb == "resume" && named) return InvalidArgument("`saga resume` takes no name");
  if ((verb == "start" || verb == "cancel" || verb == "retry" || verb == "skip") && !has_id)
    return InvalidArgument("expected `saga ", verb, " NAME ID`");
  if (!options.body.empty() && verb != "start")
    return InvalidArgument("only start takes parameters");
  if (!options.state.empty() && verb != "list") return InvalidArgument("only list takes --state");
  if (!options.step.empty() && verb != "skip") return InvalidArgument("only skip takes --step");
  if (options.scan && verb != "resume") return InvalidArgument("only resume takes --scan");
  if (options.wait_s > 0 && (!has_id || verb == "define"))
    return InvalidArgument("--wait needs a saga, given as NAME ID");
  return OkStatus();
}

void PrintSaga(const nlohmann::json& saga) {
  std::cout << ValueAt(saga, "name") << "/" << ValueAt(saga, "id") << " (version "
            << ValueAt(saga, "version") << "): " << ValueAt(saga, "state");
  if (saga.contains("reason")) std::cout << ", because " << Printable(ValueAt(saga, "reason"));
  if (saga.contains("paused")) std::cout << "; sagas are paused until `quadraft saga resume`";
  std::cout << "\n";
  if (saga.contains("parameters") && !saga["parameters"].empty())
    std::cout << "parameters: " << ValueAt(saga, "parameters") << "\n";
  PrintTable(std::cout,
             TableOf(ArrayAt(saga, "steps"),
                     {{"STEP", "name"}, {"STATE", "state"}, {"ERROR", "error"}}, ValueAt));
}

// With --wait, the exit code says whether the saga has reached the end that the command asked for.
Task<StatusOr<int>> RunOnOneSaga(CommandClient& client, const SagaOptions& options,
                                 std::string path) {
  StatusOr<nlohmann::json> saga;
  if (options.verb == "start") {
    saga = co_await client.Send("PUT", path, "", options.body);
  } else if (options.verb == "show") {
    saga = co_await client.Send("GET", path, "");
  } else {
    std::string query;
    if (!options.step.empty()) query = StrCat("step=", http::PercentEncode(options.step));
    saga = co_await client.Send("POST", StrCat(path, "/", options.verb), query);
  }
  QR_CO_RETURN_IF_ERROR(saga.status());
  for (uint64_t left = options.wait_s; left > 0;) {
    const std::string state = ValueAt(*saga, "state");
    if (state != "running" && state != "undoing") break;
    const uint64_t step = std::min(left, kSagaWaitStepSeconds);
    left -= step;
    saga = co_await client.Send("GET", path, StrCat("wait=", step), "", seconds(step));
    QR_CO_RETURN_IF_ERROR(saga.status());
  }
  if (!PrintsJson(options.output, *saga)) PrintSaga(*saga);
  const bool forward = options.verb == "start" || options.verb == "show";
  co_return options.wait_s == 0 || ValueAt(*saga, "state") == (forward ? "done" : "undone") ? 0 : 1;
}

// Prints each page as it comes, so that a list of any length needs the memory of one page.
Task<StatusOr<int>> ListSagas(CommandClient& client, const SagaOptions& options) {
  const std::string filter = StrCat("limit=1000&name=", http::PercentEncode(options.name),
                                    "&state=", options.state, "&after=");
  const bool as_json = options.output == "json";
  size_t count = 0;
  for (std::string after; after != "-";) {
    QR_CO_ASSIGN_OR_RETURN(
        const nlohmann::json page,
        co_await client.Send("GET", "/sagas", filter + http::PercentEncode(after)));
    if (after.empty() && as_json) {
      std::cout << "{\"paused\": " << ValueAt(page, "paused")
                << ", \"definitions\": " << ValueAt(page, "definitions") << ", \"sagas\": [";
    } else if (after.empty()) {
      if (ValueAt(page, "paused") == "true")
        std::cout << "Sagas are paused after a restore or a recovery; `quadraft saga resume` lets "
                     "them go on.\n";
      std::cout << "Defined:";
      for (const nlohmann::json& defined : ArrayAt(page, "definitions"))
        std::cout << " " << ValueAt(defined, "name");
      std::cout << "\n";
    }
    for (const nlohmann::json& name : ArrayAt(page, "other_datasets")) {
      std::cerr << "warning: resuming also affects the sagas or triggers of another dataset; "
                   "review them with --dataset "
                << name.dump() << "\n";
    }
    const nlohmann::json& sagas = ArrayAt(page, "sagas");
    if (as_json) {
      for (const auto& saga : sagas) std::cout << (count++ == 0 ? "\n  " : ",\n  ") << saga.dump();
    } else {
      PrintTable(std::cout, TableOf(sagas,
                                    {{"SAGA", "name"},
                                     {"ID", "id"},
                                     {"STATE", "state"},
                                     {"USER", "user"},
                                     {"CHANGED", "changed"}},
                                    ValueAt));
    }
    after = ValueAt(page, "next");
  }
  if (as_json) std::cout << "]}\n";
  co_return 0;
}

Task<StatusOr<int>> RunSagaVerb(CommandClient& client, const SagaOptions& options) {
  const std::string& verb = options.verb;
  const std::string path = StrCat("/sagas/", http::PercentEncode(options.name));
  if (verb == "list") co_return co_await ListSagas(client, options);
  if (verb != "define" && !options.id.empty())
    co_return co_await RunOnOneSaga(client, options,
                                    StrCat(path, "/", http::PercentEncode(options.id)));
  StatusOr<nlohmann::json> answer;
  if (verb == "resume") {
    answer = co_await client.Send("POST", "/sagas/resume", StrCat("scan=", options.scan));
  } else {
    const std::string method = verb == "define" ? "PUT" : verb == "show" ? "GET" : "DELETE";
    answer = co_await client.Send(method, path, "", options.body);
  }
  QR_CO_RETURN_IF_ERROR(answer.status());
  if (options.output == "json" || verb == "show") {
    std::cout << answer->dump(2) << "\n";
  } else if (verb == "define") {
    std::cout << "The saga " << options.name << " has version " << ValueAt(*answer, "version")
              << ".\n";
  } else if (verb == "undefine") {
    std::cout << "The definition " << options.name << " is deleted. Its sagas go on.\n";
  } else {
    std::cout << "Sagas and triggers are running.\n";
    if (!ArrayAt(*answer, "triggers").empty()) PrintTriggers(*answer);
  }
  co_return 0;
}

int RunSaga(SagaOptions options) {
  Status usable = CheckSagaUsage(options);
  if (usable.ok() && options.verb == "define") usable = ReadSagaFile(options.id, &options.body);
  if (!usable.ok()) return Complain(usable), 2;
  return RunCommand(options.common, options.verb == "list" || options.verb == "show",
                    [&options](CommandClient& client) { return RunSagaVerb(client, options); });
}

}  // namespace

void AddSagaCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<SagaOptions>();
  CLI::App* const sub =
      app->add_subcommand("saga", "Define, start and watch long work whose steps can be undone");
  common(sub, &options->common);
  sub->add_option("verb", options->verb,
                  "define NAME FILE; undefine NAME; start NAME ID [JSON]; show NAME [ID]; list "
                  "[NAME]; cancel, retry or skip NAME ID; resume")
      ->required()
      ->check(CLI::IsMember(
          {"define", "undefine", "start", "show", "list", "cancel", "retry", "skip", "resume"}));
  sub->add_option("name", options->name, "The name of the definition");
  sub->add_option("id", options->id,
                  "The id of the saga; for define, the file with the definition, or - for standard "
                  "input");
  sub->add_option("parameters", options->body, "start: the parameters, as a JSON object");
  sub->add_option("--wait", options->wait_s,
                  "Wait so many seconds for the saga's end, and exit with 1 unless it is done, or "
                  "undone after cancel, retry and skip");
  sub->add_option("--state", options->state, "list: only the sagas in this state")
      ->check(CLI::IsMember({"running", "undoing", "stuck", "done", "undone", "unfinished"}));
  sub->add_option("--step", options->step, "skip: only this step, and not all that are stuck");
  sub->add_flag("--scan", options->scan,
                "resume: a trigger that has missed inserts starts a saga for each present match "
                "that has none");
  AddOutputOption(sub, &options->output);
  (*runners)["saga"] = [options] { return RunSaga(*options); };
  AddTriggerCommand(app, common, &(*runners)["trigger"]);
}

}  // namespace quadraft::cli
