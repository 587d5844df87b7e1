#include "sim/sites/convergence.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include "core/merge/dot.h"
#include "core/merge/hash_tree.h"

namespace quadraft::sim::sites {
namespace {

const VectorEntries& EntriesAt(const StoredVector& vector, uint32_t leaf) {
  return std::prev(vector.upper_bound(leaf))->second;
}

uint64_t EntryOf(const VectorEntries& entries, uint64_t site) {
  const auto found = entries.find(site);
  return found == entries.end() ? 0 : found->second;
}

bool MustStop(const CopyHistory& copy) {
  return copy.descent == Descent::kStopped || copy.descent == Descent::kOutdated;
}

// Returns true if `vector` has the name `site` above `since`, or covers a state that has.
bool TellsOfLaterWrite(const StoredVector& vector, uint64_t site, uint64_t since,
                       std::span<const CopyHistory> copies) {
  for (const auto& [leaf, entries] : vector) {
    if (EntryOf(entries, site) > since) return true;
    for (const CopyHistory& other : copies) {
      for (const CopyState& state : other.states) {
        if (other.name == site || state.timestamp > EntryOf(entries, other.name)) break;
        if (EntryOf(EntriesAt(state.vector, leaf), site) > since) return true;
      }
    }
  }
  return false;
}

// Returns the timestamp before the first write of `copy` after that state, or zero without one.
uint64_t BeforeFirstWriteAfter(const CopyHistory& copy, size_t state) {
  for (size_t i = state + 1; i < copy.states.size(); ++i) {
    if (!copy.states[i].edits.empty()) return copy.states[i].timestamp - 1;
  }
  return 0;
}

bool KnownBy(const std::map<size_t, size_t>& since, size_t insert, size_t state) {
  const auto found = since.find(insert);
  return found != since.end() && found->second <= state;
}

bool IsTwin(const CopyHistory& copy, Duration now) {
  return copy.descent == Descent::kTwin || (copy.twinned && now > *copy.twinned);
}

// This restates the three policies.
std::set<Fact> FactsShownBy(const std::set<StoredDot>& dots) {
  std::set<Fact> shown;
  std::map<Property, int64_t> sums;
  std::map<Property, std::tuple<uint64_t, uint64_t, int64_t>> latest;
  for (const StoredDot& dot : dots) {
    const auto& [property, value] = dot.fact;
    if (property.predicate == Predicate::kAll) shown.insert(dot.fact);
    if (property.predicate == Predicate::kSum) sums[property] += value;
    if (property.predicate == Predicate::kLast)
      latest[property] = std::max(latest[property], {dot.wall_us, dot.site, value});
  }
  for (const auto& [property, last] : latest) shown.insert({property, std::get<2>(last)});
  for (const auto& [property, sum] : sums) {
    if (sum != 0) shown.insert({property, sum});
  }
  return shown;
}

const Property& PropertyOf(const Fact& fact) { return fact.property; }
const Property& PropertyOf(const StoredDot& dot) { return dot.fact.property; }

// Returns an element of `all` that is neither in `others` nor in doubt.
template <typename T>
const T* FirstMissing(const std::set<T>& all, const std::set<T>& others,
                      const std::set<Property>& in_doubt) {
  for (const T& one : all) {
    if (!others.contains(one) && !in_doubt.contains(PropertyOf(one))) return &one;
  }
  return nullptr;
}

std::string TextOfDot(const StoredDot& dot) {
  return StrCat("the insert of ", TextOf(dot.fact), " by site ", merge::HexOf(dot.site), " at ",
                dot.timestamp);
}

}  // namespace

ConvergenceChecker::ConvergenceChecker(const std::vector<CopyHistory>* copies, bool whole_rounds)
    : copies_(*copies), whole_rounds_(whole_rounds), knowledge_(copies->size()) {}

std::string ConvergenceChecker::Place(CopyPosition at) const {
  return StrCat(copies_[at.copy].label, " (", merge::HexOf(copies_[at.copy].name),
                ") at timestamp ", StateAt(at).timestamp);
}

Status ConvergenceChecker::CheckNames() {
  for (size_t i = 0; i < copies_.size(); ++i) {
    const CopyHistory& copy = copies_[i];
    if (MustStop(copy) || copy.descent == Descent::kTwin) continue;
    if (const auto [owner, fresh] = owners_.emplace(copy.name, i); !fresh) {
      return Internal("site names: a name is used twice: ", copy.label, " has that of ",
                      copies_[owner->second].label);
    }
  }
  return OkStatus();
}

Status ConvergenceChecker::CheckStates() {
  QR_RETURN_IF_ERROR(CheckNames());
  // A transaction may commit after one with a later timestamp, but no round reads between the two.
  std::vector<std::tuple<Duration, size_t, size_t>> order;
  for (size_t copy = 0; copy < copies_.size(); ++copy) {
    Duration readable{0};
    for (size_t state = 0; state < copies_[copy].states.size(); ++state) {
      readable = std::max(readable, StateAt({copy, state}).committed);
      order.emplace_back(readable, copy, state);
    }
  }
  std::ranges::sort(order);
  for (const auto& [readable, copy, state] : order) QR_RETURN_IF_ERROR(CheckState({copy, state}));
  return OkStatus();
}

Status ConvergenceChecker::CheckState(CopyPosition at) {
  const CopyHistory& copy = copies_[at.copy];
  const CopyState& state = StateAt(at);
  if (at.state == 0 && copy.origin) Inherit(at.copy, *copy.origin);
  const CopyState empty;
  const CopyState& before = at.state > 0  ? copy.states[at.state - 1]
                            : copy.origin ? StateAt(*copy.origin)
                                          : empty;
  QR_RETURN_IF_ERROR(CheckVector(at, before));
  if (IsTwin(copy, state.committed)) PutInDoubt(state, before);
  if (state.edits.empty()) {
    HearOfInserts(at);
    HearOfDeletes(at);
  }
  QR_RETURN_IF_ERROR(ApplyEdits(at));
  uint64_t newest_own = 0;
  for (const StoredDot& dot : state.dots) {
    if (dot.site == copy.name) newest_own = std::max(newest_own, dot.timestamp);
  }
  for (auto& [insert, entry] : knowledge_[at.copy].own_deletes) entry = std::min(entry, newest_own);
  QR_RETURN_IF_ERROR(Compare(at));
  return CheckErased(at);
}

void ConvergenceChecker::Inherit(size_t copy, CopyPosition origin) {
  for (const auto since : {&Knowledge::heard, &Knowledge::deleted}) {
    for (const auto& [insert, state] : knowledge_[origin.copy].*since) {
      if (state <= origin.state) (knowledge_[copy].*since)[insert] = 0;
    }
  }
}

Status ConvergenceChecker::CheckVector(CopyPosition at, const CopyState& before) const {
  const StoredVector& vector = StateAt(at).vector;
  if (vector == before.vector) return OkStatus();
  const CopyHistory& copy = copies_[at.copy];
  const bool is_old_round =
      copy.descent == Descent::kOutdated && copy.origin &&
      !TellsOfLaterWrite(vector, copy.name,
                         BeforeFirstWriteAfter(copies_[copy.origin->copy], copy.origin->state),
                         copies_);
  if (MustStop(copy) && !is_old_round)
    return Internal("stopped sites: a site that must stop has merged: ", Place(at));
  if (whole_rounds_ && vector.size() > 1)
    return Internal("convergence: a small round is not one transaction: ", Place(at));
  for (const StoredVector* const ranges : {&vector, &before.vector}) {
    for (const auto& [leaf, unused] : *ranges) {
      for (const auto& [site, timestamp] : EntriesAt(before.vector, leaf)) {
        if (EntryOf(EntriesAt(vector, leaf), site) >= timestamp) continue;
        return Internal("convergence: a vector goes back: ", Place(at), " has lost the entry of ",
                        merge::HexOf(site));
      }
    }
  }
  return OkStatus();
}

void ConvergenceChecker::HearOfInserts(CopyPosition at) {
  for (size_t i = 0; i < inserts_.size(); ++i) {
    const Insert& insert = inserts_[i];
    const uint64_t entry = EntryOf(EntriesAt(StateAt(at).vector, insert.leaf), insert.dot.site);
    if (insert.may_travel && entry >= insert.dot.timestamp)
      knowledge_[at.copy].heard.emplace(i, at.state);
  }
}

void ConvergenceChecker::HearOfDeletes(CopyPosition at) {
  const CopyState& state = StateAt(at);
  Knowledge& known = knowledge_[at.copy];
  for (const auto& [i, since] : known.heard) {
    if (known.deleted.contains(i)) continue;
    const VectorEntries& entries = EntriesAt(state.vector, inserts_[i].leaf);
    const bool lacks = !state.dots.contains(inserts_[i].dot);
    if (MustKnowOfDelete(i, entries) || (lacks && MayKnowOfDelete(i, entries, state.committed)))
      known.deleted.emplace(i, at.state);
  }
}

bool ConvergenceChecker::MustKnowOfDelete(size_t insert, const VectorEntries& entries) const {
  return std::ranges::any_of(entries, [&](const auto& entry) {
    const auto owner = owners_.find(entry.first);
    if (owner == owners_.end()) return false;
    const Since& deleted = knowledge_[owner->second].deleted;
    const auto since = deleted.find(insert);
    if (since == deleted.end()) return false;
    const CopyState& then = StateAt({owner->second, since->second});
    // Once there is a twin, the entry may be that one's.
    return then.timestamp <= entry.second && !IsTwin(copies_[owner->second], then.committed);
  });
}

bool ConvergenceChecker::MayKnowOfDelete(size_t insert, const VectorEntries& entries,
                                         Duration now) const {
  return std::ranges::any_of(owners_, [&](const auto& owner) {
    const auto& deletes = knowledge_[owner.second].own_deletes;
    const auto needed = deletes.find(insert);
    // A twin may have deleted the dots that stand in the way.
    return needed != deletes.end() &&
           (EntryOf(entries, owner.first) >= needed->second || IsTwin(copies_[owner.second], now));
  });
}

void ConvergenceChecker::PutInDoubt(const CopyState& state, const CopyState& before) {
  for (const Edit& edit : state.edits) {
    if (edit.kind != Edit::Kind::kDrop && edit.kind != Edit::Kind::kErase) {
      in_doubt_.insert(edit.fact.property);
      continue;
    }
    for (const StoredDot& dot : before.dots) {
      if (edit.kind == Edit::Kind::kDrop || dot.fact.property.subject == kErasedSubject)
        in_doubt_.insert(dot.fact.property);
    }
  }
}

Status ConvergenceChecker::ApplyEdits(CopyPosition at) {
  std::map<Property, std::pair<Edit::Kind, int64_t>> edits;
  for (const Edit& edit : StateAt(at).edits) {
    if (edit.kind == Edit::Kind::kErase) {
      Erase(at);
    } else if (edit.kind == Edit::Kind::kDrop) {
      for (const StoredDot& dot : LiveDots(at.copy))
        edits[dot.fact.property] = {Edit::Kind::kClear, 0};
    } else {
      edits[edit.fact.property] = {edit.kind, edit.fact.value};
    }
  }
  for (const auto& [property, edit] : edits) {
    if (!in_doubt_.contains(property))
      QR_RETURN_IF_ERROR(Apply(at, edit.first, {property, edit.second}));
  }
  return OkStatus();
}

Status ConvergenceChecker::Apply(CopyPosition at, Edit::Kind kind, const Fact& fact) {
  using Kind = Edit::Kind;
  const auto& [property, value] = fact;
  const std::vector<size_t> live = Live(at.copy, property);
  std::set<StoredDot> dots;
  for (const size_t i : live) dots.insert(inserts_[i].dot);
  const std::set<Fact> shown = FactsShownBy(dots);
  if (kind == Kind::kDelete && !shown.contains(fact)) return OkStatus();
  const bool inserts = kind == Kind::kInsert || kind == Kind::kReplace;
  if (property.predicate == Predicate::kSum) {
    const int64_t before = shown.empty() ? 0 : shown.begin()->value;
    ApplyToSum(at, property, kind == Kind::kAdd ? value : (inserts ? value : 0) - before);
    return OkStatus();
  }
  const bool one_value =
      property.predicate == Predicate::kAll && (kind == Kind::kInsert || kind == Kind::kDelete);
  for (const size_t i : live) {
    if (!one_value || inserts_[i].dot.fact == fact) Delete(at, i);
  }
  if (inserts && property.predicate == Predicate::kAll) Add(at, fact, 0);
  if (!inserts || property.predicate == Predicate::kAll) return OkStatus();

  // The node reads its clock at some moment between the request and the commit.
  const CopyState& state = StateAt(at);
  const auto wall_us = [&](Duration time) {
    return static_cast<uint64_t>(copies_[at.copy].wall_start_us +
                                 std::chrono::floor<std::chrono::microseconds>(time).count());
  };
  const auto stored = state.dots.lower_bound({fact, copies_[at.copy].name, state.timestamp});
  if (stored == state.dots.end() || stored->wall_us < wall_us(state.sent) ||
      stored->wall_us > wall_us(state.committed) + 1) {
    return Internal("convergence: an insert lacks its time: ", Place(at), " has no dot of ",
                    TextOf(fact), " with the time of that update");
  }
  Add(at, fact, stored->wall_us);
  return OkStatus();
}

void ConvergenceChecker::ApplyToSum(CopyPosition at, const Property& property, int64_t added) {
  if (added == 0) return;
  int64_t share = added;
  for (const size_t i : Live(at.copy, property)) {
    if (inserts_[i].dot.site != copies_[at.copy].name) continue;
    share += inserts_[i].dot.fact.value;
    Delete(at, i);
  }
  if (share != 0) Add(at, {property, share}, 0);
}

void ConvergenceChecker::Delete(CopyPosition at, size_t insert) {
  knowledge_[at.copy].deleted.emplace(insert, at.state);
  knowledge_[at.copy].own_deletes.emplace(insert, UINT64_MAX);
}

void ConvergenceChecker::Add(CopyPosition at, const Fact& fact, uint64_t wall_us) {
  const CopyHistory& copy = copies_[at.copy];
  knowledge_[at.copy].heard.emplace(inserts_.size(), at.state);
  inserts_.push_back({{fact, copy.name, StateAt(at).timestamp, wall_us},
                      merge::LeafOf(rdf::Term::Iri(fact.property.subject)),
                      !MustStop(copy),
                      at});
}

void ConvergenceChecker::Erase(CopyPosition at) {
  const CopyState& state = StateAt(at);
  std::vector<size_t> live;
  for (const Predicate predicate : {Predicate::kAll, Predicate::kLast, Predicate::kSum}) {
    for (const size_t i : Live(at.copy, {std::string(kErasedSubject), predicate}))
      live.push_back(i);
  }
  const bool after_search = state.erasure_arrived && std::ranges::all_of(live, [&](size_t i) {
                              const Insert& insert = inserts_[i];
                              return insert.made.copy == at.copy &&
                                     insert.dot.timestamp > *state.erasure_arrived &&
                                     state.dots.contains(insert.dot);
                            });
  for (const size_t i : live) {
    if (after_search) inserts_[i].made = at;
    if (!after_search) Delete(at, i);
  }
}

Status ConvergenceChecker::CheckErased(CopyPosition at) const {
  for (const Predicate predicate : {Predicate::kAll, Predicate::kLast, Predicate::kSum}) {
    const Property property{std::string(kErasedSubject), predicate};
    for (const size_t i : Live(at.copy, property)) {
      if (in_doubt_.contains(property) ||
          std::ranges::includes(StateAt(inserts_[i].made).erasures, StateAt(at).erasures))
        continue;
      return Internal("convergence: an erased subject is back: ", Place(at), " has ",
                      TextOfDot(inserts_[i].dot));
    }
  }
  return OkStatus();
}

std::vector<size_t> ConvergenceChecker::Live(size_t copy, const Property& property) const {
  std::vector<size_t> live;
  for (const auto& [i, since] : knowledge_[copy].heard) {
    if (!knowledge_[copy].deleted.contains(i) && inserts_[i].dot.fact.property == property)
      live.push_back(i);
  }
  return live;
}

std::set<StoredDot> ConvergenceChecker::LiveDots(size_t copy) const {
  std::set<StoredDot> dots;
  for (const auto& [i, since] : knowledge_[copy].heard) {
    if (!knowledge_[copy].deleted.contains(i)) dots.insert(inserts_[i].dot);
  }
  return dots;
}

Status ConvergenceChecker::Compare(CopyPosition at) const {
  const CopyState& state = StateAt(at);
  const std::set<StoredDot> dots = LiveDots(at.copy);
  const std::set<Fact> shown = FactsShownBy(dots);
  if (const Fact* const lost = FirstMissing(shown, state.shown, in_doubt_))
    return Internal("convergence: a quad is missing: ", Place(at), " lacks ", TextOf(*lost));
  if (const Fact* const extra = FirstMissing(state.shown, shown, in_doubt_))
    return Internal("convergence: a wrong quad shows: ", Place(at), " shows ", TextOf(*extra));
  if (const StoredDot* const lost = FirstMissing(dots, state.dots, in_doubt_))
    return Internal("convergence: a dot is missing: ", Place(at), " lacks ", TextOfDot(*lost));
  if (const StoredDot* const extra = FirstMissing(state.dots, dots, in_doubt_))
    return Internal("convergence: a wrong dot is kept: ", Place(at), " has ", TextOfDot(*extra));
  return OkStatus();
}

Status ConvergenceChecker::CheckDelivery(const Delivery& delivery) const {
  const auto& [sender, receiver] = delivery;
  const Knowledge &sent = knowledge_[sender.copy], &got = knowledge_[receiver.copy];
  for (const auto& [i, since] : sent.heard) {
    if (since > sender.state || in_doubt_.contains(inserts_[i].dot.fact.property)) continue;
    const bool heard = KnownBy(got.heard, i, receiver.state);
    const bool lacks_delete =
        KnownBy(sent.deleted, i, sender.state) && heard && !KnownBy(got.deleted, i, receiver.state);
    // An insert that is deleted before any round need never be covered.
    if (!lacks_delete && (heard || sent.deleted.contains(i))) continue;
    return Internal("convergence: a completed round leaves something out: ", Place(receiver),
                    " has not heard of ", lacks_delete ? "the delete of " : "",
                    TextOfDot(inserts_[i].dot), " from ", Place(sender));
  }
  return OkStatus();
}

std::set<Fact> ConvergenceChecker::Prediction(size_t copy) const {
  std::set<Fact> facts = FactsShownBy(LiveDots(copy));
  std::erase_if(facts, [this](const Fact& fact) { return in_doubt_.contains(fact.property); });
  for (const Fact& fact : copies_[copy].states.back().shown) {
    if (in_doubt_.contains(fact.property)) facts.insert(fact);
  }
  return facts;
}

}  // namespace quadraft::sim::sites
