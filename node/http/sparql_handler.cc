#include "node/http/sparql_handler.h"

#include <utility>
#include <vector>

#include "core/rdf/dataset_graph.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/dataset_routing.h"
#include "node/http/void_summaries.h"
#include "node/query/inference.h"
#include "sparql/protocol/description.h"

namespace quadraft::node {
namespace {

// Clients send their queries to the path that a description names, so it must have the rules of
// the path that they asked. Another store's path has been translated to /sparql by now.
std::string DescribedPath(const http::Request& request, sparql::Vendor vendor) {
  if (vendor == sparql::Vendor::kNone) return PathInDataset(request);
  const bool is_first = request.by == nullptr || request.by->dataset.empty();
  const std::string_view dataset = is_first ? rdf::kFirstDataset : request.by->dataset;
  return vendor == sparql::Vendor::kRdf4j ? StrCat("/repositories/", dataset)
                                          : StrCat("/", dataset, "/sparql");
}

}  // namespace

void SparqlHandler::Sparql(http::Request&& request, http::ResponseWriter writer) {
  SparqlAs(std::move(request), {}, std::move(writer));
}

void SparqlHandler::SparqlAs(http::Request&& request, sparql::Dialect&& dialect,
                             http::ResponseWriter writer) {
  if (sparql::AsksForDescription(request))
    return node_.tasks.Spawn(Describe(std::move(request), std::move(dialect), std::move(writer)));
  auto decoded = sparql::DecodeRequest(request);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), AcceptOf(request));
  decoded->dialect = std::move(dialect);
  if (decoded->kind == sparql::ProtocolRequest::Kind::kQuery) {
    return queries_.Query(*std::move(decoded), sparql::RequestUrl(request),
                          request.method == "HEAD", std::move(writer));
  }
  node_.tasks.Spawn(updates_.Update(*std::move(decoded), std::move(request), std::move(writer)));
}

Task<void> SparqlHandler::Describe(http::Request request, sparql::Dialect dialect,
                                   http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const auto format = sparql::NegotiateFormat(sparql::QueryForm::kConstruct, accept);
  if (!format.ok()) co_return RespondError(writer, format.status(), accept);
  const std::string path = DescribedPath(request, dialect.vendor);
  const std::string url =
      sparql::RequestUrl({.path = path, .headers = request.headers, .secure = request.secure});
  std::vector<rdf::Quad> description = sparql::DescribeService(
      {.endpoint = url.empty() ? StrCat(http::UrlOf(server_.address()), path) : url,
       .federates = node_.remote.federates(),
       .loads = node_.remote.loads(),
       .union_default_graph =
           dialect.union_default_graph || node_.settings.Now().union_default_graph,
       .entailment = RegimeOf({}, node_.settings, node_.access, request.by)});
  StatusOr<http::Response> response = co_await node_.services.Get<VoidSummaries>().Describe(
      request, std::move(description), format->format);
  if (!response.ok()) co_return RespondError(writer, response.status(), accept);
  SendResponse(writer, *std::move(response));
}

}  // namespace quadraft::node
