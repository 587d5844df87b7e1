// Validates a graph against the SHACL shapes in a request's body (docs/shacl.md).
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/iri.h"
#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "node/api/call.h"
#include "node/base/errors.h"
#include "node/http/api_parts.h"
#include "node/http/cors.h"
#include "node/http/query_handler.h"
#include "node/http/rdf4j.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/dialect/graph_names.h"
#include "sparql/exec/context.h"
#include "sparql/own_limit.h"
#include "sparql/protocol/form.h"
#include "sparql/shacl/validation.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::node {
namespace {

// The shapes are held as terms, which take about a kilobyte for each triple.
constexpr size_t kShapeTriplesMax = 500'000;

using ShapesPtr = std::shared_ptr<const sparql::shacl::Shapes>;

struct ValidationRequest {
  sparql::ProtocolRequest query;
  sparql::shacl::ValidationOptions options;
  // This is false if the request leaves the choice of the graph to the node.
  bool names_graph = false;
  bool skips_rules = false, strict = false;
  rdf::Syntax syntax = rdf::Syntax::kTurtle;
};

StatusOr<rdf::Term> IriParameter(std::string_view name, const std::string& value,
                                 std::string_view expected) {
  if (rdf::IsAbsoluteIri(value) && rdf::FindForbiddenInIri(value) == std::string::npos)
    return rdf::Term::Iri(value);
  return InvalidArgument("the parameter ", name, " is '", value, "', expected ", expected);
}

Status ChooseDataGraph(const std::string& value, ValidationRequest* decoded) {
  rdf::Term graph = value == "union" ? sparql::MergedNamedGraphs() : rdf::Term::DefaultGraph();
  if (value != "union" && value != "default") {
    QR_ASSIGN_OR_RETURN(graph, IriParameter("graph", value, "an absolute IRI, default or union"));
    const auto translated =
        sparql::TranslateGraphName(sparql::Vendor::kFuseki, sparql::GraphUse::kMatch, &graph);
    QR_RETURN_IF_ERROR(translated.status());
    decoded->options.requires_data = !*translated;
  }
  decoded->names_graph = true;
  decoded->options.dataset = {.default_graphs = {std::move(graph)}, .set = true};
  return OkStatus();
}

// A misspelled parameter must not pass, because the report would be about another graph.
bool IsOptionOfQueries(std::string_view name) {
  constexpr std::string_view kNames[] = {"timeout", "consistency",         "max-staleness", "at",
                                         "after",   "union-default-graph", "explain"};
  return std::ranges::count(kNames, name) > 0;
}

StatusOr<ValidationRequest> DecodeValidation(const http::Request& request) {
  ValidationRequest decoded;
  http::Request query{.method = "GET", .query = "query=", .headers = request.headers};
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(request.query));
  using Flag = std::pair<std::string_view, bool*>;
  const Flag flags[] = {{"skip-rules", &decoded.skips_rules},
                        {"strict", &decoded.strict},
                        {"require-targets", &decoded.options.requires_targets}};
  for (const auto& [name, value] : fields) {
    const bool is_graph = name == "graph" || name == "default";
    if ((is_graph && decoded.names_graph) || (name == "target" && decoded.options.focus))
      return InvalidArgument("the parameter ", name, " is given twice, expected it once");
    if (is_graph) {
      QR_RETURN_IF_ERROR(ChooseDataGraph(name == "graph" ? value : name, &decoded));
    } else if (name == "target") {
      QR_ASSIGN_OR_RETURN(decoded.options.focus, IriParameter(name, value, "an absolute IRI"));
    } else if (const auto* const flag = std::ranges::find(flags, name, &Flag::first);
               flag != std::end(flags)) {
      if (value != "true" && value != "false")
        return InvalidArgument("the parameter ", name, " is '", value, "', expected true or false");
      *flag->second = value == "true";
    } else if (IsOptionOfQueries(name)) {
      StrAppend(&query.query, "&", name, "=", http::PercentEncode(value));
    } else {
      return InvalidArgument(
          "a validation has no parameter '", name,
          "'; it takes graph, target, timeout, consistency, max-staleness, at, "
          "after, union-default-graph, explain, skip-rules, strict and require-targets");
    }
  }
  QR_ASSIGN_OR_RETURN(decoded.query, sparql::DecodeRequest(query));
  decoded.query.by = request.by;
  decoded.query.text = StrCat("POST ", request.path, "?", request.query);
  const std::string_view type = http::Find(request.headers, "content-type");
  const std::optional<rdf::Syntax> syntax = rdf::SyntaxByMediaType(type);
  if (!syntax) {
    return sparql::UnsupportedMediaType(
        type,
        "the shapes as text/turtle, application/n-triples, application/trig, application/n-quads, "
        "application/rdf+xml or application/ld+json");
  }
  decoded.syntax = *syntax;
  return decoded;
}

StatusOr<ShapesPtr> ReadShapesDocument(rdf::Syntax syntax, std::string base, std::string_view text,
                                       bool skips_rules, bool strict,
                                       const sparql::QueryLimits& limits) {
  const auto check = [&limits] { return sparql::CheckInterrupted(limits); };
  rdf::ReadBudget budget(text.size(), {limits.memory_bytes_max, check});
  std::vector<rdf::Quad> triples;
  const auto reader = rdf::NewReader(syntax, {.base = std::move(base),
                                              .blank_prefix = "shapes_",
                                              .refuse_losses = true,
                                              .check_interrupted = check});
  reader->OnQuad([&](rdf::Quad&& quad) {
    if (triples.size() == kShapeTriplesMax)
      return ResourceExhausted("the shapes have more than ", kShapeTriplesMax, " triples");
    return budget.Keep(triples.emplace_back(std::move(quad)));
  });
  Status read = reader->Feed(text);
  if (read.ok()) read = reader->Finish();
  if (!read.ok()) return sparql::AsOwnLimit(Annotate(read, "the shapes cannot be read"));
  const rdf::Term rule = sparql::shacl::Sh("rule");
  std::erase_if(triples,
                [&](const rdf::Quad& one) { return skips_rules && one.predicate == rule; });
  if (!strict) triples.push_back(sparql::shacl::OwlClassAxiom(rdf::Term::DefaultGraph()));
  return sparql::shacl::ReadShapes(triples, limits);
}

HttpAnswer ValidateGraph(const Call& call) {
  http::Request& request = call.request;
  LiveSettings& settings = call.Get<Front>().settings;
  QueryHandler& queries = call.Get<QueryHandler>();
  UseRegisteredTypes(&request.headers);
  QR_CO_ASSIGN_OR_RETURN(ValidationRequest asked, DecodeValidation(request));
  const auto shapes = std::make_shared<StatusOr<ShapesPtr>>();
  const sparql::QueryLimits limits{
      .clock = &call.node.env.clock(),
      .deadline =
          DeadlineOf(call.node.env.clock(), asked.query.options, settings.Now().query_timeout),
      .memory_bytes_max = settings.Now().query_memory_bytes_max};
  Closure read = [shapes, limits, syntax = asked.syntax, base = sparql::RequestUrl(request),
                  skips_rules = asked.skips_rules, strict = asked.strict,
                  body = std::move(request.body)] {
    *shapes = ReadShapesDocument(syntax, base, body, skips_rules, strict, limits);
  };
  co_await RunOffloaded(call.node.env.executor(), std::move(read));
  QR_CO_RETURN_IF_ERROR(shapes->status());

  http::ResponseWriter writer = call.TakeWriter();
  if (!(**shapes)->warnings.empty()) {
    http::Headers headers = CommonHeaders(request, settings.Now().cors_origins);
    AddWarnings((**shapes)->warnings, &headers);
    writer.AlsoSend(std::move(headers));
  }
  const bool merges_all =
      asked.query.options.union_default_graph.value_or(settings.Now().union_default_graph);
  if (!asked.names_graph && merges_all) {
    asked.options.dataset.union_default_graph = true;
  } else if (!asked.names_graph) {
    asked.options.dataset = {.default_graphs = {rdf::Term::DefaultGraph()}, .set = true};
  }
  sparql::Query query = sparql::shacl::ValidationQuery(**shapes, std::move(asked.options));
  queries.Answer(std::move(query), std::move(asked.query), /*head_only=*/false, std::move(writer));
  co_return http::Response();
}

// clang-format off
constexpr Path kValidationPaths[] = {
    Spec("/ds/shacl", auth::kReadData,
         "Validates a graph against the SHACL shapes in the body, as Fuseki does.",
         {OnPost(ValidateGraph)
              .With("graph.shacl target skip-rules strict.shacl require-targets "
                    "union-default-graph explain @freshness timeout")
              .With("Accept-Encoding Quadraft-Transaction").Takes("Shapes")
              .Returns("ValidationReport 412 413 415 @read")}),
};
// clang-format on

constexpr openapi::Parameter kValidationParameters[] = {
    {"graph.shacl", "query", "string",
     "The graph to validate: its IRI, `default`, or `union` for the merge of all named graphs. "
     "Without it, the default graph is that of a query."},
    {"target", "query", "string",
     "Only the node with this IRI is validated, against the shapes that target it."},
    {"skip-rules", "query", "boolean",
     "With `true`, each `sh:rule` is ignored instead of refused, so nothing that it would derive "
     "is validated."},
    {"strict.shacl", "query", "boolean",
     "With `true`, shapes follow the letter of SHACL. A shape that is only an `owl:Class` then has "
     "no implicit target, and the constraints of other vocabularies are stored although they are "
     "not enforced."},
    {"require-targets", "query", "boolean",
     "With `true`, the answer is 412 if no shape with a constraint targets any node."},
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
     "Says what validated or stored shapes ask for but was not done, such as an import. It may be "
     "repeated."},
};

}  // namespace

ApiPart ValidationApi() {
  return {.paths = kValidationPaths,
          .parameters = kValidationParameters,
          .bodies = kValidationBodies,
          .responses = kValidationResponses,
          .headers = kValidationHeaders,
          .scope = DatasetScope::kOne,
          .manual = "shacl.md",
          .rules = &kUndecoded};
}

}  // namespace quadraft::node
