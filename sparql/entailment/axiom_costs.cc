#include "sparql/entailment/axiom_costs.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>
#include <vector>

#include "core/rdf/syntax.h"
#include "sparql/exec/explain.h"

namespace quadraft::sparql {
namespace {

// An estimate adds up the stored triples of at most this many subclasses or subproperties.
constexpr size_t kEstimatedSourcesMax = 32;
// EXPLAIN names so many axioms.
constexpr size_t kReportedAxiomsMax = 3;

// Returns false for the axioms that the regime gives every ontology, or every term of one.
bool IsWorthReporting(const std::array<rdf::Term, 3>& axiom) {
  const std::string_view subject = axiom[0].value, object = axiom[2].value;
  return axiom[0] != axiom[2] &&
         !subject.starts_with("http://www.w3.org/1999/02/22-rdf-syntax-ns#") &&
         !subject.starts_with("http://www.w3.org/2000/01/rdf-schema#") &&
         object != "http://www.w3.org/2000/01/rdf-schema#Resource" &&
         object != "http://www.w3.org/2002/07/owl#Thing";
}

}  // namespace

StatusOr<uint64_t> EstimateDerived(OntologyTerms& terms, const StoredTriples& stored,
                                   const GraphMerge& graphs, const IdTriple& pattern) {
  const Ontology& ontology = terms.ontology();
  uint64_t total = 0;
  // Adds the stored triples of `shape`, with each subject of the axioms of `link` to `target` in
  // the position `at`.
  const auto add = [&](TermId link, TermId target, IdTriple shape, size_t at) -> Status {
    QR_ASSIGN_OR_RETURN(const TermId own, terms.ToOntology(target));
    if (own == store::kNoTerm || link == store::kNoTerm) return OkStatus();
    const auto axioms = ontology.MatchPremise({store::kNoTerm, link, own});
    const size_t counted = std::min(axioms.size(), kEstimatedSourcesMax);
    uint64_t rows = 0;
    for (const IdTriple& axiom : axioms.first(counted)) {
      if (axiom[0] == own) continue;
      QR_ASSIGN_OR_RETURN(shape[at], terms.FromOntology(axiom[0]));
      QR_ASSIGN_OR_RETURN(const uint64_t more, stored.Estimate(graphs, shape));
      rows += more;
    }
    if (counted > 0) total += rows * axioms.size() / counted;
    return OkStatus();
  };
  const Ontology::Names& names = ontology.names();
  QR_ASSIGN_OR_RETURN(const TermId predicate, terms.ToOntology(pattern[1]));
  if (predicate != names.type || pattern[2] == store::kNoTerm) {
    QR_RETURN_IF_ERROR(add(ontology.IdOfName("owl:inverseOf"), pattern[1], {pattern[2]}, 1));
    QR_RETURN_IF_ERROR(add(names.sub_property, pattern[1], pattern, 1));
    return total;
  }
  QR_RETURN_IF_ERROR(add(names.sub_class, pattern[2], pattern, 2));
  for (const TermId link : {names.domain, names.range})
    QR_RETURN_IF_ERROR(add(link, pattern[2], {}, 1));
  return total;
}

void ReportCostliestAxioms(StoredTriples* stored, ReportedOperator* parent) {
  std::vector<std::pair<IdTriple, uint64_t>> counts(stored->axiom_counts().begin(),
                                                    stored->axiom_counts().end());
  std::ranges::stable_sort(counts, std::greater(), [](const auto& one) { return one.second; });
  size_t reported = 0;
  for (const auto& [axiom, triples] : counts) {
    std::array<rdf::Term, 3> terms;
    for (size_t i = 0; i < 3; ++i)
      terms[i] = stored->terms().Lookup(axiom[i]).value_or(rdf::Term::Literal("?"));
    if (!IsWorthReporting(terms)) continue;
    ReportedOperator line{.name = "axiom", .expected_rows = triples, .rows = triples};
    for (const rdf::Term& term : terms) {
      if (!line.details.empty()) line.details += ' ';
      rdf::AppendNTerm(&line.details, term);
    }
    parent->children.push_back(std::move(line));
    if (++reported == kReportedAxiomsMax) break;
  }
}

}  // namespace quadraft::sparql
