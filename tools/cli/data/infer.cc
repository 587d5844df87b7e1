#include "tools/cli/data/infer.h"

#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/iri.h"
#include "sparql/entailment/entailment.h"
#include "sparql/entailment/regimes.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

// The node ends the work by itself when its time is over, and says why.
constexpr Duration kInferenceGrace = seconds(1);

// Only the regimes of the keyword compute a whole closure, and with it the contradictions.
http::Request CheckRequest(const InferOptions& options) {
  const std::string_view regime = options.entailment == "rdfs" ? "D" : "OWL-Direct";
  return {.method = "POST",
          .path = "/sparql",
          .query = "union-default-graph=true",
          .headers = {{"content-type", "application/sparql-query"},
                      {"accept", "application/sparql-results+json, text/plain;q=0.5"}},
          .body = StrCat("ENTAILMENT <", sparql::kRegimeNamespace, regime, "> ASK {}")};
}

// On RDF4J's path, the default graph of WHERE is the merge of all graphs. That each thing is the
// same as itself is left out, because a stored owl:sameAs makes later inference look for aliases.
http::Request StoreRequest(const InferOptions& options) {
  return {
      .method = "POST",
      .path = "/repositories/ds/statements",
      .query = StrCat("entailment=", options.entailment),
      .headers = {{"content-type", "application/sparql-update"}},
      .body = StrCat("INSERT { GRAPH <", options.into,
                     "> { ?s ?p ?o } } WHERE { ?s ?p ?o MINUS { GRAPH <", sparql::kExplicitGraph,
                     "> { ?s ?p ?o } } FILTER(?p != <http://www.w3.org/2002/07/owl#sameAs> || "
                     "!sameTerm(?s, ?o)) }")};
}

Task<int> Infer(Env& env, std::vector<std::string> endpoints, const InferOptions& options) {
  ClusterClient client(env, std::move(endpoints));
  http::Request request = options.check ? CheckRequest(options) : StoreRequest(options);
  // RDF4J's paths count seconds.
  StrAppend(&request.query, "&timeout=", options.common.timeout_s * (options.check ? 1000 : 1));
  const StatusOr<http::Response> response =
      co_await client.Send(std::move(request), seconds(options.common.timeout_s) + kInferenceGrace);
  if (!response.ok())
    co_return options.check ? ComplainOfRead(response.status()) : Complain(response.status());
  const Status refused = ErrorOf(*response);
  const std::string message(Message(refused));
  if (const size_t at = message.find(sparql::kInconsistent); at != std::string::npos) {
    const size_t begin = at + sparql::kInconsistent.size();
    std::cout << "The data is inconsistent: "
              << message.substr(begin, message.find('\n', begin) - begin) << "\n";
    co_return 1;
  }
  if (!refused.ok()) co_return options.check ? ComplainOfRead(refused) : Complain(refused);
  if (options.check) {
    std::cout << "No contradiction was found.\n";
  } else {
    const std::string_view inserted = http::Find(response->headers, "quadraft-inserted");
    std::cout << "Stored " << (inserted.empty() ? "the" : inserted) << " new triples in <"
              << options.into << ">.\n";
  }
  co_return 0;
}

}  // namespace

int RunInfer(const InferOptions& options) {
  if (options.check == !options.into.empty())
    return Complain(InvalidArgument("say either --check or --into GRAPH")), 2;
  const bool is_iri = rdf::IsAbsoluteIri(options.into) &&
                      options.into.find_first_of("<>\"{}|^`\\ \t\r\n") == std::string::npos;
  if (!options.check && !is_iri)
    return Complain(InvalidArgument("--into is '", options.into, "', expected an absolute IRI")), 2;
  return RunOnCluster(options.common,
                      [&](Env& env, const auto& nodes) { return Infer(env, nodes, options); });
}

}  // namespace quadraft::cli
