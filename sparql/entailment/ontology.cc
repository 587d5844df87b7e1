#include "sparql/entailment/ontology.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

constexpr std::string_view kRdfsPredicates[] = {"rdfs:subClassOf", "rdfs:subPropertyOf",
                                                "rdfs:domain", "rdfs:range"};
constexpr std::string_view kRdfsClasses[] = {"rdfs:Datatype", "rdfs:ContainerMembershipProperty"};

constexpr std::string_view kOwlPredicates[] = {"rdfs:subClassOf",
                                               "rdfs:subPropertyOf",
                                               "rdfs:domain",
                                               "rdfs:range",
                                               "owl:equivalentClass",
                                               "owl:equivalentProperty",
                                               "owl:inverseOf",
                                               "owl:disjointWith",
                                               "owl:propertyDisjointWith",
                                               "owl:complementOf",
                                               "owl:onProperty",
                                               "owl:onClass",
                                               "owl:someValuesFrom",
                                               "owl:allValuesFrom",
                                               "owl:hasValue",
                                               "owl:cardinality",
                                               "owl:minCardinality",
                                               "owl:maxCardinality",
                                               "owl:qualifiedCardinality",
                                               "owl:minQualifiedCardinality",
                                               "owl:maxQualifiedCardinality"};
constexpr std::string_view kOwlListPredicates[] = {
    "owl:intersectionOf",     "owl:unionOf", "owl:disjointUnionOf", "owl:oneOf",
    "owl:propertyChainAxiom", "owl:hasKey",  "owl:members",         "owl:distinctMembers"};
constexpr std::string_view kOwlClasses[] = {"owl:Class",
                                            "owl:Restriction",
                                            "owl:ObjectProperty",
                                            "owl:DatatypeProperty",
                                            "owl:FunctionalProperty",
                                            "owl:InverseFunctionalProperty",
                                            "owl:SymmetricProperty",
                                            "owl:AsymmetricProperty",
                                            "owl:TransitiveProperty",
                                            "owl:ReflexiveProperty",
                                            "owl:IrreflexiveProperty",
                                            "owl:AllDifferent",
                                            "owl:AllDisjointClasses",
                                            "owl:AllDisjointProperties"};

}  // namespace

size_t FirstPositionFor(const IdTriple& pattern) {
  for (size_t position = 0; position < 3; ++position) {
    if (pattern[position] != store::kNoTerm && pattern[(position + 2) % 3] == store::kNoTerm)
      return position;
  }
  return 0;
}

OntologyVocabulary VocabularyOf(Entailment regime) {
  if (regime == Entailment::kRdfsOnDemand) return {kRdfsPredicates, {}, kRdfsClasses};
  return {kOwlPredicates, kOwlListPredicates, kOwlClasses};
}

std::array<std::span<const Rule>, 2> RuleTablesOf(Entailment regime) {
  if (regime == Entailment::kRdfsOnDemand) return {kRdfRules, kRdfsRules};
  return {kEqualityRules, kOwlRules};
}

TermId Ontology::IdOf(const rdf::Term& term) const {
  const auto found = ids_.find(rdf::EncodeTerm(term));
  return found == ids_.end() ? store::kNoTerm : found->second;
}

TermId Ontology::IdOfName(std::string_view name) const {
  const auto found = ids_of_names_.find(std::string(name));
  return found == ids_of_names_.end() ? store::kNoTerm : found->second;
}

std::span<const IdTriple> Ontology::Match(const IdTriple& pattern) const {
  const auto given = [&](size_t position) { return pattern[position % 3] != store::kNoTerm; };
  const size_t first = FirstPositionFor(pattern);
  const auto less = [&](const IdTriple& a, const IdTriple& b) {
    for (size_t i = first; i < first + 3 && given(i); ++i) {
      if (a[i % 3] != b[i % 3]) return a[i % 3] < b[i % 3];
    }
    return false;
  };
  const std::vector<IdTriple>& sorted = sorted_[first];
  const auto [begin, end] = std::equal_range(sorted.begin(), sorted.end(), pattern, less);
  return {begin, end};
}

}  // namespace quadraft::sparql
