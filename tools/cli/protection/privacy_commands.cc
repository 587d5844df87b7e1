// `quadraft graph`, which gives graphs a time to live, and what it shares with `erase` and
// `export`.
#include "tools/cli/protection/privacy_commands.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <memory>
#include <utility>
#include <vector>

#include "core/promql/parser.h"
#include "core/rdf/checked_term.h"
#include "core/rdf/text.h"
#include "net/http/percent.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"
#include "tools/cli/data/graphs.h"

namespace quadraft::cli {
namespace {

struct GraphOptions {
  ClientCommon common;
  std::string verb, iri, after;
  bool erase = false, cancel = false, yes = false;
  std::string output = "table";
};

// Returns the query of the request that changes the rule, or an empty one for a listing.
StatusOr<std::string> ExpiryQueryOf(const GraphOptions& options) {
  if (options.verb == "rules") {
    if (options.iri.empty() && options.after.empty() && !options.cancel) return std::string();
    return InvalidArgument("graph rules takes no IRI and no rule");
  }
  if (options.iri.empty() || options.after.empty() != options.cancel)
    return InvalidArgument("graph expire takes an IRI, and either --after TIME or --cancel");
  QR_ASSIGN_OR_RETURN(const std::string iri, IriOfArgument(options.iri));
  std::string query = StrCat("graph=", http::PercentEncode(iri));
  if (options.cancel) return query;
  const StatusOr<int64_t> after_ms = promql::ParseDuration(options.after);
  if (!after_ms.ok() || *after_ms <= 0 || *after_ms % 1000 != 0)
    return InvalidArgument(
        "--after takes whole seconds with a unit, from 1s to 100y, such as 90s, 15m (minutes), 12h "
        "or 30d");
  return StrCat(query, "&after=", *after_ms / 1000, "&erase=", options.erase);
}

void PrintExpiryRules(const nlohmann::json& rules) {
  std::vector<std::vector<std::string>> rows = {{"GRAPH", "EXPIRES", "THEN"}};
  for (const nlohmann::json& rule : rules) {
    const std::string time = ValueAt(rule, "expires");
    rows.push_back({ValueAt(rule, "graph"), time.substr(0, time.find('.')) + "Z",
                    ValueAt(rule, "erase") == "true" ? "erased" : "dropped"});
  }
  PrintTable(std::cout, rows);
}

Task<StatusOr<int>> SendGraphCommand(CommandClient& client, const GraphOptions& options,
                                     std::string query) {
  const bool lists = query.empty();
  std::string method = lists ? "GET" : (options.cancel ? "DELETE" : "PUT");
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json answer,
                         co_await client.Send(std::move(method), "/expiry", std::move(query)));
  if (PrintsJson(options.output, answer)) co_return 0;
  if (options.cancel) {
    std::cout << "The graph no longer expires.\n";
  } else {
    PrintExpiryRules(lists ? ArrayAt(answer, "rules") : nlohmann::json::array({answer}));
  }
  co_return 0;
}

int ListOrDropGraphs(const GraphOptions& options) {
  const bool lists = options.verb == "list";
  if (options.iri.empty() != lists || !options.after.empty() || options.cancel) {
    return ComplainOfPrivacyUse(
        InvalidArgument("say `graph list`, `graph show IRI` or `graph drop IRI`"));
  }
  const StatusOr<std::string> iri = lists ? std::string() : IriOfArgument(options.iri);
  if (!iri.ok()) return ComplainOfPrivacyUse(iri.status());
  const Duration timeout = seconds(options.common.timeout_s);
  return RunCommand(options.common, !options.yes, [&](CommandClient& client) {
    return options.verb == "drop" ? DropGraph(client, *iri, options.yes, timeout, options.output)
                                  : ListGraphs(client, *iri, timeout, options.output);
  });
}

int RunGraphCommand(const GraphOptions& options) {
  if (options.yes && options.verb != "drop")
    return ComplainOfPrivacyUse(InvalidArgument("only `graph drop` takes --yes"));
  if (options.verb != "expire" && options.verb != "rules") return ListOrDropGraphs(options);
  const StatusOr<std::string> query = ExpiryQueryOf(options);
  if (!query.ok()) return ComplainOfPrivacyUse(query.status());
  return RunCommand(options.common, query->empty(), [&](CommandClient& client) {
    return SendGraphCommand(client, options, *query);
  });
}

void AddGraphCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  const auto options = std::make_shared<GraphOptions>();
  CLI::App* const graph = app->add_subcommand(
      "graph", "List or drop graphs, or give one a time to live (docs/privacy.md)");
  common(graph, &options->common);
  graph
      ->add_option("verb", options->verb,
                   "list; show IRI; drop IRI; expire IRI; rules (lists the graphs that expire)")
      ->required()
      ->check(CLI::IsMember({"list", "show", "drop", "expire", "rules"}));
  graph->add_option("iri", options->iri, "The name of the graph");
  graph->add_option("--after", options->after,
                    "expire: drop the whole graph after this time from now, such as 15m (minutes), "
                    "12h, 30d or 2y");
  graph->add_flag("--erase", options->erase, "expire: erase the graph, also from later restores")
      ->needs("--after");
  graph->add_flag("--cancel", options->cancel, "expire: remove the graph's rule");
  graph->add_flag("--yes", options->yes,
                  "drop: delete the graph; without this flag, only say what would happen");
  AddOutputOption(graph, &options->output);
  (*runners)["graph"] = [options] { return RunGraphCommand(*options); };
}

}  // namespace

StatusOr<std::string> IriOfArgument(std::string_view argument) {
  QR_RETURN_IF_ERROR(Annotate(rdf::CheckUtf8(argument), "the IRI"));
  if (argument.starts_with('<') && argument.ends_with('>'))
    argument = argument.substr(1, argument.size() - 2);
  QR_RETURN_IF_ERROR(rdf::CheckedIri(argument).status());
  return std::string(argument);
}

http::Request RequestWithIri(std::string path, std::string_view field, std::string_view iri) {
  return {.method = "POST",
          .path = std::move(path),
          .headers = {{"content-type", "application/x-www-form-urlencoded"}},
          .body = StrCat(field, "=", http::PercentEncode(iri))};
}

int ComplainOfPrivacyUse(const Status& status) {
  Complain(status);
  return 2;
}

void AddPrivacyCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
  AddEraseCommand(app, common, runners);
  AddExportCommand(app, common, runners);
  AddGraphCommand(app, common, runners);
}

}  // namespace quadraft::cli
