#include "node/txn/starvation_guard.h"

#include <algorithm>

namespace quadraft::node {

Duration StarvationGuard::TurnedAway(const txn::TransactionId& id,
                                     std::shared_ptr<const txn::Footprint> locks,
                                     MonotonicTime now) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const auto next = std::next(it);
    if (it->second.last + kKept < now) Forget(it);
    it = next;
  }
  auto found = waiting_.find(KeyOf(id));
  if (found == waiting_.end()) {
    if (waiting_.size() >= kWaitingMax) return Duration(0);
    found = waiting_.emplace(KeyOf(id), Waiting{.holder = next_holder_++, .last = now}).first;
    by_holder_.emplace(found->second.holder, found->first);
  }
  Waiting& waiting = found->second;
  const Duration room = std::clamp(2 * Duration(now - waiting.last), kRoomMin, kRoomMax);
  waiting.last = now;
  if (++waiting.times < kTriesBefore) return Duration(0);
  locks_.Release(waiting.holder);
  locks_.Hold(waiting.holder, std::move(locks));
  waiting.until = now + room;
  return room;
}

void StarvationGuard::Done(const txn::TransactionId& id) {
  const auto found = waiting_.find(KeyOf(id));
  if (found != waiting_.end()) Forget(found);
}

void StarvationGuard::Forget(std::map<Key, Waiting>::iterator waiting) {
  locks_.Release(waiting->second.holder);
  by_holder_.erase(waiting->second.holder);
  waiting_.erase(waiting);
}

bool StarvationGuard::ConflictsWithReservation(const txn::Footprint& locks, MonotonicTime now,
                                               const txn::TransactionId* by) const {
  const auto counts = [&](uint64_t holder) {
    const Key& key = by_holder_.at(holder);
    return waiting_.at(key).until > now && (by == nullptr || key < KeyOf(*by));
  };
  return locks_.size() > 0 && (locks_.FindReader(locks, counts) || locks_.FindRival(locks, counts));
}

}  // namespace quadraft::node
