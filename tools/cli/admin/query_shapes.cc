#include "tools/cli/admin/query_shapes.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

json CountsAt(const json& object, const char* key) {
  return object.contains(key) ? object[key] : json::object();
}

std::string MicrosecondsAsMs(uint64_t us) {
  return StrCat(us / 1000, ".", us / 100 % 10, us / 10 % 10);
}

std::vector<std::string> ShapeCells(const json& shape) {
  const json counts = CountsAt(shape, "counts");
  const uint64_t calls = NumberAt(counts, "calls"), time_us = NumberAt(counts, "time_us");
  const auto bytes = [&](const char* key) {
    return counts.contains(key) ? SizeText(NumberAt(counts, key)) : "-";
  };
  const auto length = [&](const char* key) -> std::string {
    if (!shape.contains(key)) return "-";
    return StrCat(ArrayAt(shape, key).size(), TextAt(shape, "truncated") == "true" ? "+" : "");
  };
  return {TextAt(shape, "id"),
          StrCat(calls),
          TextAt(counts, "errors"),
          MicrosecondsAsMs(time_us),
          MicrosecondsAsMs(time_us / std::max<uint64_t>(calls, 1)),
          MicrosecondsAsMs(NumberAt(counts, "max_time_us")),
          TextAt(counts, "rows"),
          bytes("moved_bytes"),
          bytes("spilled_bytes"),
          length("patterns"),
          length("joins")};
}

void PrintPredicateCosts(const json& report) {
  std::vector<std::vector<std::string>> rows = {
      {"CALLS", "LOOKUPS", "TOTAL_MS", "MOVED", "KEY_INDEX", "PREDICATE"}};
  for (const json& predicate : ArrayAt(report, "predicates")) {
    const json counts = CountsAt(predicate, "counts");
    rows.push_back(
        {TextAt(counts, "calls"), TextAt(predicate, "lookups"),
         MicrosecondsAsMs(NumberAt(counts, "time_us")),
         counts.contains("moved_bytes") ? SizeText(NumberAt(counts, "moved_bytes")) : "-",
         predicate.contains("key_index") ? TextAt(predicate, "key_index") : "-",
         StrCat("<", TextAt(predicate, "predicate"), ">")});
  }
  PrintTable(std::cout, rows);
}

void AdviseKeyIndexes(const json& report) {
  for (const json& predicate : ArrayAt(report, "predicates")) {
    if (TextAt(predicate, "key_index") != "advised") continue;
    std::cerr << "quadraft: look-ups by <" << Printable(TextAt(predicate, "predicate"))
              << "> ask many nodes for few rows; `quadraft index create NAME --key --predicate "
                 "IRI`, in the dataset that they read, would make them ask two\n";
  }
}

// The texts follow the table, because most of them are longer than a line.
void PrintQueryShapes(const json& report) {
  std::vector<std::vector<std::string>> rows = {{"ID", "CALLS", "ERRORS", "TOTAL_MS", "MEAN_MS",
                                                 "MAX_MS", "ROWS", "MOVED", "SPILLED", "PATTERNS",
                                                 "JOINS"}};
  std::string texts;
  uint64_t listed = 0;
  for (const json& shape : ArrayAt(report, "shapes")) {
    rows.push_back(ShapeCells(shape));
    listed += NumberAt(CountsAt(shape, "counts"), "calls");
    const std::string text = shape.contains("shape") ? TextAt(shape, "shape")
                                                     : "(No node has sent the text. Ask again.)";
    StrAppend(&texts, "\n", Printable(StrCat(TextAt(shape, "id"), "  ", text)), "\n");
  }
  PrintTable(std::cout, rows);
  std::cout << texts << "\nThe list covers " << listed << " of "
            << Quantity(NumberAt(CountsAt(report, "total"), "calls"), "query", "queries") << " on "
            << Quantity(NumberAt(report, "nodes"), "node") << ".\n";
  if (const uint64_t evicted = NumberAt(CountsAt(report, "evicted"), "calls"); evicted > 0) {
    std::cout << "The nodes had no room to keep the shapes of "
              << Quantity(evicted, "query", "queries") << ", so some counts may be too low.\n";
  }
  if (TextAt(report, "approximate") == "true")
    std::cout << "The ranking is approximate: an unlisted shape may cost more than the last one.\n";
}

// Prints one line for each reason, since a large cluster may lack hundreds of nodes.
void ComplainOfMissingNodes(const json& missing) {
  std::map<std::string, std::vector<uint64_t>> by_reason;
  for (const json& node : missing) {
    const std::string reason = TextAt(node, "reason");
    std::string words = TextAt(node, "detail");
    if (reason == "unreachable") words = "no answer";
    if (reason == "unsupported") words = "an older program, or still starting";
    by_reason[words].push_back(NumberAt(node, "node"));
  }
  for (const auto& [words, nodes] : by_reason) {
    std::string list;
    for (const uint64_t node : nodes) StrAppend(&list, list.empty() ? "" : ", ", node);
    std::cerr << "quadraft: this does not include " << (nodes.size() == 1 ? "node " : "nodes ")
              << list << " (" << Printable(words) << ")\n";
  }
}

http::Request QueryShapesRequest(const QueriesOptions& options) {
  http::Request request{.method = options.reset ? "DELETE" : "GET", .path = "/queries/shapes"};
  if (!options.sort.empty()) request.query = StrCat("sort=", options.sort);
  if (options.limit != 0)
    StrAppend(&request.query, request.query.empty() ? "" : "&", "limit=", options.limit);
  return request;
}

StatusOr<json> QueryShapesOf(const StatusOr<http::Response>& response,
                             const QueriesOptions& options) {
  QR_RETURN_IF_ERROR(response.status());
  // An older program takes "shapes" for the id of a query, which it can only cancel.
  if (response->status == 404 || response->status == 405) {
    return InvalidArgument(
        "the node runs a program that is too old to count query shapes: upgrade the nodes as "
        "docs/upgrading.md describes");
  }
  QR_RETURN_IF_ERROR(ErrorOf(*response));
  json report = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (!report.contains("missing")) return DataLoss("the answer is not a report of query shapes");
  if (options.predicates && !options.reset && !report.contains("predicates")) {
    return InvalidArgument(
        "the node runs a program that is too old to add up the costs by predicate: leave out "
        "--predicates, or upgrade the nodes as docs/upgrading.md describes");
  }
  return report;
}

}  // namespace

Task<int> ShowQueryShapes(Env& env, std::vector<std::string> endpoints,
                          const QueriesOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request = QueryShapesRequest(options);
  const auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
  const StatusOr<json> report = QueryShapesOf(response, options);
  if (!report.ok()) co_return Complain(report.status());
  if (options.output == "json") {
    std::cout << report->dump(2) << "\n";
  } else if (options.reset) {
    std::cout << "The counts of " << Quantity(NumberAt(*report, "nodes"), "node")
              << " were reset.\n";
  } else {
    options.predicates ? PrintPredicateCosts(*report) : PrintQueryShapes(*report);
    AdviseKeyIndexes(*report);
  }
  const json& missing = ArrayAt(*report, "missing");
  ComplainOfMissingNodes(missing);
  co_return missing.empty() ? 0 : 1;
}

}  // namespace quadraft::cli
