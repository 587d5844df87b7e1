#include "sparql/entailment/derivation.h"

#include <algorithm>
#include <bit>

#include "core/base/mutant.h"
#include "sparql/entailment/axioms.h"
#include "sparql/entailment/unfolded_goal.h"
#include "sparql/own_limit.h"

namespace quadraft::sparql {
namespace {

// These include the entries in the hash tables.
constexpr size_t kBytesPerFact = 200, kBytesPerGoal = 96, kBytesPerWaiter = 160;
constexpr size_t kChargeStepBytes = 16u << 10;
// Facts, goals and waiters have numbers of 32 bits.
constexpr size_t kDerivationBytesMax = size_t{UINT32_MAX} * kBytesPerGoal;

constexpr size_t kWithPredicate = 2, kWithAll = 7;
// The cost of a goal by its shape, in matches of a premise in the ontology.
constexpr uint64_t kScanCost = uint64_t{1} << 32;
constexpr uint64_t kGoalCosts[] = {4 * kScanCost, 8, 2 * kScanCost, 2, 16, 4, 12, 1};
// A class may have very many instances, but fewer than a predicate has triples.
constexpr uint64_t kInstancesCost = kScanCost / 2;

size_t ShapeOf(const IdTriple& pattern) {
  size_t shape = 0;
  for (size_t i = 0; i < 3; ++i) shape |= size_t{pattern[i] != store::kNoTerm} << i;
  return shape;
}

// `predicate` is that of the premise in the ids of the ontology, or kNoTerm for a variable.
uint64_t CostOfGoal(const IdTriple& goal, TermId predicate, const Ontology::Names& names) {
  const bool has_subject = goal[0] != store::kNoTerm, has_object = goal[2] != store::kNoTerm;
  // Few terms have aliases. Any other premise of eq-rep-p would read all neighbours of a subject.
  if (predicate == names.same) return has_subject || has_object ? 1 : kScanCost;
  // The other relations of the rules are like types, whose objects belong to the ontology.
  const bool is_type = predicate == names.type || IsRuleId(predicate);
  if (is_type && !has_subject && has_object) return kInstancesCost;
  return kGoalCosts[ShapeOf(goal)] + 1;
}

IdTriple Masked(IdTriple triple, size_t shape) {
  for (size_t i = 0; i < 3; ++i) {
    if ((shape >> i & 1) == 0) triple[i] = store::kNoTerm;
  }
  return triple;
}

// A variable predicate does not stand for the relations that only rules know.
bool ShapeFits(size_t shape, const IdTriple& triple) {
  return (shape & kWithPredicate) != 0 || !IsRuleId(triple[1]);
}

// Binds the variables of `atom` to the given terms of `triple`. Returns false if one is bound to
// another term. It does not look at the atom's constants.
bool BindVariables(const Atom& atom, const IdTriple& triple, RuleBindings* bindings) {
  for (size_t i = 0; i < 3; ++i) {
    if (atom[i].variable < 0 || triple[i] == store::kNoTerm) continue;
    TermId& bound = (*bindings)[static_cast<size_t>(atom[i].variable)];
    if (bound != store::kNoTerm && bound != triple[i]) return false;
    bound = triple[i];
  }
  return true;
}

// `own` is the goal in the ids of the ontology.
bool ConstantsFit(const Atom& head, const IdTriple& goal, const IdTriple& own) {
  for (size_t i = 0; i < 3; ++i) {
    if (head[i].variable >= 0) continue;
    if (goal[i] == store::kNoTerm ? IsRuleId(head[i].constant) : head[i].constant != own[i])
      return false;
  }
  return true;
}

// Returns true if the axiom, as the match of `premise`, lets a rule read a predicate without
// triples. If terms may be equal, only the search for aliases spares it, since it may be an alias.
bool NamesUnusedPredicate(const DemandRule& rule, const Atom& premise, const IdTriple& axiom,
                          const Ontology& ontology) {
  if (rule.head[1].constant != ontology.names().same && ontology.HasRulesOfEquality()) return false;
  for (size_t i = 0; i < 3; ++i) {
    if (premise[i].variable < 0 || !ontology.IsUnused(axiom[i])) continue;
    const auto has_it = [&](const Atom& atom) { return atom[1].variable == premise[i].variable; };
    if (std::ranges::any_of(rule.body, has_it)) return true;
  }
  return false;
}

bool IsRdfTriple(const IdTriple& triple) {
  return store::TagOf(triple[1]) == store::IdTag::kIri && !IsRuleId(triple[2]);
}

}  // namespace

Status Derivation::Solve(const IdTriple& pattern) {
  QR_RETURN_IF_ERROR(status_);
  const StatusOr<IdTriple> goal = aliases_.Represent(pattern);
  status_ = goal.ok() ? Demand(*goal, kTriples).status() : goal.status();
  if (status_.ok()) status_ = Saturate(*goal);
  return status_;
}

Status Derivation::ForEach(const IdTriple& pattern, StoredTriples::Use use) {
  QR_RETURN_IF_ERROR(Solve(pattern));
  QR_ASSIGN_OR_RETURN(const IdTriple goal, aliases_.Represent(pattern));
  const auto use_if_rdf = [&](const IdTriple& one) {
    return IsRdfTriple(one) ? use(one) : OkStatus();
  };
  return ForEachFact(goal, [&](const IdTriple& fact) {
    return aliases_.ForEachSpelling(fact, pattern, use_if_rdf);
  });
}

StatusOr<bool> Derivation::HasAlias(TermId term) {
  if (!ontology_.HasRulesOfEquality()) return false;
  QR_ASSIGN_OR_RETURN(const IdTriple goal,
                      aliases_.Represent({term, ontology_.names().same, store::kNoTerm}));
  QR_RETURN_IF_ERROR(Solve(goal));
  bool found = false;
  const auto note = [&](const IdTriple& fact) {
    found = found || fact[0] != term || (fact[2] != store::kNoTerm && fact[2] != term);
    return OkStatus();
  };
  QR_RETURN_IF_ERROR(aliases_.ForEachSpelling(goal, {}, note));
  QR_RETURN_IF_ERROR(ForEachFact(goal, note));
  return found;
}

StatusOr<std::vector<TermId>> Derivation::TermsWithAliases() {
  const IdTriple goal = {store::kNoTerm, ontology_.names().same, store::kNoTerm};
  QR_RETURN_IF_ERROR(Solve(goal));
  std::vector<TermId> terms;
  absl::flat_hash_set<TermId> seen;
  const auto add = [&](const IdTriple& spelled) {
    terms.push_back(spelled[0]);
    return OkStatus();
  };
  QR_RETURN_IF_ERROR(ForEachFact(goal, [&](const IdTriple& fact) {
    return seen.insert(fact[0]).second ? aliases_.ForEachSpelling({fact[0]}, {}, add) : OkStatus();
  }));
  return terms;
}

Status Derivation::Saturate(const IdTriple& pattern) {
  // Goals come first, so that a wide one can spare the narrow ones that facts would raise.
  while (expanded_ < goals_.size() || taken_ < facts_.size()) {
    if (expanded_ == goals_.size()) {
      QR_RETURN_IF_ERROR(TakeNextFact());
      continue;
    }
    const auto [goal, wanted] = goals_[expanded_++];
    const bool is_further_alias =
        IsRuleId(goal[1]) && goal[0] != pattern[0] && goal[2] != pattern[0];
    if (QR_MUTANT("same-as-one-step") && is_further_alias) continue;
    if (GoalOver({goal, wanted}, /*strictly=*/true) == kEnd)
      QR_RETURN_IF_ERROR(Expand(goal, wanted));
  }
  solved_ = expanded_;
  used_bytes_ -= waiters_.size() * kBytesPerWaiter;
  waiters_.clear();
  last_waiter_.clear();
  waiter_shapes_ = 0;
  return OkStatus();
}

Status Derivation::Charge(size_t bytes) {
  used_bytes_ += bytes;
  if (used_bytes_ <= charge_.bytes()) return OkStatus();
  if (used_bytes_ > kDerivationBytesMax)
    return OverOwnLimit("inference needs more than ", kDerivationBytesMax, " bytes");
  // The steps grow, because a query may have a small derivation for each of many graphs.
  return charge_.Set(used_bytes_ + std::min(used_bytes_, kChargeStepBytes));
}

uint32_t Derivation::GoalOver(const Goal& goal, bool strictly) const {
  const auto& [pattern, wanted] = goal;
  const size_t own = ShapeOf(pattern);
  uint32_t earliest = kEnd;
  for (size_t shape = 0; shape < kShapes; ++shape) {
    if ((goal_shapes_ >> shape & 1) == 0 || (shape & ~own) != 0) continue;
    if (!ShapeFits(shape, pattern)) continue;
    for (size_t kind = kTriples; kind <= wanted; ++kind) {
      if (strictly && shape == own && kind == wanted) continue;
      const auto found = goal_numbers_[kind].find(Masked(pattern, shape));
      if (found != goal_numbers_[kind].end()) earliest = std::min(earliest, found->second);
    }
  }
  return earliest;
}

StatusOr<bool> Derivation::Demand(const IdTriple& pattern, Wanted wanted) {
  const auto [subject, predicate, object] = pattern;
  const bool needs_node = predicate == ontology_.names().same;
  if ((subject != store::kNoTerm && !IsNodeId(subject)) || IsRuleId(object) ||
      (needs_node && object != store::kNoTerm && !IsNodeId(object))) {
    return true;
  }
  if (const uint32_t goal = GoalOver({pattern, wanted}, /*strictly=*/false); goal != kEnd)
    return goal < solved_;
  for (const TermId node : {subject, object}) {
    if (!needs_node || node == store::kNoTerm) continue;
    QR_ASSIGN_OR_RETURN(const bool may_have_alias, terms_.MayHaveAlias(node));
    if (!may_have_alias) return true;
  }
  QR_RETURN_IF_ERROR(Charge(kBytesPerGoal));
  goal_numbers_[wanted].emplace(pattern, static_cast<uint32_t>(goals_.size()));
  goals_.push_back({pattern, wanted});
  goal_shapes_ |= 1u << ShapeOf(pattern);
  return false;
}

Status Derivation::AddGivenFacts(const IdTriple& goal) {
  IdTriple wanted = goal;
  if (goal[1] == ontology_.names().stored_same_as) {
    QR_ASSIGN_OR_RETURN(const bool is_settled,
                        aliases_.IsSettled(goal[0] != store::kNoTerm ? goal[0] : goal[2]));
    if (is_settled) return OkStatus();
    QR_ASSIGN_OR_RETURN(wanted[1], terms_.FromOntology(ontology_.names().same_as));
  }
  const auto add = [&](const IdTriple& triple) -> Status {
    has_read_any_ = true;
    QR_ASSIGN_OR_RETURN(
        const IdTriple fact,
        aliases_.Represent({triple[0], IsRuleId(goal[1]) ? goal[1] : triple[1], triple[2]}));
    return AddFact(fact);
  };
  return aliases_.ForEachSpelling(wanted, {}, [&](const IdTriple& pattern) {
    const bool may_be_stored =
        pattern[1] == store::kNoTerm || store::TagOf(pattern[1]) == store::IdTag::kIri;
    return may_be_stored ? stored_->ForEach(graphs_, pattern, add) : OkStatus();
  });
}

// The rules would raise a goal for each node on the way, and each of those for its own ways.
StatusOr<bool> Derivation::FollowAutomaton(const IdTriple& goal) {
  if (store::TagOf(goal[1]) != store::IdTag::kIri || ShapeOf(goal) == kWithPredicate ||
      ontology_.regime() != Entailment::kOwlRlOnDemand) {
    return false;
  }
  QR_ASSIGN_OR_RETURN(const TermId own, terms_.ToOntology(goal[1]));
  if (own == store::kNoTerm || own == ontology_.names().type) return false;
  QR_ASSIGN_OR_RETURN(auto unfolding, Unfold(ontology_, {own}, stored_->context()));
  if (unfolding == nullptr || unfolding->automaton == nullptr) return false;
  QR_RETURN_IF_ERROR(UnfoldedGoal(std::move(unfolding), stored_, terms_, graphs_)
                         .ForEachPair(goal, [this](const IdTriple& triple) {
                           has_read_any_ = true;
                           return AddFact(triple);
                         }));
  return true;
}

Status Derivation::Expand(const IdTriple& goal, Wanted wanted) {
  if (wanted == kTriples) {
    QR_ASSIGN_OR_RETURN(const bool is_answered, FollowAutomaton(goal));
    if (is_answered) return OkStatus();
  }
  QR_RETURN_IF_ERROR(AddGivenFacts(goal));
  // A goal without variables needs no second proof.
  if (goal[1] == ontology_.names().stored_same_as || known_.contains(goal)) return OkStatus();
  IdTriple own{};
  for (size_t i = 0; i < 3; ++i) {
    if (goal[i] == store::kNoTerm) continue;
    QR_ASSIGN_OR_RETURN(own[i], terms_.ToOntology(goal[i]));
  }
  const size_t shape = ShapeOf(goal);
  for (const IdTriple& axiom :
       ShapeOf(own) == shape ? ontology_.Match(own) : std::span<const IdTriple>()) {
    if (!ShapeFits(shape, axiom) || IsRuleId(axiom[2])) continue;
    QR_ASSIGN_OR_RETURN(const IdTriple fact, FromOntology(axiom));
    QR_RETURN_IF_ERROR(AddFact(fact));
  }
  for (const DemandRule& rule : ontology_.rules()) {
    if (rule.is_transitivity && wanted == kLinks) continue;
    RuleBindings bindings{};
    if (!ConstantsFit(rule.head, goal, own) || !BindVariables(rule.head, goal, &bindings)) continue;
    QR_RETURN_IF_ERROR(Continue(rule, (1u << rule.body.size()) - 1, bindings, wanted));
  }
  return OkStatus();
}

Status Derivation::AddFact(const IdTriple& triple) {
  const bool is_alias = triple[1] == ontology_.names().same;
  if (!IsNodeId(triple[0]) || (is_alias && !IsNodeId(triple[2]))) return OkStatus();
  if (!known_.insert(triple).second) return OkStatus();
  if (facts_.size() == facts_max_) return absl::OutOfRangeError("too many facts");
  facts_.push_back(triple);
  if (is_alias && !has_met_new_alias_) {
    QR_ASSIGN_OR_RETURN(has_met_new_alias_, IsNewAlias(triple, /*of_any_term=*/false));
  }
  return Charge(kBytesPerFact);
}

void Derivation::AddToIndex(size_t shape, uint32_t fact) {
  FactIndex& index = indexes_[shape];
  uint32_t before = kEnd;
  if (ShapeFits(shape, facts_[fact])) {
    before = std::exchange(index.last.try_emplace(Masked(facts_[fact], shape), kEnd).first->second,
                           fact);
  }
  index.before.push_back(before);
}

// A waiter that is added meanwhile finds the fact in the indexes.
Status Derivation::TakeNextFact() {
  const uint32_t number = taken_++;
  const IdTriple fact = facts_[number];
  for (size_t shape = 0; shape < kShapes; ++shape) {
    if (indexes_[shape].built) AddToIndex(shape, number);
  }
  for (size_t shape = 0; shape < kShapes; ++shape) {
    if ((waiter_shapes_ >> shape & 1) == 0 || !ShapeFits(shape, fact)) continue;
    const auto found = last_waiter_.find(Masked(fact, shape));
    for (uint32_t at = found == last_waiter_.end() ? kEnd : found->second; at != kEnd;) {
      const Waiter waiter = waiters_[at];
      QR_RETURN_IF_ERROR(Resume(waiter, fact));
      at = waiter.before;
    }
  }
  return OkStatus();
}

Status Derivation::ForEachFact(const IdTriple& pattern, StoredTriples::Use use) {
  const size_t shape = ShapeOf(pattern);
  if (shape == kWithAll) return known_.contains(pattern) ? use(pattern) : OkStatus();
  FactIndex& index = indexes_[shape];
  if (!std::exchange(index.built, true)) {
    for (uint32_t fact = 0; fact < taken_; ++fact) AddToIndex(shape, fact);
  }
  const auto found = index.last.find(pattern);
  for (uint32_t at = found == index.last.end() ? kEnd : found->second; at != kEnd;
       at = index.before[at]) {
    // The call may move the facts.
    const IdTriple fact = facts_[at];
    QR_RETURN_IF_ERROR(use(fact));
  }
  return OkStatus();
}

StatusOr<IdTriple> Derivation::FromOntology(const IdTriple& triple) {
  IdTriple in_view;
  for (size_t i = 0; i < 3; ++i) {
    QR_ASSIGN_OR_RETURN(in_view[i], terms_.FromOntology(triple[i]));
  }
  return in_view;
}

StatusOr<IdTriple> Derivation::Instantiate(const Atom& atom, const RuleBindings& bindings) {
  IdTriple pattern;
  for (size_t i = 0; i < 3; ++i) {
    if (atom[i].variable >= 0) {
      pattern[i] = bindings[static_cast<size_t>(atom[i].variable)];
    } else {
      QR_ASSIGN_OR_RETURN(pattern[i], terms_.FromOntology(atom[i].constant));
    }
  }
  return pattern;
}

StatusOr<std::span<const IdTriple>> Derivation::MatchInOntology(const Atom& atom,
                                                                const RuleBindings& bindings) {
  IdTriple pattern = {atom[0].constant, atom[1].constant, atom[2].constant};
  for (size_t i = 0; i < 3; ++i) {
    const TermId bound =
        atom[i].variable < 0 ? store::kNoTerm : bindings[static_cast<size_t>(atom[i].variable)];
    if (bound == store::kNoTerm) continue;
    QR_ASSIGN_OR_RETURN(pattern[i], terms_.ToOntology(bound));
    if (pattern[i] == store::kNoTerm) return std::span<const IdTriple>();
  }
  return ontology_.MatchPremise(pattern);
}

// Aliases are sought for every term of an answer, so their rules read the ontology first. They then
// look only at the few properties that can make terms equal.
StatusOr<Derivation::Choice> Derivation::Choose(const DemandRule& rule, uint32_t open,
                                                const RuleBindings& bindings) {
  const Ontology::Names& names = ontology_.names();
  const bool ontology_first =
      rule.head[1].constant == names.same && (open & rule.ontology_premises) != 0;
  Choice best;
  for (uint32_t i = 0; i < rule.body.size() && best.cost > 0; ++i) {
    if ((open >> i & 1) == 0) continue;
    Choice choice{.premise = i};
    if ((rule.ontology_premises >> i & 1) != 0) {
      QR_ASSIGN_OR_RETURN(choice.matches, MatchInOntology(rule.body[i], bindings));
      choice.cost = choice.matches.size();
    } else if (!ontology_first) {
      QR_ASSIGN_OR_RETURN(const IdTriple pattern, Instantiate(rule.body[i], bindings));
      choice.cost = CostOfGoal(pattern, rule.body[i][1].constant, names);
      // The facts that yield axioms are fewer than the aliases of a whole graph.
      if (seeks_axioms_ && pattern == IdTriple{store::kNoTerm, names.same, store::kNoTerm})
        choice.cost = kGoalCosts[0] + 2;
    }
    if (choice.cost < best.cost) best = choice;
  }
  return best;
}

// It is as deep as a rule's body is long.
Status Derivation::Continue(const DemandRule& rule, uint32_t open, const RuleBindings& bindings,
                            Wanted wanted) {
  QR_RETURN_IF_ERROR(stored_->context()->CountWork(kWorkPerRuleStep));
  if (open == 0) return Conclude(rule, bindings, wanted);
  QR_ASSIGN_OR_RETURN(const Choice choice, Choose(rule, open, bindings));
  Waiter waiter{&rule, bindings, choice.premise, open & ~(1u << choice.premise), kEnd, wanted};
  if ((rule.ontology_premises >> choice.premise & 1) != 0) {
    for (const IdTriple& axiom : choice.matches) {
      if (NamesUnusedPredicate(rule, rule.body[choice.premise], axiom, ontology_)) continue;
      IdTriple fact{};
      for (size_t i = 0; i < 3; ++i) {
        if (rule.body[choice.premise][i].variable < 0) continue;
        QR_ASSIGN_OR_RETURN(fact[i], terms_.FromOntology(axiom[i]));
      }
      QR_RETURN_IF_ERROR(Resume(waiter, fact));
    }
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const IdTriple pattern, Instantiate(rule.body[choice.premise], bindings));
  const bool extends = rule.is_transitivity && (waiter.open & ~rule.ontology_premises) == 0;
  const bool copies_link =
      wanted == kLinks && rule.keeps_chains && rule.body[choice.premise][1].variable >= 0;
  QR_ASSIGN_OR_RETURN(const bool complete,
                      Demand(pattern, extends || copies_link ? kLinks : kTriples));
  if (!complete) {
    QR_RETURN_IF_ERROR(Charge(kBytesPerWaiter));
    uint32_t& last = last_waiter_.try_emplace(pattern, kEnd).first->second;
    waiter.before = std::exchange(last, static_cast<uint32_t>(waiters_.size()));
    waiters_.push_back(waiter);
    waiter_shapes_ |= 1u << ShapeOf(pattern);
  }
  return ForEachFact(pattern, [&](const IdTriple& fact) { return Resume(waiter, fact); });
}

Status Derivation::Resume(const Waiter& waiter, const IdTriple& fact) {
  RuleBindings bindings = waiter.bindings;
  if (!BindVariables(waiter.rule->body[waiter.premise], fact, &bindings)) return OkStatus();
  return Continue(*waiter.rule, waiter.open, bindings, waiter.wanted);
}

Status Derivation::Conclude(const DemandRule& rule, const RuleBindings& bindings, Wanted wanted) {
  if (rule.needs_membership) {
    const TermId predicate = bindings[static_cast<size_t>(rule.body[0][1].variable)];
    QR_ASSIGN_OR_RETURN(const bool fires, IsMembership(predicate));
    if (!fires) return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(const IdTriple fact, Instantiate(rule.head, bindings));
  if (wanted == kAxioms && IsNodeId(fact[0]) && IsRdfTriple(fact)) axioms_.insert(fact);
  if (stored_->context()->limits().measure) QR_RETURN_IF_ERROR(CountForAxiom(rule, bindings));
  return AddFact(fact);
}

// The first premise in the ontology names the axiom, in all rules that users' axioms fire.
Status Derivation::CountForAxiom(const DemandRule& rule, const RuleBindings& bindings) {
  if (rule.ontology_premises == 0) return OkStatus();
  const Atom& premise = rule.body[static_cast<size_t>(std::countr_zero(rule.ontology_premises))];
  QR_ASSIGN_OR_RETURN(const auto axioms, MatchInOntology(premise, bindings));
  return axioms.empty() ? OkStatus() : stored_->CountForAxiom(terms_, axioms.front(), 1);
}

StatusOr<bool> Derivation::IsMembership(TermId predicate) {
  if (const auto known = memberships_.find(predicate); known != memberships_.end())
    return known->second;
  QR_ASSIGN_OR_RETURN(const rdf::Term term, stored_->terms().Lookup(predicate));
  return memberships_[predicate] = IsMembershipProperty(term);
}

}  // namespace quadraft::sparql
