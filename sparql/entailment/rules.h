// The rules of the entailment regimes, as tables of text (rules.cc, owl_rules.cc), and what the closure makes of them.
//
//   {"rdfs9", "?x a ?c, ?c rdfs:subClassOf ?d -> ?x a ?d"}
//
// Each triple of a body may be the last one to arrive; for each of them there is a plan: in which order the others are looked up,
// and by which of their terms. A head `false` is a contradiction.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_RULES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_RULES_H_

#include <array>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::sparql {

// Names are "a" (rdf:type), those with the prefixes rdf:, rdfs: and owl:, "q:" for relations that only rules know, and integers.
struct Rule {
  std::string_view name, text;
};
extern const std::span<const Rule> kRdfRules, kRdfsRules, kEqualityRules, kOwlRules;

inline constexpr size_t kRuleVariablesMax = 8;
struct Slot {
  int variable = -1;  // Or `constant` when there is none.
  TermId constant;
};
using Atom = std::array<Slot, 3>;

struct ParsedRule {
  std::vector<Atom> body, head;  // The head of a contradiction is empty.
};
// Variables are numbered in the order of their first mention. Internal: the rule is not well formed.
StatusOr<ParsedRule> ParseRule(const Rule& rule, absl::FunctionRef<StatusOr<TermId>(std::string_view name)> id_of);

// By which terms triples are found.
enum class Access : uint8_t { kPredicate, kPredicateSubject, kPredicateObject, kSubject, kObject, kAll, kKnown };
inline constexpr size_t kIndexes = 5;  // The first five have an index.

struct Step {
  Atom atom;
  Access access;
};
struct RulePlan {
  std::string_view rule;
  Atom trigger;
  std::vector<Step> steps;
  std::vector<Atom> head;  // Empty: a contradiction.
};

class RuleSet {
 public:
  // Internal: a row of a table is not well formed.
  Status Add(std::span<const Rule> rules, absl::FunctionRef<StatusOr<TermId>(std::string_view name)> id_of);

  // Of the triggers that a triple with this predicate may fit.
  std::span<const RulePlan> PlansFor(TermId predicate) const;
  std::span<const RulePlan> plans_for_any() const { return any_; }
  // In which indexes some rule may look for a triple with this predicate: bit i for Access i.
  uint8_t IndexesFor(TermId predicate) const {
    const auto found = indexes_.find(predicate);
    return found == indexes_.end() ? indexes_of_any_ : found->second | indexes_of_any_;
  }

 private:
  void AddPlans(std::string_view name, const std::vector<Atom>& body, const std::vector<Atom>& head);

  absl::flat_hash_map<TermId, std::vector<RulePlan>> by_predicate_;  // Never iterated.
  std::vector<RulePlan> any_;
  absl::flat_hash_map<TermId, uint8_t> indexes_;  // Never iterated.
  uint8_t indexes_of_any_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_RULES_H_
