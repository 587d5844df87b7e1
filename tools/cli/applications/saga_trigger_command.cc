// The command `quadraft trigger`.
#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

#include "net/http/percent.h"
#include "tools/cli/applications/saga_client.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

struct TriggerOptions {
  ClientCommon common;
  std::string verb, name, saga;
  std::string subject, predicate, object, graph;
  std::string output = "table";
};

// A shell user need not quote the angle brackets of an IRI.
std::string TriggerTerm(const std::string& text) {
  const bool is_term = text.starts_with('<') || text.starts_with('"') || text.starts_with("_:");
  return is_term || text == "default" ? text : StrCat("<", text, ">");
}

std::string TriggerBody(const TriggerOptions& options) {
  nlohmann::json body = {{"saga", options.saga}};
  for (const auto& [member, text] : {std::pair("subject", &options.subject),
                                     {"predicate", &options.predicate},
                                     {"object", &options.object},
                                     {"graph", &options.graph}}) {
    if (!text->empty()) body[member] = TriggerTerm(*text);
  }
  return body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Task<StatusOr<int>> RunTriggerVerb(CommandClient& client, const TriggerOptions& options) {
  const std::string path = StrCat("/triggers/", http::PercentEncode(options.name));
  StatusOr<nlohmann::json> answer;
  const bool reads = options.verb == "list" || options.verb == "show";
  if (reads) {
    answer = co_await client.Send("GET", "/triggers", "");
  } else if (options.verb == "create") {
    answer = co_await client.Send("PUT", path, "", TriggerBody(options));
  } else {
    answer = co_await client.Send("DELETE", path, "");
  }
  QR_CO_RETURN_IF_ERROR(answer.status());
  if (options.verb == "show") {
    QR_CO_ASSIGN_OR_RETURN(nlohmann::json one,
                           OnlyNamed(ArrayAt(*answer, "triggers"), "trigger", options.name));
    (*answer)["triggers"] = std::move(one);
  }
  if (PrintsJson(options.output, *answer)) co_return 0;
  if (reads) {
    PrintTriggers(*answer);
  } else if (options.verb == "create") {
    std::cout << "The trigger " << options.name << " starts the saga " << options.saga
              << " for each matching insert.\n";
  } else {
    std::cout << "The trigger " << options.name << " is dropped.\n";
  }
  co_return 0;
}

int RunTrigger(const TriggerOptions& options) {
  const bool creates = options.verb == "create", lists = options.verb == "list";
  const bool has_pattern =
      !(options.subject + options.predicate + options.object + options.graph).empty();
  if (lists != options.name.empty() || creates == options.saga.empty() || creates != has_pattern) {
    Complain(InvalidArgument(
        "expected `trigger list`, `trigger show NAME`, `trigger drop NAME`, or "
        "`trigger create NAME --saga SAGA` with --subject, --predicate, --object or --graph"));
    return 2;
  }
  return RunCommand(options.common, lists || options.verb == "show",
                    [&options](CommandClient& client) { return RunTriggerVerb(client, options); });
}

}  // namespace

void PrintTriggers(const nlohmann::json& page) {
  const nlohmann::json& triggers = ArrayAt(page, "triggers");
  PrintTable(std::cout, TableOf(triggers,
                                {{"TRIGGER", "name"},
                                 {"SAGA", "saga"},
                                 {"SUBJECT", "subject"},
                                 {"PREDICATE", "predicate"},
                                 {"OBJECT", "object"},
                                 {"GRAPH", "graph"},
                                 {"USER", "user"},
                                 {"STATE", "state"}},
                                ValueAt));
  std::string notes;
  for (const nlohmann::json& trigger : triggers) {
    if (trigger.contains("problem")) {
      StrAppend(&notes, ValueAt(trigger, "name"), ": ", ValueAt(trigger, "problem"), "\n");
    } else if (ValueAt(trigger, "gap") == "true" && ValueAt(trigger, "state") != "scanning") {
      StrAppend(&notes, ValueAt(trigger, "name"),
                ": it has missed inserts; `quadraft saga resume --scan` starts a saga for each "
                "present match that has none\n");
    }
  }
  std::cout << notes;
}

void AddTriggerCommand(CLI::App* app, const AddCommonOptions& common,
                       std::function<int()>* runner) {
  const auto options = std::make_shared<TriggerOptions>();
  CLI::App* const sub =
      app->add_subcommand("trigger", "Start a saga for each insert that matches a pattern");
  common(sub, &options->common);
  sub->add_option("verb", options->verb, "create NAME; list; show NAME; drop NAME")
      ->required()
      ->check(CLI::IsMember({"create", "list", "show", "drop"}));
  sub->add_option("name", options->name, "The name of the trigger");
  sub->add_option("--saga", options->saga, "create: the definition whose sagas it starts");
  sub->add_option("--subject", options->subject, "create: the IRI that a subject must be");
  sub->add_option("--predicate", options->predicate, "create: the IRI that a predicate must be");
  sub->add_option("--object", options->object,
                  "create: the IRI, or the literal as in N-Triples, that an object must be");
  sub->add_option("--graph", options->graph, "create: the IRI of the graph, or `default`");
  AddOutputOption(sub, &options->output);
  *runner = [options] { return RunTrigger(*options); };
}

}  // namespace quadraft::cli
