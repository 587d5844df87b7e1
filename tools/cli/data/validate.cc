#include "tools/cli/data/validate.h"

#include <algorithm>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/syntax.h"
#include "net/http/percent.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/vocabulary.h"
#include "tools/cli/common/cluster_client.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/table.h"
#include "tools/cli/common/terminal.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

namespace shacl = sparql::shacl;

// The node ends a validation by itself when its time is over, and says why.
constexpr Duration kReportGrace = seconds(1);

struct ReportFormat {
  std::string_view output;
  rdf::Syntax syntax;
};
constexpr ReportFormat kReportFormats[] = {{"table", rdf::Syntax::kNTriples},
                                           {"nt", rdf::Syntax::kNTriples},
                                           {"ttl", rdf::Syntax::kTurtle},
                                           {"rdf", rdf::Syntax::kRdfXml},
                                           {"jsonld", rdf::Syntax::kJsonLd}};

rdf::Syntax SyntaxOfReport(const ValidateOptions& options) {
  return std::ranges::find(kReportFormats, options.output, &ReportFormat::output)->syntax;
}

StatusOr<std::vector<rdf::Quad>> ReadReport(rdf::Syntax syntax, std::string_view text) {
  std::vector<rdf::Quad> triples;
  const auto reader = rdf::NewReader(syntax, {});
  reader->OnQuad([&triples](rdf::Quad&& quad) {
    triples.push_back(std::move(quad));
    return OkStatus();
  });
  QR_RETURN_IF_ERROR(reader->Feed(text));
  QR_RETURN_IF_ERROR(reader->Finish());
  return triples;
}

// If a result has several messages, the cell shows one in English or without a language.
std::string CellOf(const shacl::ShapesGraph& report, const rdf::Term& result,
                   std::string_view property) {
  const std::span<const rdf::Term> values = report.Objects(result, shacl::Sh(property));
  if (values.empty()) return "";
  if (property == "resultMessage") {
    const auto readable = std::ranges::find_if(values, [](const rdf::Term& message) {
      return message.language.empty() || message.language.starts_with("en");
    });
    return (readable == values.end() ? values.front() : *readable).value;
  }
  if (property != "resultPath") return shacl::Spell(values.front());
  const auto path = shacl::ReadPath(report, values.front());
  return path.ok() ? shacl::PathText(**path, shacl::Spell) : shacl::Spell(values.front());
}

void PrintResults(const std::vector<rdf::Quad>& triples) {
  const shacl::ShapesGraph report(triples);
  std::vector<std::vector<std::string>> rows = {
      {"SEVERITY", "FOCUS NODE", "PATH", "VALUE", "MESSAGE"}};
  const rdf::Term has_result = shacl::Sh("result");
  for (const rdf::Quad& triple : triples) {
    if (triple.predicate != has_result) continue;
    std::vector<std::string>& row = rows.emplace_back();
    for (const std::string_view property :
         {"resultSeverity", "focusNode", "resultPath", "value", "resultMessage"})
      row.push_back(CellOf(report, triple.object, property));
  }
  const size_t results = rows.size() - 1;
  if (results == 0) {
    std::cout << "The graph conforms.\n";
    return;
  }
  PrintTable(std::cout, rows);
  std::cout << "The graph does not conform: " << results
            << (results == 1 ? " result.\n" : " results.\n");
}

// An empty graph conforms to most shapes, which would hide that --graph was forgotten.
Task<void> WarnOfEmptyGraph(ClusterClient& client, const ValidateOptions& options) {
  const bool of_union = options.graph == "union";
  if ((!options.graph.empty() && !of_union) || !options.at.empty() || !options.transaction.empty())
    co_return;
  http::Request request{.method = "GET", .path = "/sparql"};
  request.query = "query=" + http::PercentEncode(of_union ? "ASK { GRAPH ?g { ?s ?p ?o } }"
                                                          : "ASK { ?s ?p ?o }");
  // On files, the merge of all graphs has been validated.
  if (options.common.link != nullptr) request.query += "&union-default-graph=true";
  request.headers = {{"accept", "application/sparql-results+json"}};
  const auto response = co_await client.Send(std::move(request), seconds(options.common.timeout_s));
  if (response.ok() && response->status == 200 && response->body.find("false") != std::string::npos)
    std::cerr << (of_union ? "quadraft: There is no named graph, so the union is empty.\n"
                           : "quadraft: The default graph is empty. Name a graph with --graph IRI "
                             "or --graph union.\n");
}

Task<int> Validate(Env& env, std::vector<std::string> endpoints, http::Request request,
                   const ValidateOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  const StatusOr<http::Response> response =
      co_await client.Send(std::move(request), seconds(options.common.timeout_s) + kReportGrace);
  if (!response.ok()) co_return ComplainOfRead(response.status());
  if (const Status refused = ErrorOf(*response); !refused.ok()) co_return ComplainOfRead(refused);
  PrintWarnings(response->headers);
  co_await WarnOfEmptyGraph(client, options);
  const auto triples = ReadReport(SyntaxOfReport(options), response->body);
  if (!triples.ok()) co_return Complain(Annotate(triples.status(), "the report cannot be read"));
  if (options.output == "table") {
    PrintResults(*triples);
  } else {
    std::cout << response->body;
  }
  if (!std::cout.flush()) co_return Complain(OutputFailure());
  const auto conforms = std::ranges::find(*triples, shacl::Sh("conforms"), &rdf::Quad::predicate);
  co_return conforms != triples->end() && conforms->object == shacl::Boolean(true) ? 0 : 1;
}

}  // namespace

// The files are read here, so that errors name a file and a line, and any syntax can be mixed.
StatusOr<http::Request> ValidationRequest(const ValidateOptions& options) {
  http::Request request{.method = "POST",
                        .path = "/ds/shacl",
                        .query = StrCat("timeout=", options.common.timeout_s * 1000)};
  const std::pair<std::string_view, const std::string&> parameters[] = {
      {"graph", options.graph}, {"target", options.target}, {"at", options.at}};
  for (const auto& [name, value] : parameters) {
    if (!value.empty()) StrAppend(&request.query, "&", name, "=", http::PercentEncode(value));
  }
  if (options.skip_rules) request.query += "&skip-rules=true";
  if (options.strict) request.query += "&strict=true";
  if (options.require_targets) request.query += "&require-targets=true";
  request.headers = {{"content-type", "application/n-quads"},
                     {"accept", std::string(rdf::MediaType(SyntaxOfReport(options)))}};
  if (!options.transaction.empty())
    request.headers.emplace_back("quadraft-transaction", options.transaction);
  QR_ASSIGN_OR_RETURN(const Inputs inputs, Inputs::Find(options.input));
  QR_RETURN_IF_ERROR(ReadAllQuads(inputs, [&request](rdf::Quad&& quad) {
    rdf::AppendNQuad(&request.body, quad);
    return OkStatus();
  }));
  return request;
}

int SendValidation(const ValidateOptions& options, const http::Request& request) {
  return RunOnCluster(options.common, [&](Env& env, std::vector<std::string> endpoints) {
    return Validate(env, std::move(endpoints), request, options);
  });
}

int RunValidate(const ValidateOptions& options) {
  const StatusOr<http::Request> request = ValidationRequest(options);
  if (!request.ok()) return Complain(request.status()), 2;
  return SendValidation(options, *request);
}

}  // namespace quadraft::cli
