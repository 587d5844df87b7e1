#include "sparql/protocol/description.h"

#include <string_view>

#include "core/base/strings.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kSd = "http://www.w3.org/ns/sparql-service-description#";
// Names of formats: https://www.w3.org/ns/formats/
constexpr std::string_view kFormats = "http://www.w3.org/ns/formats/";
constexpr std::string_view kResultFormats[] = {
    "SPARQL_Results_JSON", "SPARQL_Results_XML", "SPARQL_Results_CSV", "SPARQL_Results_TSV",
    "Turtle",              "N-Triples",          "N-Quads",             "TriG",
    "RDF_XML",             "JSON-LD"};
// Of what LOAD reads.
constexpr std::string_view kInputFormats[] = {"Turtle", "N-Triples", "N-Quads", "TriG", "RDF_XML", "JSON-LD"};

}  // namespace

std::vector<rdf::Quad> DescribeService(const ServiceFacts& facts) {
  std::vector<rdf::Quad> quads;
  const rdf::Term service = rdf::Term::Blank("service"), dataset = rdf::Term::Blank("dataset"),
                  graph = rdf::Term::Blank("graph");
  const auto sd = [](std::string_view name) { return rdf::Term::Iri(StrCat(kSd, name)); };
  const auto add = [&](const rdf::Term& subject, const rdf::Term& predicate, const rdf::Term& object) {
    quads.push_back({subject, predicate, object, {}});
  };
  const rdf::Term type = rdf::Term::Iri(rdf::kRdfType);
  add(service, type, sd("Service"));
  add(service, sd("endpoint"), rdf::Term::Iri(facts.endpoint));
  add(service, sd("supportedLanguage"), sd("SPARQL11Query"));
  add(service, sd("supportedLanguage"), sd("SPARQL11Update"));
  for (const std::string_view format : kResultFormats) {
    add(service, sd("resultFormat"), rdf::Term::Iri(StrCat(kFormats, format)));
  }
  if (facts.loads) {
    for (const std::string_view format : kInputFormats) {
      add(service, sd("inputFormat"), rdf::Term::Iri(StrCat(kFormats, format)));
    }
  }
  if (facts.union_default_graph) add(service, sd("feature"), sd("UnionDefaultGraph"));
  if (facts.federates) add(service, sd("feature"), sd("BasicFederatedQuery"));
  const bool owl = facts.entailment == Entailment::kOwlRlOnDemand;
  const std::string_view regime = owl ? "OWL-RDF-Based" : IsOnDemand(facts.entailment) ? "RDFS" : "Simple";
  add(service, sd("defaultEntailmentRegime"), rdf::Term::Iri(StrCat("http://www.w3.org/ns/entailment/", regime)));
  if (owl) add(service, sd("defaultSupportedEntailmentProfile"), rdf::Term::Iri("http://www.w3.org/ns/owl-profile/RL"));
  add(service, sd("defaultDataset"), dataset);
  add(dataset, type, sd("Dataset"));
  add(dataset, sd("defaultGraph"), graph);
  add(graph, type, sd("Graph"));
  return quads;
}

}  // namespace quadraft::sparql
