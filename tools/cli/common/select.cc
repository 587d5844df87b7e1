#include "tools/cli/common/select.h"

#include <chrono>
#include <utility>

#include "net/http/percent.h"
#include "tools/cli/common/dry_run.h"
#include "tools/cli/common/json_output.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {

Task<StatusOr<nlohmann::json>> FetchSolutions(ClusterClient& client, http::Request request,
                                              Duration timeout) {
  request.headers.emplace_back("accept", "application/sparql-results+json");
  QR_CO_ASSIGN_OR_RETURN(const nlohmann::json answer,
                         co_await FetchJson(client, std::move(request), timeout));
  if (!answer.contains("results")) co_return DataLoss("the node's answer has no solutions");
  co_return ArrayAt(answer["results"], "bindings");
}

Task<StatusOr<nlohmann::json>> Select(ClusterClient& client, std::string query, Duration timeout,
                                      std::string at) {
  const auto timeout_ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count();
  http::Request request = RequestTo(
      "POST", "/sparql", StrCat("union-default-graph=false&entailment=none&timeout=", timeout_ms));
  if (!at.empty()) StrAppend(&request.query, "&at=", http::PercentEncode(at));
  request.headers.emplace_back("content-type", "application/sparql-query");
  request.body = std::move(query);
  return FetchSolutions(client, std::move(request), timeout);
}

std::string BoundValue(const nlohmann::json& solution, const char* variable) {
  const auto term = solution.find(variable);
  return term == solution.end() ? std::string() : ValueAt(*term, "value");
}

}  // namespace quadraft::cli
