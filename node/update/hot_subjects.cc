#include "node/update/hot_subjects.h"

#include <algorithm>

#include "core/base/sim_points.h"

namespace quadraft::node {

HotSubjects::Turn::~Turn() {
  if (!key_) return;
  Queue& queue = subjects_.queues_.at(*key_);
  queue.erase(place_);
  if (queue.empty()) {
    subjects_.queues_.erase(*key_);
  } else {
    queue.front()->Wake();
  }
}

Task<bool> HotSubjects::Turn::Await(uint64_t key, bool has_conflicted, MonotonicTime deadline) {
  if (key_ || (!has_conflicted && !subjects_.queues_.contains(key))) co_return false;
  Queue& queue = subjects_.queues_[key];
  key_ = key;
  place_ = queue.insert(queue.end(), std::make_shared<Wakeup>(subjects_.env_));
  const bool waits = place_ != queue.begin();
  SIM_SOMETIMES(waits, "update-waited-for-hot-subject");
  const Clock& clock = subjects_.env_.clock();
  // At least half of the client's time is left for the transaction itself.
  const MonotonicTime until = clock.Now() + std::min(kWaitMax, (deadline - clock.Now()) / 2);
  while (place_ != queue.begin() && clock.Now() < until) co_await (*place_)->Until(until);
  co_return waits;
}

}  // namespace quadraft::node
