#include "node/http/blazegraph.h"

#include <string>
#include <utility>

#include "core/rdf/checked_term.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "node/base/errors.h"
#include "node/http/api_parts.h"
#include "node/http/dataset_routing.h"
#include "node/http/graph_store_handler.h"
#include "node/http/rdf4j.h"
#include "node/http/sparql_handler.h"
#include "sparql/parser/tokenizer.h"

namespace quadraft::node {
namespace {

constexpr openapi::Parameter kBlazegraphParameters[] = {
    {"context-uri", "query", "string", "The graph that gets the triples of an RDF document."}};

std::optional<rdf::Syntax> SyntaxOfUpload(const http::Request& request) {
  return rdf::SyntaxByMediaType(http::Find(request.headers, "content-type"));
}

std::string MutationCountText(std::optional<uint64_t> changed) {
  return changed ? StrCat(*changed) : std::string("-1");
}

// With parameters such as `delete`, Blazegraph would not add the body, so all others are refused.
StatusOr<Rdf4jWrite> WriteFromBlazegraph(http::Request request) {
  QR_ASSIGN_OR_RETURN(const Arguments given,
                      Arguments::Decode(request.query, kBlazegraphParameters, {}));
  if (given.Has("context-uri")) {
    using enum rdf::Syntax;
    const std::optional<rdf::Syntax> syntax = SyntaxOfUpload(request);
    // RDF4J's context would also replace the graphs that the document names.
    if (syntax != kNTriples && syntax != kTurtle && syntax != kRdfXml)
      return InvalidArgument("nothing was done: context-uri needs N-Triples, Turtle or RDF/XML");
    const std::string graph(given.Text("context-uri"));
    QR_RETURN_IF_ERROR(Annotate(rdf::CheckedIri(graph).status(), "nothing was done: context-uri"));
    request.query = "context=" + http::PercentEncode(StrCat("<", graph, ">"));
  }
  return WriteFromRdf4j(std::move(request));
}

void ServeUpload(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  auto write = WriteFromBlazegraph(std::move(request));
  if (!write.ok()) return RespondError(writer, write.status(), accept);
  const Front& node = services.Get<Front>();
  const auto page = [&node, began = node.Now()](std::optional<uint64_t> changed) {
    return TextResponse(
        200,
        StrCat(R"(<?xml version="1.0"?><data modified=")", MutationCountText(changed),
               R"(" milliseconds=")", (node.Now() - began) / milliseconds(1), R"("/>)"),
        "application/xml");
  };
  services.Get<GraphStoreHandler>().StoreAs(std::move(write->request), write->rules,
                                            std::move(writer), page);
}

void ServeBlazegraph(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckDatasetWasFound(request.path); !known.ok())
    return RespondError(writer, known, accept);
  // Sesame's name for N-Triples is text/plain.
  for (auto& [name, value] : request.headers) {
    if (name == "content-type" && sparql::MediaTypeOf(value) == "text/plain")
      value = rdf::MediaType(rdf::Syntax::kNTriples);
  }
  // A script would take the service description for the statements that it has asked for.
  if (!request.query.empty() && sparql::AsksForDescription(request)) {
    const Status refusal = Unimplemented(
        "the parameter query is missing; write GETSTMTS, HASSTMT, ESTCARD and CONTEXTS in SPARQL");
    return RespondError(writer, refusal, accept);
  }
  if (request.method == "POST" && SyntaxOfUpload(request))
    return ServeUpload(services, std::move(request), std::move(writer));
  std::string path = request.path;
  sparql::Dialect dialect;
  auto translated = SparqlFromRdf4j(std::move(request), &dialect.bindings, &dialect.window,
                                    /*merges_graphs=*/false);
  if (!translated.ok()) return RespondError(writer, translated.status(), accept);
  // The path decides the form of an update's answer.
  translated->path = std::move(path);
  services.Get<SparqlHandler>().SparqlAs(*std::move(translated), std::move(dialect),
                                         std::move(writer));
}

constexpr Path BlazegraphRow(std::string_view pattern, std::string_view says) {
  return Spec(
             pattern, auth::kReadData, auth::kReadOrWrite, says,
             {OnGet("Runs a SPARQL query, or returns the service description if there is no query.")
                  .With("query @query @rdf4j Quadraft-Transaction")
                  .Returns("QueryResult @read"),
              OnPost("Runs a SPARQL query, applies a SPARQL update, or adds an RDF document.")
                  .With("@query @update @rdf4j @write context-uri")
                  .Takes("SparqlOrUpload")
                  .Returns("QueryResultOrCommitPage WritePending @read @written")})
      .Conditional()
      .StreamedBy(ServeBlazegraph);
}

constexpr std::string_view
    kOfNamespace = "Serves the SPARQL Protocol for the dataset that has the namespace's name.",
    kOfDefaultNamespace =
        "Serves the SPARQL Protocol for `ds`, unless a dataset is named like the first segment.";

constexpr Path kBlazegraphPaths[] = {
    BlazegraphRow("/bigdata/namespace/NAME/sparql", kOfNamespace),
    BlazegraphRow("/bigdata/sparql", kOfDefaultNamespace),
    BlazegraphRow("/blazegraph/namespace/NAME/sparql", kOfNamespace),
    BlazegraphRow("/blazegraph/sparql", kOfDefaultNamespace),
};

constexpr openapi::RequestBody kBlazegraphBodies[] = {
    {"SparqlOrUpload", "The body is a query, an update or an RDF document.", "@sparql @rdf"}};

constexpr openapi::Response kBlazegraphResponses[] = {
    {"QueryResultOrCommitPage", 200,
     "A query gets the same body as with GET. A committed update gets Blazegraph's HTML page, "
     "whose `mutationCount` is the number of inserted and deleted quads, or -1 if the caller may "
     "not read the affected graphs. An upload gets that number as `modified` in XML, "
     "and a dry run gets its counts as JSON.",
     "@results application/json=SparqlResults|Plan|EstimatedPlan|object[]|UpdateResult",
     "Quadraft-Outcome Quadraft-Inserted Quadraft-Timestamp Quadraft-Mark Content-Encoding"},
};

constexpr openapi::Placeholder kBlazegraphPlaceholders[] = {
    openapi::Verbatim("namespace", "The name of the dataset.")};

}  // namespace

bool IsBlazegraphPath(std::string_view path) {
  return path.starts_with("/bigdata/") || path.starts_with("/blazegraph/");
}

// The parser cannot say this, because it reads plain data without making operations of it.
size_t CountOperations(std::string_view update) {
  using sparql::TokenKind;
  sparql::Tokenizer tokens(update, /*version12=*/true);
  size_t operations = 0;
  int64_t depth = 0;
  bool begun = false;
  while (operations < kReportedOperationsMax) {
    const sparql::Token token = tokens.Next();
    if (token.kind == TokenKind::kEnd || token.kind == TokenKind::kError) break;
    if (token.kind == TokenKind::kWord && token.text != "PREFIX" && token.text != "BASE" &&
        token.text != "VERSION" && !std::exchange(begun, true)) {
      ++operations;
    }
    if (token.kind != TokenKind::kPunctuation) continue;
    // An annotation stands between "{|" and "|}".
    if (token.text.starts_with('{')) ++depth;
    if (token.text.ends_with('}')) --depth;
    if (token.text == ";" && depth == 0) begun = false;
  }
  return operations;
}

// The updater matches whole lines, which therefore end inside a tag. It fails unless each operation
// has a line, and we know only the time of all operations together.
http::Response CommitPage(const CommitReport& report) {
  const std::string elapsed = StrCat("totalElapsed=", report.elapsed / milliseconds(1), "ms");
  std::string page = "<html><head><title>QuadRaft</title></head><body\n";
  for (size_t i = 0; i < report.operations; ++i) StrAppend(&page, "><p>", elapsed, "</p\n");
  StrAppend(&page, "><hr><p>COMMIT: ", elapsed, ", commitTime=", report.time.unix_us / 1000,
            ", mutationCount=", MutationCountText(report.changed), "</p\n></body></html>\n");
  return TextResponse(200, std::move(page), "text/html; charset=utf-8");
}

ApiPart BlazegraphApi() {
  return {.paths = kBlazegraphPaths,
          .parameters = kBlazegraphParameters,
          .bodies = kBlazegraphBodies,
          .responses = kBlazegraphResponses,
          .placeholders = kBlazegraphPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "start/migrating.md",
          .rules = &kUndecoded};
}

}  // namespace quadraft::node
