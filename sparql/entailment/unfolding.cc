#include "sparql/entailment/unfolding.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"

namespace quadraft::sparql {
namespace {

// A query looks at each source of a class whose members it lists. Beyond this number, it is cheaper
// to start from the facts.
constexpr size_t kUnfoldedRelationsMax = 8192;
// A source takes 48 bytes, so the unfoldings of one ontology take at most 12 MB.
constexpr size_t kCachedSourcesMax = 1u << 18;
constexpr size_t kWorkPerInstance = 64;

// One instance of a rule whose premises in the ontology have been matched.
struct Clause {
  const DemandRule& rule;
  RuleBindings bindings;
  IdTriple axiom{};

  TermId ValueOf(const Slot& slot) const {
    return slot.variable < 0 ? slot.constant : bindings[static_cast<size_t>(slot.variable)];
  }
  IdTriple PatternOf(const Atom& atom) const {
    return {ValueOf(atom[0]), ValueOf(atom[1]), ValueOf(atom[2])};
  }
  // Returns -1 for a slot that has a value.
  int FreeVariableOf(const Slot& slot) const {
    return ValueOf(slot) == store::kNoTerm ? slot.variable : -1;
  }
  bool Unify(const Atom& atom, const IdTriple& triple) {
    for (size_t i = 0; i < 3; ++i) {
      if (triple[i] == store::kNoTerm) continue;
      if (FreeVariableOf(atom[i]) >= 0) bindings[static_cast<size_t>(atom[i].variable)] = triple[i];
      if (ValueOf(atom[i]) != triple[i]) return false;
    }
    return true;
  }
};

// A premise, seen from one of its variables.
struct Edge {
  RuleRelation relation;
  // This is the variable for Y, or -1 if the relation has `other`.
  int end = -1;
};

std::optional<Edge> EdgeFrom(int variable, const Atom& atom, const Clause& clause) {
  const int subject = clause.FreeVariableOf(atom[0]), object = clause.FreeVariableOf(atom[2]);
  if (variable < 0 || clause.FreeVariableOf(atom[1]) >= 0 ||
      (subject == variable) == (object == variable)) {
    return std::nullopt;
  }
  const bool inverted = object == variable;
  return Edge{{clause.ValueOf(atom[1]), clause.ValueOf(atom[inverted ? 0 : 2]), inverted},
              inverted ? subject : object};
}

class Unfolder {
 public:
  Unfolder(const Ontology& ontology, ExecContext* context)
      : ontology_(ontology), context_(context) {}

  StatusOr<std::shared_ptr<const Unfolding>> Run(const RuleRelation& relation) {
    NumberOf(relation, /*of_pairs=*/relation.other == store::kNoTerm);
    for (; number_ < wanted_.size() && is_possible_; ++number_) QR_RETURN_IF_ERROR(AddUnion());
    return is_possible_ ? std::make_shared<const Unfolding>(std::move(out_)) : nullptr;
  }

 private:
  struct Wanted {
    RuleRelation relation;
    bool of_pairs = false;

    friend auto operator<=>(const Wanted&, const Wanted&) = default;
  };

  uint32_t NumberOf(const RuleRelation& relation, bool of_pairs) {
    const auto [found, is_new] = numbers_.try_emplace({relation, of_pairs}, wanted_.size());
    if (is_new) wanted_.push_back(found->first);
    return found->second;
  }

  void Reach(const RuleRelation& relation, const IdTriple& axiom) {
    if (!reached_.try_emplace(relation, axiom).second) return;
    open_.push_back(relation);
    if (++relations_ > kUnfoldedRelationsMax) is_possible_ = false;
  }

  Status AddUnion() {
    out_.unions.emplace_back();
    reached_.clear();
    Reach(wanted_[number_].relation, {});
    while (!open_.empty() && is_possible_) {
      relation_ = open_.back();
      open_.pop_back();
      IdTriple pattern = {store::kNoTerm, relation_.predicate, relation_.other};
      if (relation_.inverted) std::swap(pattern[0], pattern[2]);
      // The closure's own triples are in every graph.
      if (!ontology_.Match(pattern).empty()) is_possible_ = false;
      for (const DemandRule& rule : ontology_.rules()) {
        Clause clause{rule, {}};
        if (clause.Unify(rule.head, pattern))
          QR_RETURN_IF_ERROR(MatchAxioms(clause, rule.ontology_premises));
      }
    }
    for (const auto& [relation, axiom] : reached_) {
      if (store::TagOf(relation.predicate) == store::IdTag::kIri && !IsRuleId(relation.other))
        out_.unions.back().sources.push_back({relation, axiom});
    }
    return OkStatus();
  }

  // It is as deep as a rule's body is long.
  Status MatchAxioms(const Clause& clause, uint32_t open) {
    if (open == 0) {
      is_possible_ = is_possible_ && Take(clause);
      return OkStatus();
    }
    std::optional<size_t> best;
    std::span<const IdTriple> matches;
    for (size_t i = 0; i < clause.rule.body.size(); ++i) {
      if ((open >> i & 1) == 0) continue;
      const auto found = ontology_.MatchPremise(clause.PatternOf(clause.rule.body[i]));
      if (best && found.size() >= matches.size()) continue;
      best = i;
      matches = found;
    }
    for (size_t i = 0; i < matches.size() && is_possible_; ++i) {
      QR_RETURN_IF_ERROR(context_->CountWork(kWorkPerInstance));
      Clause deeper = clause;
      if (deeper.axiom[1] == store::kNoTerm) deeper.axiom = matches[i];
      if (deeper.Unify(clause.rule.body[*best], matches[i]))
        QR_RETURN_IF_ERROR(MatchAxioms(deeper, open & ~(1u << *best)));
    }
    return OkStatus();
  }

  // Adds what the clause contributes to `relation_`. Returns false if it has no known form.
  bool Take(const Clause& clause) {
    const DemandRule& rule = clause.rule;
    std::vector<const Atom*> premises;
    for (size_t i = 0; i < rule.body.size(); ++i) {
      if ((rule.ontology_premises >> i & 1) == 0) premises.push_back(&rule.body[i]);
    }
    const auto is_unused = [&](const Atom* atom) {
      return ontology_.IsUnused(clause.ValueOf((*atom)[1]));
    };
    if (std::ranges::any_of(premises, is_unused)) return true;
    const int x = clause.FreeVariableOf(rule.head[relation_.inverted ? 2 : 0]);
    const int y = clause.FreeVariableOf(rule.head[relation_.inverted ? 0 : 2]);
    if (rule.is_transitivity) return TakeTransitivity();
    if (rule.needs_membership || premises.empty() || premises.size() > 2 || x == y) return false;
    if (y < 0 && relation_.other == store::kNoTerm) return false;
    if (premises.size() == 2) return y < 0 && TakeJoin(clause, x, *premises[0], *premises[1]);
    std::optional<Edge> edge = EdgeFrom(x, *premises[0], clause);
    if (!edge || (y >= 0 && edge->end != y)) return false;
    // A literal is the subject of no triple.
    if (relation_.inverted && y < 0 && !IsNodeId(relation_.other)) return true;
    if (y >= 0 && !edge->relation.inverted && !QR_MUTANT("literal-inverted-twice"))
      edge->relation.between_nodes = relation_.between_nodes || relation_.inverted;
    Reach(edge->relation, clause.axiom);
    return true;
  }

  // A chain begins and ends where one of its links does, so it adds no member to a whole predicate.
  // The chains of a subproperty are among those of a transitive property.
  bool TakeTransitivity() {
    const Wanted& wanted = wanted_[number_];
    if (!wanted.of_pairs) return relation_.other == store::kNoTerm && !relation_.between_nodes;
    if (number_ == 0 && relation_ == wanted.relation) out_.is_transitive = true;
    return number_ == 0 && out_.is_transitive;
  }

  bool TakeJoin(const Clause& clause, int x, const Atom& one, const Atom& other) {
    if (wanted_[number_].of_pairs || relation_.inverted) return false;
    for (const auto& [first, second] : {std::pair(&one, &other), std::pair(&other, &one)}) {
      const std::optional<Edge> start = EdgeFrom(x, *first, clause);
      if (!start) continue;
      const bool follows = start->end >= 0;
      const std::optional<Edge> test = EdgeFrom(follows ? start->end : x, *second, clause);
      if (!test || test->end >= 0) continue;
      const uint32_t from = NumberOf(start->relation, /*of_pairs=*/follows);
      out_.unions.back().joins.push_back({from, NumberOf(test->relation, false), follows});
      return true;
    }
    return false;
  }

  const Ontology& ontology_;
  ExecContext* const context_;
  Unfolding out_;
  bool is_possible_ = true;
  size_t relations_ = 0;
  // These are in the order of Unfolding::unions.
  std::vector<Wanted> wanted_;
  std::map<Wanted, uint32_t> numbers_;

  // These belong to the union that is being made, and `relation_` is being unfolded.
  size_t number_ = 0;
  std::map<RuleRelation, IdTriple> reached_;
  std::vector<RuleRelation> open_;
  RuleRelation relation_;
};

}  // namespace

std::optional<std::shared_ptr<const Unfolding>> UnfoldingCache::Find(const RuleRelation& relation) {
  const std::scoped_lock lock(mutex_);
  const auto found = kept_.find(relation);
  return found == kept_.end() ? std::nullopt : std::optional(found->second);
}

void UnfoldingCache::Add(const RuleRelation& relation, std::shared_ptr<const Unfolding> unfolding) {
  size_t sources = 1;
  for (size_t i = 0; unfolding != nullptr && i < unfolding->unions.size(); ++i)
    sources += unfolding->unions[i].sources.size() + unfolding->unions[i].joins.size();
  const std::scoped_lock lock(mutex_);
  if ((sources_ += sources) > kCachedSourcesMax) {
    kept_.clear();
    sources_ = sources;
  }
  kept_[relation] = std::move(unfolding);
}

StatusOr<std::shared_ptr<const Unfolding>> Unfold(const Ontology& ontology,
                                                  const RuleRelation& relation,
                                                  ExecContext* context) {
  if (ontology.HasRulesOfEquality()) return nullptr;
  if (auto known = ontology.unfoldings().Find(relation)) return *std::move(known);
  QR_ASSIGN_OR_RETURN(std::shared_ptr<const Unfolding> unfolding,
                      Unfolder(ontology, context).Run(relation));
  ontology.unfoldings().Add(relation, unfolding);
  return unfolding;
}

}  // namespace quadraft::sparql
