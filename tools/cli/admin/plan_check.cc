#include "tools/cli/admin/plan_check.h"

#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "core/rdf/iri.h"
#include "core/shard/partition_plan.h"
#include "tools/cli/admin/placement_client.h"
#include "tools/cli/common/json_request.h"

namespace quadraft::cli {
namespace {

std::set<std::string> IrisOfPlan(const PartitionPlan& plan) {
  if (plan.redacted) return {};
  std::set<std::string> iris(plan.splitters.begin(), plan.splitters.end());
  // `partition plan` ends a splitter with a space if it is only the beginning of IRIs.
  std::erase_if(iris, [](const std::string& splitter) { return splitter.ends_with(' '); });
  for (const auto& [prefix, buckets] : plan.prefixes) iris.insert(prefix);
  for (const PartitionPlan::Family& family : plan.families)
    iris.insert(family.predicates.begin(), family.predicates.end());
  return iris;
}

// Returns a query that binds ?key to each of `iris` that a quad uses.
std::string UsedPlanIrisQuery(const PartitionPlan& plan, const std::set<std::string>& iris) {
  const bool by_prefix = plan.kind == PartitionPlan::Kind::kLocality;
  std::string values;
  for (const std::string& iri : iris) {
    // A plan that was written by hand may have texts that no quad can have.
    if (!rdf::IsAbsoluteIri(iri) || rdf::FindForbiddenInIri(iri) != std::string::npos) continue;
    StrAppend(&values, by_prefix ? " \"" : " <", iri, by_prefix ? "\"" : ">");
  }
  const auto anywhere = [](std::string_view triple) {
    return StrCat("{ ", triple, " } UNION { GRAPH ?g { ", triple, " } }");
  };
  std::string uses = anywhere(plan.families.empty() ? "?key ?p ?o" : "?s ?key ?o");
  if (by_prefix) {
    // This expression computes PrefixOfIri.
    const std::string more = StrCat("{0,", plan.segments, "}");
    const std::string prefix = StrCat("^([^:]*://[^/#?]*([/#?][^/#?]*)", more,
                                      "|[^:]*:[^/#?:]*([/#?:][^/#?:]*)", more, ").*$");
    uses = StrCat("{ SELECT ?key { ", anywhere("?s ?p ?o"), " BIND(REPLACE(STR(?s), \"", prefix,
                  "\", \"$1\") AS ?key) FILTER(isIRI(?s)) } }");
  }
  return StrCat("SELECT DISTINCT ?key { VALUES ?key {", values, " } ", uses, " }");
}

}  // namespace

Task<StatusOr<std::vector<std::string>>> FindUnusedPlanIris(Env& env,
                                                            std::vector<std::string> endpoints,
                                                            Duration timeout) {
  ClusterClient client(env, std::move(endpoints));
  http::Request ask{.method = "GET", .path = "/partitioner"};
  QR_CO_ASSIGN_OR_RETURN(const std::string text,
                         co_await FetchBody(client, std::move(ask), timeout));
  QR_CO_ASSIGN_OR_RETURN(const PartitionPlan plan, ParsePartitionPlan(text));
  std::set<std::string> iris = IrisOfPlan(plan);
  if (iris.empty()) co_return std::vector<std::string>();

  http::Request query{.method = "POST", .path = "/sparql"};
  query.query = StrCat("timeout=", timeout / milliseconds(1));
  query.headers.emplace_back("content-type", "application/sparql-query");
  query.headers.emplace_back("accept", "application/sparql-results+json");
  query.body = UsedPlanIrisQuery(plan, iris);
  QR_CO_ASSIGN_OR_RETURN(const std::string body,
                         co_await FetchBody(client, std::move(query), timeout));
  const auto answer = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!answer.contains("results")) co_return DataLoss("the answer is not a query result");
  for (const nlohmann::json& row : ArrayAt(answer["results"], "bindings")) {
    if (row.contains("key")) iris.erase(TextAt(row["key"], "value"));
  }
  co_return std::vector<std::string>(iris.begin(), iris.end());
}

}  // namespace quadraft::cli
