// quadraft queries: what is running on a node, and an end to it; and what took long of late.
#include <algorithm>
#include <cmath>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "net/http/percent.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/admin/query_shapes.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

using nlohmann::json;

constexpr size_t kShownTextMax = 80;

std::string OneLine(std::string text) {
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < 0x20) c = ' ';
  }
  return text.size() <= kShownTextMax ? text : text.substr(0, kShownTextMax) + "...";
}

std::string PercentDone(const json& query) {
  const auto share = query.find("progress");
  if (share == query.end() || !share->is_number()) return "-";
  return StrCat(std::lround(100 * share->get<double>()), "%");
}

// Slowest first, whichever node they come from. `where` is the field that names the node.
void PrintSlow(json all, const char* where) {
  std::stable_sort(all.begin(), all.end(), [](const json& a, const json& b) { return a.value("ms", 0) > b.value("ms", 0); });
  std::vector<std::vector<std::string>> rows = {{absl::AsciiStrToUpper(where), "ENDED", "MS", "ROWS", "MEMORY", "OUTCOME", "QUERY"}};
  for (const json& query : all) {
    rows.push_back({ValueAt(query, where), TimeText(query.value("ended", int64_t{0}) * 1000), ValueAt(query, "ms"),
                    ValueAt(query, "rows"), ValueAt(query, "memory_bytes"), ValueAt(query, "outcome"), OneLine(ValueAt(query, "query"))});
  }
  PrintTable(std::cout, rows);
}

void PrintQueries(json all, const char* where, const QueriesOptions& options) {
  if (PrintsJson(options.output, all)) return;
  if (options.slow) return PrintSlow(std::move(all), where);
  std::vector<std::vector<std::string>> rows = {{absl::AsciiStrToUpper(where), "ID", "MS", "ROWS", "MEMORY", "DONE", "QUERY"}};
  for (const json& query : all) {
    rows.push_back({ValueAt(query, where), ValueAt(query, "id"), ValueAt(query, "ms"), ValueAt(query, "rows"), ValueAt(query, "memory_bytes"),
                    PercentDone(query), OneLine(ValueAt(query, "query"))});
  }
  PrintTable(std::cout, rows);
}

Task<int> ListOfAllMembers(Env& env, std::vector<std::string> endpoints, const QueriesOptions& options) {
  PlacementClient client(env, std::move(endpoints), options.common);
  std::string path = options.slow ? "/cluster/queries/slow" : "/cluster/queries";
  const StatusOr<json> page = co_await client.Send("GET", std::move(path), StrCat("limit=", kClusterRowsMax));
  if (!page.ok()) co_return ComplainOfRead(page.status());
  PrintQueries(ArrayAt(*page, "queries"), "node", options);
  if (const uint64_t omitted = NumberAt(*page, "omitted"); omitted > 0) std::cerr << omitted << " shorter queries are not listed.\n";
  ReportUnknownNodes(*page);
  co_return 0;
}

Task<int> List(Env& env, std::vector<std::string> endpoints, const QueriesOptions& options) {
  json all = json::array();
  bool failed = false;
  for (const std::string& endpoint : endpoints) {
    ClusterClient client(env, {endpoint});
    client.AskAsOneOf(endpoints.size());
    http::Request request;
    request.method = "GET";
    request.path = options.slow ? "/queries/slow" : "/queries";
    auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
    const Status status = response.ok() ? ErrorOf(*response) : response.status();
    const json queries = status.ok() ? json::parse(response->body, nullptr, /*allow_exceptions=*/false) : json();
    if (!queries.is_array()) {
      failed = true;
      Complain(status.ok() ? DataLoss(endpoint, ": the answer is not a JSON list") : status);
      continue;
    }
    for (json query : queries) {
      query["endpoint"] = http::UrlOf(endpoint);
      all.push_back(std::move(query));
    }
  }
  PrintQueries(std::move(all), "endpoint", options);
  co_return failed ? 1 : 0;
}

Task<int> Cancel(Env& env, std::vector<std::string> endpoints, const QueriesOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request;
  request.method = "DELETE";
  request.path = StrCat(options.node == 0 ? "" : StrCat("/nodes/", options.node), "/queries/", options.id);
  auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
  const Status status = response.ok() ? ErrorOf(*response) : response.status();
  if (!status.ok()) co_return Complain(status);
  std::cout << "cancelled\n";
  co_return 0;
}

}  // namespace

int RunQueries(const QueriesOptions& options) {
  auto endpoints = ParseEndpoints(options.common.endpoint);
  if (!endpoints.ok()) return Complain(endpoints.status()), 2;
  const bool ranks = !options.sort.empty() || options.limit != 0;
  if (options.all && options.verb != "list") return Complain(InvalidArgument("--all applies only to list")), 2;
  if (options.node != 0 && options.verb != "cancel") return Complain(InvalidArgument("--node applies only to cancel")), 2;
  if (options.verb == "shapes") {
    if (options.slow || options.id != 0) return Complain(InvalidArgument("shapes takes neither an ID nor --slow")), 2;
    if (options.reset && ranks) return Complain(InvalidArgument("--reset clears all shapes, so it takes neither --sort nor --limit")), 2;
    return RunFlow(options.common, [&](Env& env) { return ShowQueryShapes(env, *endpoints, options); });
  }
  if (options.predicates) return Complain(InvalidArgument("--predicates applies only to `quadraft queries shapes`")), 2;
  if (ranks || options.reset) return Complain(InvalidArgument("--sort, --limit and --reset apply only to `quadraft queries shapes`")), 2;
  if (options.all) return RunFlow(options.common, [&](Env& env) { return ListOfAllMembers(env, *endpoints, options); });
  if (options.verb == "list") return RunFlow(options.common, [&](Env& env) { return List(env, *endpoints, options); });
  if (options.slow) return Complain(InvalidArgument("--slow applies only to list: a finished query cannot be cancelled")), 2;
  if (options.id == 0) return Complain(InvalidArgument("cancel needs the ID that `quadraft queries` shows")), 2;
  if (endpoints->size() != 1 && options.node == 0)
    return Complain(InvalidArgument("query IDs are local to a node: name exactly one node in --endpoint, or its number in --node")), 2;
  return RunFlow(options.common, [&](Env& env) { return Cancel(env, *endpoints, options); });
}

}  // namespace quadraft::cli
