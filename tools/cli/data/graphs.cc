#include "tools/cli/data/graphs.h"

#include <iostream>
#include <utility>

#include "absl/strings/numbers.h"
#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/select.h"

namespace quadraft::cli {
namespace {

// Returns rows with "graph" and "triples". NotFound means that the graph `iri` has no triple.
Task<StatusOr<nlohmann::json>> CountGraphs(CommandClient& client, std::string iri,
                                           Duration timeout) {
  std::string query =
      iri.empty()
          ? "SELECT * { { SELECT (COUNT(*) AS ?n) { ?s ?p ?o } } UNION "
            "{ SELECT ?g (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } } GROUP BY ?g } } ORDER BY ?g"
          : StrCat("SELECT (<", iri, "> AS ?g) (COUNT(*) AS ?n) { GRAPH <", iri,
                   "> { ?s ?p ?o } }");
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json solutions,
                         co_await Select(client.cluster(), std::move(query), timeout));
  nlohmann::json rows = nlohmann::json::array();
  for (const nlohmann::json& solution : solutions) {
    uint64_t triples = 0;
    if (!absl::SimpleAtoi(BoundValue(solution, "n"), &triples) || triples == 0) continue;
    const std::string graph = BoundValue(solution, "g");
    rows.push_back({{"graph", graph.empty() ? "default" : graph}, {"triples", triples}});
  }
  if (iri.empty() || !rows.empty()) co_return rows;
  co_return NotFound("there is no graph ", iri,
                     ", or you may not read it; `quadraft graph list` shows the graphs");
}

}  // namespace

Task<StatusOr<int>> ListGraphs(CommandClient& client, std::string iri, Duration timeout,
                               std::string output) {
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json rows,
                         co_await CountGraphs(client, std::move(iri), timeout));
  if (!PrintsJson(output, rows))
    PrintTable(std::cout, TableOf(rows, {{"GRAPH", "graph"}, {"TRIPLES", "triples"}}));
  co_return 0;
}

Task<StatusOr<int>> DropGraph(CommandClient& client, std::string iri, bool confirmed,
                              Duration timeout, std::string output) {
  std::string outcome = StrCat("Dropped the graph ", iri, ".\n");
  if (confirmed) {
    http::Request request = RequestTo("DELETE", "/store", "graph=" + http::PercentEncode(iri));
    const auto dropped = co_await client.Fetch(std::move(request));
    QR_CO_RETURN_IF_ERROR(dropped.status());
  } else {
    QR_CO_ASSIGN_OR_RETURN(const nlohmann::json rows, co_await CountGraphs(client, iri, timeout));
    outcome = StrCat("This would delete the graph ", iri, " with ",
                     Quantity(NumberAt(rows.front(), "triples"), "triple"),
                     ".\nNothing was changed; add --yes to do it.\n");
  }
  if (!PrintsJson(output, {{"graph", iri}, {"dropped", confirmed}})) std::cout << outcome;
  co_return 0;
}

}  // namespace quadraft::cli
