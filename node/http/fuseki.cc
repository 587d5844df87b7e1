#include "node/http/fuseki.h"

#include <algorithm>
#include <string>
#include <utility>

#include "net/http/percent.h"
#include "sparql/dialect/graph_names.h"
#include "sparql/protocol/form.h"
#include "sparql/protocol/negotiate.h"

namespace quadraft::node {
namespace {

// Replaces the Accept header of a read. Clients send one `format` with every form of query, so a
// format that does not fit the answer gives way to the usual one.
void AcceptOutput(http::Request* request) {
  const std::string type = sparql::MediaTypeOf(http::Find(request->headers, "content-type"));
  if (type == "application/sparql-update") return;
  std::string types;
  std::string_view form;
  if (type == "application/x-www-form-urlencoded") form = request->body;
  for (const std::string_view encoded : {std::string_view(request->query), form}) {
    for (const auto& [name, value] : sparql::DecodeForm(encoded).value_or(sparql::FormFields())) {
      if (name == "update") return;
      if (types.empty() && (name == "output" || name == "format"))
        types = sparql::TypesOfOutput(value);
    }
  }
  if (types.empty()) return;
  std::erase_if(request->headers, [](const auto& header) { return header.first == "accept"; });
  request->headers.emplace_back("accept", StrCat(types, ", */*;q=0.1"));
}

// Rewrites `graph=default` and `graph=union`. A read of the union becomes a query, because the
// union has no ETag and always exists.
void TranslateGraphParameter(bool reads, http::Request* request) {
  auto fields = sparql::DecodeForm(request->query);
  if (!fields.ok()) return;  // The Graph Store reports it.
  const auto targets = std::count_if(fields->begin(), fields->end(), [](const auto& field) {
    return field.first == "graph" || field.first == "default" || field.first == "all";
  });
  request->query.clear();
  for (auto& [name, value] : *fields) {
    if (name == "graph" && value == "union") value = sparql::kFusekiUnionGraph;
    if (name == "graph" && value == "default") {
      name = "default";
      value.clear();
    } else if (name == "graph" && value == sparql::kFusekiUnionGraph && reads && targets == 1) {
      request->path = "/sparql";
      name = "query";
      value = StrCat("CONSTRUCT { ?s ?p ?o } WHERE { GRAPH <", value, "> { ?s ?p ?o } }");
    }
    StrAppend(&request->query, request->query.empty() ? "" : "&", http::PercentEncode(name), "=",
              http::PercentEncode(value));
  }
}

bool IsSparql(const http::Request& request) {
  const std::string_view path = request.path;
  if (path == "/ds/query" || path == "/ds/sparql" || path == "/ds/update") return true;
  if (path != "/ds") return false;
  const std::string type = sparql::MediaTypeOf(http::Find(request.headers, "content-type"));
  if (type == "application/x-www-form-urlencoded" || type.starts_with("application/sparql-"))
    return true;
  const auto fields = sparql::DecodeForm(request.query);
  return fields.ok() && std::any_of(fields->begin(), fields->end(), [](const auto& field) {
           return field.first == "query" || field.first == "update";
         });
}

}  // namespace

std::optional<std::string> AdviceOnFusekiPath(std::string_view path) {
  constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
      {"/$/backup",
       "a node writes no backup to its own disk: run `quadraft backup create FOLDER` "
       "for the cluster, or `quadraft export --dataset NAME` for one dataset"},
      {"/$/compact",
       "nodes reclaim space by themselves, and POST /compact does so at once for all "
       "datasets"},
      {"/$/metrics", "GET /metrics has this node's metrics"},
      {"/$/stats", "GET /metrics counts this node's requests, for all datasets together"},
      {"/$/tasks", "GET /tasks lists the long tasks of all nodes"}};
  for (const auto& [start, advice] : kAdvice) {
    if (path.starts_with(start)) return std::string(advice);
  }
  return std::nullopt;
}

http::Request FromFuseki(http::Request request) {
  const bool sparql = IsSparql(request);
  request.path = sparql ? "/sparql" : "/store";
  if (!sparql && request.method == "PUT" && request.query.empty()) request.query = "all";
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (sparql || reads) AcceptOutput(&request);
  if (!sparql) TranslateGraphParameter(reads, &request);
  return request;
}

}  // namespace quadraft::node
