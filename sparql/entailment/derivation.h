// Derives those triples of one graph's closure that a query asks for, and little else.
//
//   Derivation derivation(&stored, ontology, GraphMerge::All());
//   QR_RETURN_IF_ERROR(derivation.ForEach({subject, type, kNoTerm}, use));
//
// A GOAL is a pattern whose matches are wanted. It is answered by the stored triples, by the
// ontology's closure, and by each rule whose conclusion fits it. Such a rule makes one premise
// after another a goal, with the terms that it has bound so far, and waits for its matches. This is
// tabled resolution, which derives what magic sets would. Goals and facts are kept for later calls.
//
// Every triple of a transitive property is a chain of LINKS, which follow without its transitivity.
// So prp-trp extends a triple by one link, and a goal with a subject does not raise the same goal
// for each node that it reaches. A goal for links may also find other triples, which are true too.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_DERIVATION_H_
#define QUADRAFT_SPARQL_ENTAILMENT_DERIVATION_H_

#include <array>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sparql/entailment/ontology.h"
#include "sparql/entailment/stored_aliases.h"
#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

class Derivation {
 public:
  // `stored` outlives this object. Its graphs' facts must yield no axiom that the ontology lacks,
  // or some triples may be missing (graph_ontology.h). With `merges_aliases`, it is faster, but
  // NewAxioms and NewAliases would miss the merged terms (stored_aliases.h).
  Derivation(StoredTriples* stored, const std::shared_ptr<const Ontology>& ontology,
             GraphMerge graphs, bool merges_aliases = false)
      : stored_(stored),
        terms_(stored->TermsOf(ontology)),
        ontology_(*ontology),
        graphs_(std::move(graphs)),
        aliases_(stored, graphs_, terms_, merges_aliases && ontology->HasRulesOfEquality()),
        charge_(stored->context()) {}

  // Derives the matches of a pattern. After an error of any method, which may be one of the query's
  // limits, all later calls fail, too.
  Status Solve(const IdTriple& pattern);
  // Solves the pattern, and calls `use` once for each RDF triple of the closure that matches.
  Status ForEach(const IdTriple& pattern, StoredTriples::Use use);
  // Returns true if the term is equal to another one.
  StatusOr<bool> HasAlias(TermId term);
  // Returns all such terms, and perhaps some that are only stated to equal themselves.
  StatusOr<std::vector<TermId>> TermsWithAliases();
  // Returns true once a class or a property has turned out to have an alias that the ontology does
  // not know. The alias has the same axioms, so the ontology is incomplete.
  bool has_met_new_alias() const { return has_met_new_alias_; }

  // Returns the axioms that the ontology lacks and that its sources yield in the graphs. Returns
  // OutOfRange if that takes more than `facts_max` facts.
  StatusOr<std::vector<IdTriple>> NewAxioms(size_t facts_max = SIZE_MAX);
  // Returns triples of q:same that connect the ontology's terms with all their new aliases.
  StatusOr<std::vector<IdTriple>> NewAliases();

  OntologyTerms& terms() const { return terms_; }
  // Returns true once a stored triple was read.
  bool has_read_any() const { return has_read_any_; }

 private:
  static constexpr uint32_t kEnd = UINT32_MAX;
  // The SHAPE of a pattern has bit i set if position i is given.
  static constexpr size_t kShapes = 8;
  // One step of a rule counts as this much work (ExecContext::CountWork).
  static constexpr size_t kWorkPerRuleStep = 32;

  // No goal wants kAxioms. A rule that does keeps its conclusions for NewAxioms.
  enum Wanted : uint8_t { kTriples, kLinks, kAxioms };
  struct Goal {
    IdTriple pattern;
    Wanted wanted;
  };
  // A rule that has come as far as its premise `premise`, and has the premises in `open` left.
  struct Waiter {
    const DemandRule* rule;
    RuleBindings bindings;
    uint32_t premise, open;
    // This is the previous waiter for the same pattern.
    uint32_t before;
    Wanted wanted;
  };
  // The facts with the same terms in the positions of one shape form a list, newest first.
  struct FactIndex {
    bool built = false;
    absl::flat_hash_map<IdTriple, uint32_t> last;
    std::vector<uint32_t> before;
  };
  // The premise that a rule takes next. One of the ontology has its matches.
  struct Choice {
    uint32_t premise = 0;
    uint64_t cost = UINT64_MAX;
    std::span<const IdTriple> matches;
  };

  // Runs until no goal and no fact is left. `pattern` is the one that the caller has asked for.
  Status Saturate(const IdTriple& pattern);
  // Returns the number of the earliest goal that includes `goal`, or kEnd.
  uint32_t GoalOver(const Goal& goal, bool strictly) const;
  // Returns true if all matches of the pattern are known already.
  StatusOr<bool> Demand(const IdTriple& pattern, Wanted wanted);
  Status Expand(const IdTriple& goal, Wanted wanted);
  // Returns false unless the goal has a subject or an object, and a predicate with an automaton.
  StatusOr<bool> FollowAutomaton(const IdTriple& goal);
  Status AddGivenFacts(const IdTriple& goal);
  Status AddFact(const IdTriple& triple);
  Status TakeNextFact();
  void AddToIndex(size_t shape, uint32_t fact);
  // Calls `use` for the facts that have been taken and match.
  Status ForEachFact(const IdTriple& pattern, StoredTriples::Use use);

  Status Continue(const DemandRule& rule, uint32_t open, const RuleBindings& bindings,
                  Wanted wanted);
  Status Resume(const Waiter& waiter, const IdTriple& fact);
  Status Conclude(const DemandRule& rule, const RuleBindings& bindings, Wanted wanted);
  Status CountForAxiom(const DemandRule& rule, const RuleBindings& bindings);
  StatusOr<Choice> Choose(const DemandRule& rule, uint32_t open, const RuleBindings& bindings);
  StatusOr<std::span<const IdTriple>> MatchInOntology(const Atom& atom,
                                                      const RuleBindings& bindings);
  StatusOr<IdTriple> Instantiate(const Atom& atom, const RuleBindings& bindings);
  StatusOr<IdTriple> FromOntology(const IdTriple& triple);
  StatusOr<bool> IsMembership(TermId predicate);
  StatusOr<bool> IsInOntology(const IdTriple& triple);
  // With `of_any_term`, the individuals that axioms name count besides classes and properties.
  StatusOr<bool> IsNewAlias(const IdTriple& triple, bool of_any_term);
  Status Charge(size_t bytes);

  StoredTriples* const stored_;
  OntologyTerms& terms_;
  const Ontology& ontology_;
  const GraphMerge graphs_;
  // Goals and facts have only its representatives.
  StoredAliases aliases_;
  MemoryCharge charge_;
  size_t used_bytes_ = 0;
  Status status_;
  bool has_read_any_ = false, has_met_new_alias_ = false, seeks_axioms_ = false;
  size_t facts_max_ = SIZE_MAX;
  std::set<IdTriple> axioms_;

  // The first `taken_` facts are in the indexes, and their waiters have seen them.
  std::vector<IdTriple> facts_;
  uint32_t taken_ = 0;
  std::array<FactIndex, kShapes> indexes_;
  // The first `solved_` goals belong to earlier calls, and the first `expanded_` have their rules.
  std::vector<Goal> goals_;
  uint32_t solved_ = 0, expanded_ = 0;
  std::vector<Waiter> waiters_;
  // Bit i is set if some goal, or some waiter, has the shape i.
  uint32_t goal_shapes_ = 0, waiter_shapes_ = 0;

  // No hash table of this class is ever iterated.
  absl::flat_hash_set<IdTriple> known_;
  std::array<absl::flat_hash_map<IdTriple, uint32_t>, 2> goal_numbers_;  // By Wanted.
  absl::flat_hash_map<IdTriple, uint32_t> last_waiter_;
  absl::flat_hash_map<TermId, bool> memberships_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_DERIVATION_H_
