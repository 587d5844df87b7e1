// The path of SHACL validation, and its description.
#include "node/http/api_parts.h"
#include "node/http/validation_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kValidationPaths[] = {
    Path("/ds/shacl", auth::kReadData,
         "Validates a graph against the SHACL shapes in the body, as Fuseki does.",
         {OnPost().With("graph.shacl target union-default-graph explain @freshness timeout")
              .With("Accept-Encoding Quadraft-Transaction").Takes("Shapes")
              .Returns("ValidationReport 413 415 @read")})
        .StreamedBy<&ValidationHandler::Validate>(),
};
// clang-format on

constexpr openapi::Parameter kValidationParameters[] = {
    {"graph.shacl", "query", "string",
     "The graph to validate: its IRI, `default`, or `union` for the merge of all named graphs. "
     "Without it, the default graph is that of a query."},
    {"target", "query", "string",
     "Only the node with this IRI is validated, against the shapes that target it."},
};

constexpr openapi::RequestBody kValidationBodies[] = {
    {"Shapes", "The body is the shapes graph. The graphs of a document of quads are merged.",
     "@rdf"},
};

constexpr openapi::Response kValidationResponses[] = {
    {"ValidationReport", 200, "The body is the `sh:ValidationReport`, also if the graph conforms.",
     "@graphs", "Quadraft-Timestamp Quadraft-Mark Quadraft-Warning Content-Encoding"},
};

constexpr openapi::ResponseHeader kValidationHeaders[] = {
    {"Quadraft-Warning", "string",
     "Says what the shapes ask for but was not done, such as an import. It may be repeated."},
};

}  // namespace

ApiPart ValidationApi() {
  return {.paths = kValidationPaths,
          .parameters = kValidationParameters,
          .bodies = kValidationBodies,
          .responses = kValidationResponses,
          .headers = kValidationHeaders,
          .scope = DatasetScope::kOne,
          .manual = "shacl.md"};
}

}  // namespace quadraft::node
