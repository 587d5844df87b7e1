#include "node/http/sparql_handler.h"

#include <utility>

#include "net/http/percent.h"
#include "node/base/errors.h"
#include "node/http/dataset_routing.h"
#include "node/http/responses.h"
#include "node/query/inference.h"
#include "sparql/protocol/description.h"
#include "sparql/results/result_writer.h"

namespace quadraft::node {

void SparqlHandler::Sparql(http::Request request, http::ResponseWriter writer) {
  SparqlAs(std::move(request), {}, std::move(writer));
}

void SparqlHandler::SparqlAs(http::Request request, sparql::Dialect dialect,
                             http::ResponseWriter writer) {
  if (sparql::AsksForDescription(request)) return Describe(request, std::move(writer));
  auto decoded = sparql::DecodeRequest(request);
  if (!decoded.ok()) return RespondError(writer, decoded.status(), AcceptOf(request));
  decoded->dialect = std::move(dialect);
  if (decoded->kind == sparql::ProtocolRequest::Kind::kQuery) {
    return parts_.queries.Query(*std::move(decoded), sparql::RequestUrl(request),
                                request.method == "HEAD", std::move(writer));
  }
  parts_.tasks.Spawn(
      parts_.updates.Update(*std::move(decoded), std::move(request), std::move(writer)));
}

void SparqlHandler::Describe(const http::Request& request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const auto format = sparql::NegotiateFormat(sparql::QueryForm::kConstruct, accept);
  if (!format.ok()) return RespondError(writer, format.status(), accept);
  const std::string url = sparql::RequestUrl(
      {.path = PathInDataset(request), .headers = request.headers, .secure = request.secure});
  http::Response response{
      .headers = {{"content-type", std::string(sparql::ContentType(format->format))}}};
  auto out =
      sparql::ResultWriter::New(format->format, sparql::QueryForm::kConstruct, &response.body);
  if (!out.ok()) return RespondError(writer, out.status(), accept);
  (*out)->Begin({});
  for (const rdf::Quad& quad : sparql::DescribeService(
           {.endpoint = url.empty() ? StrCat(http::UrlOf(parts_.server.address()), "/sparql") : url,
            .federates = parts_.remote.federates(),
            .loads = parts_.remote.loads(),
            .union_default_graph = parts_.settings.Now().union_default_graph,
            .entailment = RegimeOf({}, parts_.settings, parts_.access, request.by)})) {
    (*out)->Triple(quad).IgnoreError();  // Every syntax has these.
  }
  (*out)->End();
  SendResponse(writer, std::move(response));
}

}  // namespace quadraft::node
