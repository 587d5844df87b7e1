#include "core/replica/throttle.h"

#include <algorithm>

namespace quadraft::replica {
namespace {

// No wait is longer, which keeps absurd rates from overflowing the clock.
constexpr double kWaitSecondsMax = 86'400;
constexpr double kNanosecondsPerSecond = 1e9;
constexpr uint64_t kPortionsPerSecond = 8;
constexpr uint64_t kPortionBytesMin = 1024;

// Returns when `bytes`, and those that were to be paid for by `paid_at` at `old_rate`, are paid for
// at `new_rate`.
MonotonicTime PaidAt(MonotonicTime paid_at, uint64_t old_rate, uint64_t new_rate, uint64_t bytes,
                     MonotonicTime now) {
  if (new_rate == 0) return now;
  const auto rate = static_cast<double>(new_rate);
  const auto left = static_cast<double>((std::max(paid_at, now) - now).count());
  const double wait = left * (static_cast<double>(old_rate) / rate) +
                      static_cast<double>(bytes) * kNanosecondsPerSecond / rate;
  return now +
         Duration(static_cast<int64_t>(std::min(wait, kWaitSecondsMax * kNanosecondsPerSecond)));
}

}  // namespace

MonotonicTime Throttle::Reserve(uint64_t bytes, MonotonicTime now) {
  paid_at_ = PaidAt(paid_at_, queue_rate_, rate_, bytes, now);
  queue_rate_ = rate_;
  return paid_at_;
}

size_t Pacer::Portion(size_t wanted) const {
  if (throttle_ == nullptr || throttle_->rate() == 0) return wanted;
  return std::min<uint64_t>(wanted,
                            std::max(throttle_->rate() / kPortionsPerSecond, kPortionBytesMin));
}

void Pacer::Sent(uint64_t bytes, MonotonicTime now) {
  if (throttle_ == nullptr) return;
  turn_at_ = throttle_->Reserve(bytes, now);
  rate_ = throttle_->rate();
  MaySend(now);
}

bool Pacer::MaySend(MonotonicTime now) {
  if (throttle_ != nullptr && throttle_->rate() != rate_) {
    throttle_->Reserve(0, now);  // The queue changes to the new rate at the same moment.
    turn_at_ = PaidAt(turn_at_, rate_, throttle_->rate(), 0, now);
    rate_ = throttle_->rate();
  }
  waiting_ = now < turn_at_;
  next_check_ = std::min(turn_at_, now + kCheckInterval);
  return !waiting_;
}

}  // namespace quadraft::replica
