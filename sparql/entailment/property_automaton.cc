#include "sparql/entailment/property_automaton.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include "core/base/mutant.h"
#include "sparql/entailment/rule_edges.h"

namespace quadraft::sparql {
namespace {

// Each use of a property in a chain copies its automaton, so the size can be exponential.
constexpr size_t kAutomatonStatesMax = 4096, kAutomatonStepsMax = 1u << 15;
// These bound the recursion, through the cells of a chain's list and through nested properties.
constexpr size_t kChainLinksMax = 64, kNestedPropertiesMax = 64;
constexpr size_t kWorkPerRelation = 32;

using Relations = std::set<RuleRelation>;

// Every chain of pairs of the links is a pair of the relation that has this production.
struct Production {
  std::vector<RuleRelation> links;
  IdTriple axiom;
};

// Reads the productions of relations from the rules.
class PropertyGrammar {
 public:
  PropertyGrammar(const Ontology& ontology, ExecContext* context)
      : ontology_(ontology),
        context_(context),
        chain_class_(ontology.IdOfName("q:Chain")),
        empty_list_(ontology.IdOfName("rdf:nil")) {}

  // This becomes false at a rule of an unknown form, or at an error.
  bool is_possible() const { return is_possible_ && status_.ok(); }
  const Status& status() const { return status_; }

  // The links are properties, and not the cells of lists by which the rules follow a chain.
  const std::vector<Production>& ProductionsOf(const RuleRelation& relation) {
    status_.Update(context_->CountWork(kWorkPerRelation));
    const auto [known, is_new] = productions_.try_emplace(relation);
    if (!is_new) return known->second;
    for (Production& production : FromRules(relation)) {
      if (ReplaceCells(&production.links)) known->second.push_back(std::move(production));
    }
    return known->second;
  }

  // Returns the relations that have the same pairs, because each is a production of the other.
  Relations EquivalentsOf(const RuleRelation& relation) {
    std::multimap<RuleRelation, RuleRelation> wider;
    Relations below = {relation};
    for (std::vector open = {relation}; !open.empty() && is_possible();) {
      const RuleRelation one = open.back();
      open.pop_back();
      for (const Production& production : ProductionsOf(one)) {
        if (production.links.size() > 1) continue;
        wider.emplace(production.links[0], one);
        if (below.insert(production.links[0]).second) open.push_back(production.links[0]);
      }
    }
    Relations equivalents = {relation};
    for (std::vector open = {relation}; !open.empty();) {
      auto [link, end] = wider.equal_range(open.back());
      open.pop_back();
      for (; link != end; ++link) {
        if (equivalents.insert(link->second).second) open.push_back(link->second);
      }
    }
    return equivalents;
  }

 private:
  std::vector<Production> FromRules(const RuleRelation& relation) {
    std::vector<Production> productions;
    const IdTriple pattern = {store::kNoTerm, relation.predicate, store::kNoTerm};
    // The closure's own triples are in every graph.
    if (!ontology_.Match(pattern).empty()) is_possible_ = false;
    const auto take = [&](const RuleInstance& instance) {
      if (ReadsUnusedPredicate(instance, ontology_)) return true;
      std::vector<RuleRelation> links = LinksOf(instance, relation);
      is_possible_ = !links.empty();
      // The rules also try to go on from a chain's last link, with the empty list as a property.
      if (!std::ranges::contains(links, empty_list_, &RuleRelation::predicate))
        productions.push_back({std::move(links), instance.axiom});
      return is_possible_;
    };
    for (const DemandRule& rule : ontology_.rules()) {
      RuleInstance instance{rule};
      if (is_possible() && instance.Unify(rule.head, pattern))
        status_.Update(ForEachInstance(ontology_, instance, context_, take));
    }
    if (!is_possible()) productions.clear();
    return productions;
  }

  // Returns nothing unless the premises lead from the X of the conclusion to its Y.
  static std::vector<RuleRelation> LinksOf(const RuleInstance& instance,
                                           const RuleRelation& relation) {
    int at = instance.FreeVariableOf(instance.rule.head[relation.inverted ? 2 : 0]);
    const int y = instance.FreeVariableOf(instance.rule.head[relation.inverted ? 0 : 2]);
    if (instance.rule.needs_membership || y < 0 || at == y) return {};
    std::vector<RuleRelation> links;
    for (std::vector<const Atom*> rest = instance.DataPremises(); !rest.empty();) {
      const auto next = std::ranges::find_if(
          rest, [&](const Atom* premise) { return EdgeFrom(at, *premise, instance).has_value(); });
      if (next == rest.end() || at == y) return {};
      const RuleEdge edge = EdgeFrom(at, **next, instance).value_or(RuleEdge());
      rest.erase(next);
      at = edge.end;
      links.push_back(
          EndingLike(rest.empty() ? relation : RuleRelation{.between_nodes = true}, edge.relation));
    }
    return at == y ? links : std::vector<RuleRelation>();
  }

  // Returns false if the chain has a property without triples.
  bool ReplaceCells(std::vector<RuleRelation>* links) {
    for (size_t i = 0, cells = 0; i < links->size();) {
      const TermId predicate = (*links)[i].predicate;
      if (chain_class_ == store::kNoTerm ||
          ontology_.MatchPremise({predicate, ontology_.names().type, chain_class_}).empty()) {
        ++i;
        continue;
      }
      const std::vector<Production> rest = FromRules((*links)[i]);
      if (rest.size() > 1 || ++cells > kChainLinksMax ||
          store::TagOf(predicate) == store::IdTag::kIri) {
        is_possible_ = false;
      }
      if (rest.empty() || !is_possible()) return false;
      links->insert_range(links->erase(links->begin() + static_cast<ptrdiff_t>(i)), rest[0].links);
    }
    return true;
  }

  const Ontology& ontology_;
  ExecContext* const context_;
  const TermId chain_class_, empty_list_;
  std::map<RuleRelation, std::vector<Production>> productions_;
  bool is_possible_ = true;
  Status status_;
};

class AutomatonBuilder {
 public:
  AutomatonBuilder(const Ontology& ontology, ExecContext* context)
      : ontology_(ontology), grammar_(ontology, context) {}

  StatusOr<std::shared_ptr<const PropertyAutomaton>> Run(const RuleRelation& relation) {
    const uint32_t start = EntryOf(relation, {}, kFinal);
    QR_RETURN_IF_ERROR(grammar_.status());
    if (!is_possible()) return nullptr;
    return WithoutJumps(start);
  }

 private:
  static constexpr uint32_t kFinal = 0;
  // A JUMP leads to another state without reading a triple.
  struct State {
    std::vector<uint32_t> jumps;
    std::vector<std::pair<Unfolding::Source, uint32_t>> steps;
  };

  bool is_possible() const {
    return is_regular_ && grammar_.is_possible() && states_.size() <= kAutomatonStatesMax;
  }
  uint32_t NewState() {
    states_.emplace_back();
    return static_cast<uint32_t>(states_.size() - 1);
  }
  void AddJump(uint32_t from, uint32_t to) { states_[from].jumps.push_back(to); }

  // These return a state from which the pairs of a relation, or of a chain, lead to `exit`.
  uint32_t EntryOf(std::span<const RuleRelation> links, const IdTriple& axiom, uint32_t exit) {
    for (const RuleRelation& link : links | std::views::reverse) exit = EntryOf(link, axiom, exit);
    return exit;
  }

  uint32_t EntryOf(const RuleRelation& relation, const IdTriple& axiom, uint32_t exit) {
    if (const auto known = entries_.find({relation, exit}); known != entries_.end())
      return known->second;
    if (open_.contains(relation) || depth_ == kNestedPropertiesMax) is_regular_ = false;
    if (!is_possible()) return exit;
    const Relations own = grammar_.EquivalentsOf(relation);
    const uint32_t first = NewState(), last = NewState();
    AddJump(last, exit);
    open_.insert_range(own);
    ++depth_;
    // A subproperty without chains of its own needs no states.
    Relations reached = {relation};
    for (std::vector<Unfolding::Source> rest = {{relation, axiom}};
         !rest.empty() && is_possible();) {
      const Unfolding::Source one = rest.back();
      rest.pop_back();
      const std::vector<Production>& productions = grammar_.ProductionsOf(one.relation);
      const auto is_chain = [](const Production& production) {
        return production.links.size() > 1;
      };
      if (!own.contains(one.relation) && std::ranges::any_of(productions, is_chain)) {
        AddJump(first, EntryOf(one.relation, one.axiom, last));
        continue;
      }
      if (store::TagOf(one.relation.predicate) == store::IdTag::kIri &&
          !ontology_.IsUnused(one.relation.predicate)) {
        states_[first].steps.emplace_back(one, last);
      }
      for (const Production& production : productions) {
        if (is_chain(production)) {
          AddChain(production, own, first, last);
        } else if (reached.insert(production.links[0]).second) {
          rest.push_back({production.links[0], production.axiom});
        }
      }
    }
    --depth_;
    for (const RuleRelation& one : own) {
      open_.erase(one);
      entries_[{one, exit}] = first;
    }
    return first;
  }

  // A chain that begins or ends with its own property is a loop at the last or the first state.
  void AddChain(const Production& chain, const Relations& own, uint32_t first, uint32_t last) {
    const std::span<const RuleRelation> links = chain.links;
    const bool begins_with_own = own.contains(links.front());
    const bool ends_with_own = own.contains(links.back());
    if (begins_with_own && ends_with_own) {
      AddJump(last, EntryOf(links.subspan(1, links.size() - 2), chain.axiom, first));
    } else if (begins_with_own) {
      const uint32_t loop = QR_MUTANT("chain-loops-at-wrong-end") ? first : last;
      AddJump(loop, EntryOf(links.subspan(1), chain.axiom, loop));
    } else if (ends_with_own) {
      AddJump(first, EntryOf(links.first(links.size() - 1), chain.axiom, first));
    } else {
      AddJump(first, EntryOf(links, chain.axiom, last));
    }
  }

  // Keeps only the start and the states that a step leads to.
  std::shared_ptr<const PropertyAutomaton> WithoutJumps(uint32_t start) const {
    PropertyAutomaton out;
    std::vector<uint32_t> kept = {start};
    std::map<uint32_t, uint32_t> numbers = {{start, 0}};
    for (uint32_t number = 0; number < kept.size(); ++number) {
      std::set<uint32_t> reached = {kept[number]};
      for (std::vector rest = {kept[number]}; !rest.empty();) {
        const State& state = states_[rest.back()];
        rest.pop_back();
        for (const uint32_t next : state.jumps) {
          if (reached.insert(next).second) rest.push_back(next);
        }
        for (const auto& [source, next] : state.steps) {
          const auto [found, is_new] = numbers.try_emplace(next, kept.size());
          if (is_new) kept.push_back(next);
          out.steps[0].push_back({{number, found->second}, source});
        }
      }
      out.accepts.push_back(reached.contains(kFinal));
      if (out.steps[0].size() > kAutomatonStepsMax) return nullptr;
    }
    out.steps[1] = out.steps[0];
    for (const size_t side : {0, 1}) {
      std::ranges::stable_sort(out.steps[side], {}, [side](const PropertyAutomaton::Step& step) {
        return std::tie(step.states[side], step.source.relation);
      });
    }
    return std::make_shared<const PropertyAutomaton>(std::move(out));
  }

  const Ontology& ontology_;
  PropertyGrammar grammar_;
  std::vector<State> states_ = std::vector<State>(1);
  std::map<std::pair<RuleRelation, uint32_t>, uint32_t> entries_;
  // These are the relations whose automata are being built, and how deeply they nest.
  Relations open_;
  size_t depth_ = 0;
  bool is_regular_ = true;
};

}  // namespace

StatusOr<std::shared_ptr<const PropertyAutomaton>> BuildAutomaton(const Ontology& ontology,
                                                                  const RuleRelation& relation,
                                                                  ExecContext* context) {
  return AutomatonBuilder(ontology, context).Run(relation);
}

}  // namespace quadraft::sparql
