// Unfolds the rules for one class or property against the ontology, until only patterns of stored
// triples are left. Hierarchies, inverses, domains and ranges become a union of such patterns, and
// intersections and existential restrictions become joins of two unions. unfolded_algebra.h writes
// the result into a query, unfolded_goal.h evaluates it for one scan, and all other rules are left
// to derivation.h.
//
//   QR_ASSIGN_OR_RETURN(const auto unfolding, Unfold(ontology, {type, student}, &context));
//
// All ids are those of the ontology, so the queries of a node share each unfolding.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_UNFOLDING_H_
#define QUADRAFT_SPARQL_ENTAILMENT_UNFOLDING_H_

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: the queries of a node share the cache
#include <optional>
#include <utility>
#include <vector>

#include "sparql/entailment/ontology.h"

namespace quadraft::sparql {

// The pairs of a node X and a term Y with the triple `X predicate Y`. The MEMBERS are all its X.
struct RuleRelation {
  TermId predicate;
  // Unless this is kNoTerm, it is the only Y.
  TermId other = store::kNoTerm;
  // The triple is `Y predicate X`.
  bool inverted = false;
  // Y has been the subject of a derived triple, so it is a node too.
  bool between_nodes = false;

  friend auto operator<=>(const RuleRelation&, const RuleRelation&) = default;
};

struct PropertyAutomaton;  // property_automaton.h

struct Unfolding {
  struct Source {
    RuleRelation relation;
    // This axiom has made it a source. It is empty for the relation that was unfolded.
    IdTriple axiom;
  };
  // Its members are those of `first` that are in `second` too. With `follows`, they are instead the
  // X of those pairs of `first` whose Y is a member of `second`. Both are positions in `unions`.
  struct Join {
    uint32_t first = 0, second = 0;
    bool follows = false;
  };
  struct Union {
    // These ascend, and have only stored triples.
    std::vector<Source> sources;
    // Only a union of members has joins.
    std::vector<Join> joins;
  };

  // The first stands for the relation that was unfolded.
  std::vector<Union> unions;
  // Its pairs are the chains of those of the first union.
  bool is_transitive = false;
  // A property has this if it follows from transitivity or from chains. It has no unions then,
  // unless it `is_transitive`.
  std::shared_ptr<const PropertyAutomaton> automaton;
};

// All copies of a compiled ontology share one, so it outlives the writes that change no axiom.
class UnfoldingCache {
 public:
  // The first part is Ontology::fitting.
  using Key = std::pair<Hash128, RuleRelation>;

  // Returns nullopt if the relation has not been unfolded yet.
  std::optional<std::shared_ptr<const Unfolding>> Find(const Key& key);
  void Add(const Key& key, std::shared_ptr<const Unfolding> unfolding);

 private:
  std::mutex mutex_;
  std::map<Key, std::shared_ptr<const Unfolding>> kept_;
  size_t sources_ = 0;
};

// Unfolds the members of a relation that has `other`, and the pairs of any other one. Returns null
// if they need a rule of another form, or if terms may be equal. It returns only the errors of
// `context`.
StatusOr<std::shared_ptr<const Unfolding>> Unfold(const Ontology& ontology,
                                                  const RuleRelation& relation,
                                                  ExecContext* context);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_UNFOLDING_H_
