#include "node/http/blazegraph.h"

#include <string>
#include <utility>

#include "node/base/errors.h"
#include "node/http/api_parts.h"
#include "node/http/dataset_routing.h"
#include "node/http/rdf4j.h"
#include "node/http/sparql_handler.h"
#include "sparql/parser/tokenizer.h"

namespace quadraft::node {
namespace {

void ServeBlazegraph(ServiceSet& services, http::Request request, http::ResponseWriter writer) {
  UseRegisteredTypes(&request.headers);
  const std::string accept = AcceptOf(request);
  if (const Status known = CheckDatasetWasFound(request.path); !known.ok())
    return RespondError(writer, known, accept);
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
              OnPost("Runs a SPARQL query, or applies a SPARQL update as one transaction.")
                  .With("@query @update @rdf4j @write")
                  .Takes("Sparql")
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

constexpr openapi::Response kBlazegraphResponses[] = {
    {"QueryResultOrCommitPage", 200,
     "A query gets the same body as with GET. A committed update gets Blazegraph's HTML page, "
     "whose `mutationCount` is the number of inserted and deleted quads, or -1 if the caller may "
     "not read the affected graphs. A dry run gets its counts as JSON.",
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
            ", mutationCount=", report.changed ? StrCat(*report.changed) : std::string("-1"),
            "</p\n></body></html>\n");
  return TextResponse(200, std::move(page), "text/html; charset=utf-8");
}

ApiPart BlazegraphApi() {
  return {.paths = kBlazegraphPaths,
          .responses = kBlazegraphResponses,
          .placeholders = kBlazegraphPlaceholders,
          .scope = DatasetScope::kOne,
          .manual = "start/migrating.md",
          .rules = &kUndecoded};
}

}  // namespace quadraft::node
