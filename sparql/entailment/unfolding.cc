#include "sparql/entailment/unfolding.h"

#include <algorithm>
#include <utility>

#include "sparql/entailment/property_automaton.h"
#include "sparql/entailment/rule_edges.h"

namespace quadraft::sparql {
namespace {

// A query looks at each source of a class whose members it lists. Beyond this number, it is cheaper
// to start from the facts.
constexpr size_t kUnfoldedRelationsMax = 8192;
// A source takes 48 bytes, so the unfoldings of one compilation take at most 12 MB.
constexpr size_t kCachedSourcesMax = 1u << 18;

class Unfolder {
 public:
  Unfolder(const Ontology& ontology, ExecContext* context)
      : ontology_(ontology), context_(context) {}

  StatusOr<std::shared_ptr<const Unfolding>> Run(const RuleRelation& relation) {
    NumberOf(relation, /*of_pairs=*/relation.other == store::kNoTerm);
    for (; number_ < wanted_.size() && is_possible_; ++number_) QR_RETURN_IF_ERROR(AddUnion());
    if (wanted_[0].of_pairs && (!is_possible_ || out_.is_transitive)) {
      if (!is_possible_) out_ = {};
      QR_ASSIGN_OR_RETURN(out_.automaton, BuildAutomaton(ontology_, relation, context_));
      is_possible_ = out_.automaton != nullptr;
    }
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
    const auto take = [this](const RuleInstance& instance) {
      if (!Take(instance)) is_possible_ = false;
      return is_possible_;
    };
    while (!open_.empty() && is_possible_) {
      relation_ = open_.back();
      open_.pop_back();
      IdTriple pattern = {store::kNoTerm, relation_.predicate, relation_.other};
      if (relation_.inverted) std::swap(pattern[0], pattern[2]);
      // The closure's own triples are in every graph.
      if (!ontology_.Match(pattern).empty()) is_possible_ = false;
      for (const DemandRule& rule : ontology_.rules()) {
        RuleInstance instance{rule};
        if (is_possible_ && instance.Unify(rule.head, pattern))
          QR_RETURN_IF_ERROR(ForEachInstance(ontology_, instance, context_, take));
      }
    }
    for (const auto& [relation, axiom] : reached_) {
      if (store::TagOf(relation.predicate) == store::IdTag::kIri && !IsRuleId(relation.other))
        out_.unions.back().sources.push_back({relation, axiom});
    }
    return OkStatus();
  }

  // Adds what the instance contributes to `relation_`. Returns false if it has no known form.
  bool Take(const RuleInstance& instance) {
    const DemandRule& rule = instance.rule;
    const std::vector<const Atom*> premises = instance.DataPremises();
    if (ReadsUnusedPredicate(instance, ontology_)) return true;
    const int x = instance.FreeVariableOf(rule.head[relation_.inverted ? 2 : 0]);
    const int y = instance.FreeVariableOf(rule.head[relation_.inverted ? 0 : 2]);
    if (rule.is_transitivity) return TakeTransitivity();
    if (rule.needs_membership || premises.empty() || premises.size() > 2 || x == y) return false;
    if (y < 0 && relation_.other == store::kNoTerm) return false;
    if (premises.size() == 2) return y < 0 && TakeJoin(instance, x, *premises[0], *premises[1]);
    const std::optional<RuleEdge> edge = EdgeFrom(x, *premises[0], instance);
    if (!edge || (y >= 0 && edge->end != y)) return false;
    // A literal is the subject of no triple.
    if (relation_.inverted && y < 0 && !IsNodeId(relation_.other)) return true;
    Reach(y >= 0 ? EndingLike(relation_, edge->relation) : edge->relation, instance.axiom);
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

  bool TakeJoin(const RuleInstance& instance, int x, const Atom& one, const Atom& other) {
    if (wanted_[number_].of_pairs || relation_.inverted) return false;
    for (const auto& [first, second] : {std::pair(&one, &other), std::pair(&other, &one)}) {
      const std::optional<RuleEdge> start = EdgeFrom(x, *first, instance);
      if (!start) continue;
      const bool follows = start->end >= 0;
      const std::optional<RuleEdge> test = EdgeFrom(follows ? start->end : x, *second, instance);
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

std::optional<std::shared_ptr<const Unfolding>> UnfoldingCache::Find(const Key& key) {
  const std::scoped_lock lock(mutex_);
  const auto found = kept_.find(key);
  return found == kept_.end() ? std::nullopt : std::optional(found->second);
}

void UnfoldingCache::Add(const Key& key, std::shared_ptr<const Unfolding> unfolding) {
  size_t sources = 1;
  for (size_t i = 0; unfolding != nullptr && i < unfolding->unions.size(); ++i)
    sources += unfolding->unions[i].sources.size() + unfolding->unions[i].joins.size();
  if (unfolding != nullptr && unfolding->automaton != nullptr)
    sources += 2 * unfolding->automaton->steps[0].size();
  const std::scoped_lock lock(mutex_);
  if ((sources_ += sources) > kCachedSourcesMax) {
    kept_.clear();
    sources_ = sources;
  }
  kept_[key] = std::move(unfolding);
}

StatusOr<std::shared_ptr<const Unfolding>> Unfold(const Ontology& ontology,
                                                  const RuleRelation& relation,
                                                  ExecContext* context) {
  if (ontology.HasRulesOfEquality()) return nullptr;
  const UnfoldingCache::Key key = {ontology.fitting(), relation};
  if (auto known = ontology.unfoldings().Find(key)) return *std::move(known);
  QR_ASSIGN_OR_RETURN(std::shared_ptr<const Unfolding> unfolding,
                      Unfolder(ontology, context).Run(relation));
  ontology.unfoldings().Add(key, unfolding);
  return unfolding;
}

}  // namespace quadraft::sparql
