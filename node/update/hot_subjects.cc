#include "node/update/hot_subjects.h"

#include <algorithm>
#include <utility>

#include "core/base/sim_points.h"
#include "node/update/prepared_commit.h"
#include "node/update/update_group.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::node {
namespace {

uint64_t FingerprintOf(const txn::ReadPattern& read) {
  return rdf::QuadFingerprint({.predicate = read.predicate.value_or(rdf::Term()),
                               .object = read.object.value_or(rdf::Term()),
                               .graph = read.graph.value_or(rdf::Term())})
      .low;
}

void AddWhereParts(const Change& change, sparql::ReadPatterns* where) {
  for (const sparql::UpdateOperation& operation : change.update.operations) {
    if (operation.kind == sparql::UpdateKind::kModify)
      where->AddWhere(*operation.where, operation.dataset);
  }
  if (change.optimistic == nullptr) return;
  for (const ChangePtr& step : change.optimistic->tail) AddWhereParts(*step, where);
}

// Updates with the same key are likely to conflict. What a WHERE part reads decides before what the
// update only writes, which is often a subject of its own, such as the state of a saga.
uint64_t ContentionKeyOf(const PendingUpdate& update) {
  sparql::ReadPatterns where;
  if (update.change && update.change->ok()) AddWhereParts(***update.change, &where);
  const std::vector<txn::ReadPattern> matched = where.Take();
  uint64_t key = UINT64_MAX;
  for (const txn::ReadPattern& read : matched.empty() ? update.read_set : matched) {
    if (!read.subject && !matched.empty()) return FingerprintOf(read);
    if (!read.subject)
      return Fingerprint64(update.request->update(), update.request->write_set().size());
    key = std::min(key, Fingerprint64(read.subject->value));
  }
  return key;
}

bool IsGroupable(const PendingUpdate& update) {
  return update.change && update.change->ok() && MayJoinGroup(***update.change);
}

// A claimed update waits for as long as `first` may take. Only a user's update refreshes the
// accounts.
bool MayFollow(const PendingUpdate& first, const PendingUpdate& next) {
  const auto is_read = [&first](const txn::ReadPattern& read) {
    return sparql::HasPattern(first.read_set, read);
  };
  return IsGroupable(next) && next.deadline + HotSubjects::kWaitMax >= first.deadline &&
         (next.request->defaults() == 0 || next.request->defaults() == first.request->defaults()) &&
         next.request->has_by() == first.request->has_by() &&
         next.request->by().dataset() == first.request->by().dataset() &&
         std::ranges::all_of(next.read_set, is_read);
}

}  // namespace

void HotSubjects::Waiter::Release() {
  claimed = false;
  if (answer) update = nullptr;
  wakeup.Wake();
}

void HotSubjects::CloseIdleQueues() {
  std::erase_if(idle_, [this](const auto& row) {
    return row.second <= env_.clock().Now() && queues_.erase(row.first) > 0;
  });
}

HotSubjects::Turn::~Turn() {
  if (self_ == nullptr) return;
  self_->update = nullptr;
  Queue& queue = subjects_.queues_.at(key_);
  queue.waiters.erase(place_);
  queue.moved = subjects_.env_.clock().Now();
  if (!queue.waiters.empty()) {
    queue.waiters.front()->wakeup.Wake();
  } else if (queue.expected > 0) {
    subjects_.idle_[key_] = subjects_.env_.clock().Now() + kKeptOpenFor;
  } else {
    subjects_.queues_.erase(key_);
  }
}

Task<bool> HotSubjects::Turn::Await(bool has_conflicted) {
  subjects_.CloseIdleQueues();
  if (self_ != nullptr || (!has_conflicted && subjects_.queues_.empty())) co_return false;
  key_ = ContentionKeyOf(update_);
  const bool was_open = subjects_.queues_.contains(key_);
  if (!has_conflicted && !was_open) co_return false;
  subjects_.idle_.erase(key_);
  Queue& queue = subjects_.queues_[key_];
  self_ = std::make_shared<Waiter>(subjects_.env_);
  place_ = queue.waiters.insert(queue.waiters.end(), self_);
  if (queue.waiters.size() == queue.expected) queue.waiters.front()->wakeup.Wake();
  const auto is_first = [&] { return place_ == queue.waiters.begin(); };
  SIM_SOMETIMES(!is_first(), "update-waited-for-hot-subject");

  const Clock& clock = subjects_.env_.clock();
  // At least half of the client's time is left for the transaction itself.
  const MonotonicTime latest = clock.Now() + (update_.deadline - clock.Now()) / 2;
  MonotonicTime until = std::min(latest, clock.Now() + kWaitMax);
  self_->update = &update_;
  while (self_->claimed || (!self_->answer && !is_first() && clock.Now() < until)) {
    const MonotonicTime wakes = self_->claimed ? MonotonicTime::max() : until;
    co_await self_->wakeup.Until(wakes);
    until = std::clamp(queue.moved + kWaitMax, until, latest);
  }
  self_->update = nullptr;
  if (self_->answer || !is_first()) co_return was_open;

  until = std::min(until, clock.Now() + kGatherMax);
  while (queue.waiters.size() < queue.expected && clock.Now() < until)
    co_await self_->wakeup.Until(until);
  queue.expected = 0;
  co_return was_open;
}

std::optional<StatusOr<proto::MutationResponse>> HotSubjects::Turn::answer() const {
  if (self_ == nullptr) return std::nullopt;
  return self_->answer;
}

void HotSubjects::Turn::NoteFollowers() {
  followers_.clear();
  if (self_ == nullptr || !IsGroupable(update_)) return;
  for (const WaiterPtr& waiter : subjects_.queues_.at(key_).waiters) {
    if (followers_.size() == kClaimedMax) break;
    if (waiter->update != nullptr && !waiter->ended_a_group) followers_.push_back(waiter);
  }
}

std::vector<HotSubjects::WaiterPtr> HotSubjects::Turn::ClaimFollowers() {
  std::erase_if(followers_, [this](const WaiterPtr& waiter) {
    return waiter->update == nullptr || waiter->claimed ||
           waiter->update->IsGivenUp(subjects_.env_.clock().Now()) ||
           !MayFollow(update_, *waiter->update);
  });
  if (followers_.empty()) return {};
  for (const WaiterPtr& waiter : followers_) waiter->claimed = true;
  Queue& queue = subjects_.queues_.at(key_);
  queue.expected = std::min(queue.waiters.size(), kClaimedMax);
  return std::exchange(followers_, {});
}

}  // namespace quadraft::node
