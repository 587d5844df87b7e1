#include "sparql/entailment/closure.h"

#include <limits>

#include "sparql/own_limit.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBytesPerTriple = 200;  // With its places in the set and the indexes.
constexpr size_t kTriplesPerCharge = 1024;
constexpr uint64_t kStepsPerCheck = 1u << 14;
constexpr uint32_t kNone = std::numeric_limits<uint32_t>::max();

bool IsNode(TermId id) { return store::TagOf(id) == store::IdTag::kIri || store::TagOf(id) == store::IdTag::kBlank; }

TermId ValueOf(const Slot& slot, const std::array<TermId, kRuleVariablesMax>& bindings) {
  return slot.variable < 0 ? slot.constant : bindings[static_cast<size_t>(slot.variable)];
}

Closure::Triple Ground(const Atom& atom, const std::array<TermId, kRuleVariablesMax>& bindings) {
  return {ValueOf(atom[0], bindings), ValueOf(atom[1], bindings), ValueOf(atom[2], bindings)};
}

// Binds what is free in `atom` to the terms of `triple`; false when they do not fit.
bool Unify(const Atom& atom, const Closure::Triple& triple, std::array<TermId, kRuleVariablesMax>* bindings) {
  for (size_t i = 0; i < 3; ++i) {
    const TermId value = ValueOf(atom[i], *bindings);
    if (value == store::kNoTerm) {
      (*bindings)[static_cast<size_t>(atom[i].variable)] = triple[i];
    } else if (value != triple[i]) {
      return false;
    }
  }
  return true;
}

}  // namespace

Status Closure::Add(const Triple& triple) {
  if ((!any_subject_ && !IsNode(triple[0])) || !listener_->Admits(triple)) return OkStatus();
  if (!known_.insert(triple).second) return OkStatus();
  if (all_.size() % kTriplesPerCharge == 0) {
    if (all_.size() + kTriplesPerCharge >= kNone) return OverOwnLimit("entailment: more than ", kNone, " triples follow");
    QR_RETURN_IF_ERROR(charge_.Add(kTriplesPerCharge * kBytesPerTriple));
  }
  all_.push_back(triple);
  return OkStatus();
}

Closure::Key Closure::KeyOf(Access access, const Triple& triple) {
  switch (access) {
    case Access::kPredicate: return {triple[1], store::kNoTerm};
    case Access::kPredicateSubject: return {triple[1], triple[0]};
    case Access::kPredicateObject: return {triple[1], triple[2]};
    case Access::kSubject: return {triple[0], store::kNoTerm};
    default: return {triple[2], store::kNoTerm};
  }
}

void Closure::AddToIndexes(uint32_t at) {
  const uint8_t wanted = rules_->IndexesFor(all_[at][1]);
  for (size_t i = 0; i < kIndexes; ++i) {
    if ((wanted >> i & 1) == 0) continue;
    const auto [last, fresh] = indexes_[i].last.try_emplace(KeyOf(static_cast<Access>(i), all_[at]), at);
    if (fresh) continue;
    indexes_[i].before.resize(at + 1, kNone);
    indexes_[i].before[at] = std::exchange(last->second, at);
  }
}

Status Closure::CountStep() {
  if (++steps_ % kStepsPerCheck != 0) return OkStatus();
  if (steps_ > kClosureStepsMax) return OverOwnLimit("entailment: more than ", kClosureStepsMax, " triples were looked at");
  return (*check_)();
}

Status Closure::Run(absl::FunctionRef<Status()> check) {
  check_ = &check;
  for (; taken_ < all_.size(); ++taken_) {
    if (indexed_ == taken_) AddToIndexes(indexed_++);
    const Triple triple = all_[taken_];
    QR_RETURN_IF_ERROR(listener_->OnTriple(triple, this));
    for (const RulePlan& plan : rules_->PlansFor(triple[1])) QR_RETURN_IF_ERROR(Fire(plan, triple));
    for (const RulePlan& plan : rules_->plans_for_any()) QR_RETURN_IF_ERROR(Fire(plan, triple));
  }
  return OkStatus();
}

Status Closure::Fire(const RulePlan& plan, const Triple& triple) {
  Bindings bindings{};
  QR_RETURN_IF_ERROR(CountStep());
  return Unify(plan.trigger, triple, &bindings) ? Match(plan, 0, bindings, triple) : OkStatus();
}

// As deep as a rule's body is long.
Status Closure::Match(const RulePlan& plan, size_t step, const Bindings& bindings, const Triple& last) {
  if (step == plan.steps.size()) {
    if (plan.head.empty()) return listener_->OnContradiction(plan.rule, last);
    for (const Atom& atom : plan.head) QR_RETURN_IF_ERROR(Add(Ground(atom, bindings)));
    return OkStatus();
  }
  const auto& [atom, access] = plan.steps[step];
  const Triple wanted = Ground(atom, bindings);
  // A rule with three premises may be triggered by its axiom, but the message should name an individual.
  const Triple& named = plan.steps.size() > 1 ? wanted : last;
  if (access == Access::kKnown) return known_.contains(wanted) ? Match(plan, step + 1, bindings, named) : OkStatus();
  const Index* const index = access == Access::kAll ? nullptr : &indexes_[static_cast<size_t>(access)];
  uint32_t at = taken_;
  if (index != nullptr) {
    const auto found = index->last.find(KeyOf(access, wanted));
    at = found == index->last.end() ? kNone : found->second;
  }
  while (at != kNone) {
    QR_RETURN_IF_ERROR(CountStep());
    Bindings deeper = bindings;
    if (Unify(atom, all_[at], &deeper)) QR_RETURN_IF_ERROR(Match(plan, step + 1, deeper, last));
    at = index == nullptr ? at - 1 : at < index->before.size() ? index->before[at] : kNone;  // 0 - 1 is kNone.
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
