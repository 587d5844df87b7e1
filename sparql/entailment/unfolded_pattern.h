// Spells the unfolding of one triple pattern (unfolding.h) as algebra over stored triples.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_PATTERN_H_
#define QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_PATTERN_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sparql/entailment/stored_triples.h"
#include "sparql/entailment/unfolding.h"
#include "sparql/fragment/pattern_builders.h"

namespace quadraft::sparql {

// In an unfolding, this id stands for a class that no axiom names.
inline constexpr TermId kClassOutsideOntology =
    store::MakeTermId(store::IdTag::kIri, store::kIdValueMask);

// Adds the condition that a term is an IRI or a blank node, unless that is known.
void AddNodeTest(const VarOrTerm& term, OwnedExpression* condition);

// One builder serves one query.
class UnfoldedPatternBuilder {
 public:
  // Planning a branch of a union takes some tens of microseconds, and finding a listed term about
  // one. Beyond these numbers in one query, that may cost more than the view's evaluation.
  static constexpr size_t kBranchesMax = 128, kListedTermsMax = 2048;

  // The arguments outlive this object. It adds hidden variables to *variables.
  UnfoldedPatternBuilder(OntologyTerms& terms, StoredTriples* stored,
                         std::vector<std::string>* variables)
      : terms_(terms), stored_(stored), variables_(variables) {}

  // With a graph, the following patterns match in that one instead of the active graph.
  void set_graph(std::optional<VarOrTerm> graph) { graph_ = std::move(graph); }
  OwnedPattern InGraph(OwnedPattern pattern) const;

  // These return a pattern with the distinct matches of the triple, whose class or predicate was
  // unfolded. They return null if the unfolding is recursive or too large, or if no path equals it.
  OwnedPattern Members(const Unfolding& unfolding, const TriplePattern& triple);
  OwnedPattern Pairs(const Unfolding& unfolding, const TriplePattern& triple);

  // If the query is measured, this counts the stored triples of each source for its axiom.
  Status CountForAxioms();

 private:
  using Branches = std::vector<OwnedPattern>;

  // These return null if there is no match. `enclosing` has the unions whose joins have led to this
  // test of the same term. A member of one of those needs no further proof.
  OwnedPattern MembersOf(uint32_t number, const VarOrTerm& x, std::vector<uint32_t> enclosing);
  OwnedPattern JoinOf(const Unfolding::Join& join, const VarOrTerm& x,
                      const std::vector<uint32_t>& enclosing);
  OwnedPattern PairsOf(uint32_t number, const VarOrTerm& x, const VarOrTerm& y);
  OwnedPattern ChainsOf(const VarOrTerm& x, const VarOrTerm& y);

  // Returns the sources of a union, without those that one of the others or of `enclosing` covers.
  std::vector<RuleRelation> TakeSources(uint32_t number, const std::vector<uint32_t>& enclosing);
  OwnedPattern BranchOf(const RuleRelation& relation, const VarOrTerm& x, const VarOrTerm& y);
  // Returns the distinct values that the branches give to the variables among `shown`.
  OwnedPattern DistinctUnion(Branches branches, std::vector<VarOrTerm> shown) const;
  const rdf::Term& TermOf(TermId id) const;
  bool is_too_large() const { return branches_ > kBranchesMax || listed_terms_ > kListedTermsMax; }

  OntologyTerms& terms_;
  StoredTriples* const stored_;
  std::vector<std::string>* const variables_;
  std::optional<VarOrTerm> graph_;
  size_t branches_ = 0, listed_terms_ = 0;
  // This has the sources of all patterns so far, if the query is measured.
  std::vector<Unfolding::Source> used_;
  // These belong to the pattern at hand.
  const Unfolding* unfolding_ = nullptr;
  const TriplePattern* triple_ = nullptr;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_PATTERN_H_
