#include "sparql/entailment/ontology.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"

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

std::span<const IdTriple> MatchInOrders(const std::array<std::vector<IdTriple>, 3>& orders,
                                        const IdTriple& pattern) {
  const auto given = [&](size_t position) { return pattern[position % 3] != store::kNoTerm; };
  const size_t first = FirstPositionFor(pattern);
  const auto less = [&](const IdTriple& a, const IdTriple& b) {
    for (size_t i = first; i < first + 3 && given(i); ++i) {
      if (a[i % 3] != b[i % 3]) return a[i % 3] < b[i % 3];
    }
    return false;
  };
  const std::vector<IdTriple>& sorted = orders[first];
  const auto [begin, end] = std::equal_range(sorted.begin(), sorted.end(), pattern, less);
  return {begin, end};
}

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
  const auto found = tables_->ids.find(rdf::EncodeTerm(term));
  return found == tables_->ids.end() ? store::kNoTerm : found->second;
}

TermId Ontology::IdOfName(std::string_view name) const {
  const auto found = tables_->ids_of_names.find(std::string(name));
  return found == tables_->ids_of_names.end() ? store::kNoTerm : found->second;
}

std::span<const IdTriple> Ontology::Match(const IdTriple& pattern) const {
  return MatchInOrders(tables_->sorted, pattern);
}

std::span<const IdTriple> Ontology::MatchPremise(const IdTriple& pattern) const {
  return MatchInOrders(tables_->premises[0].empty() ? tables_->sorted : tables_->premises, pattern);
}

Ontology Ontology::WithoutAxiomSources() const {
  Ontology copy = *this;
  copy.depends_on_data_ = false;
  return copy;
}

Ontology Ontology::WithAliasCandidates(std::vector<uint64_t> keys) const {
  Ontology copy = *this;
  copy.alias_candidates_ = std::make_shared<const std::vector<uint64_t>>(std::move(keys));
  return copy;
}

Ontology Ontology::WithAliasPredicates(std::span<const TermId> stored) const {
  absl::flat_hash_set<TermId> used(stored.begin(), stored.end());
  const auto is_used = [&used](TermId predicate) { return used.contains(predicate); };
  // A predicate's own dependencies come later in the list than those that need it.
  const std::vector<Dependency>& dependencies = tables_->alias_dependencies;
  for (size_t before = SIZE_MAX; std::exchange(before, used.size()) != used.size();) {
    for (auto one = dependencies.rbegin(); one != dependencies.rend(); ++one) {
      if (std::ranges::all_of(one->premises, is_used)) used.insert(one->derived);
    }
  }
  Ontology copy = *this;
  std::string bytes = "stored";
  for (const TermId predicate : stored) PutFixed(&bytes, predicate.value());
  copy.fitting_ = Fingerprint(bytes);
  if (!is_used(names_.same)) copy.rules_.resize(tables_->rules_besides_equality);
  for (const Dependency& dependency : dependencies) {
    for (const TermId premise : dependency.premises) {
      if (!is_used(premise)) copy.unused_predicates_.insert(premise);
    }
  }
  return copy;
}

}  // namespace quadraft::sparql
