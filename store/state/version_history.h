// Translates "keep versions for five minutes" into a timestamp, from samples of a state's newest
// timestamp over the node's monotonic time.
//
//   history.SetLength(seconds(300));
//   history.Sample(now, newest);  // Once in each history.interval().
//   DropVersionsBefore(history.oldest_needed());
#ifndef QUADRAFT_STORE_STATE_VERSION_HISTORY_H_
#define QUADRAFT_STORE_STATE_VERSION_HISTORY_H_

#include <algorithm>
#include <cstddef>
#include <deque>

#include "core/base/ids.h"
#include "core/env/time.h"

namespace quadraft::store {

class VersionHistory {
 public:
  // Versions are kept for up to two intervals longer than asked for.
  static constexpr int kIntervals = 64;
  static constexpr size_t kSamplesMax = size_t{2} * kIntervals;

  // Zero means that no versions are kept by time.
  Duration length() const { return length_; }
  bool enabled() const { return length_ > Duration::zero(); }
  Duration interval() const { return std::max<Duration>(length_ / kIntervals, milliseconds(1)); }
  void SetLength(Duration length) {
    if (!enabled()) Reset();
    length_ = length;
  }

  // Forgets all samples. Every version is needed until a new sample is old enough.
  void Reset() {
    samples_.clear();
    oldest_needed_ = Timestamp();
  }

  // Records that `newest` is the newest timestamp at `now`. Neither may decrease between calls.
  void Sample(MonotonicTime now, Timestamp newest) {
    while (!samples_.empty() && now - samples_.front().at >= length_) {
      oldest_needed_ = samples_.front().newest;
      samples_.pop_front();
    }
    if (newest <= (samples_.empty() ? oldest_needed_ : samples_.back().newest)) return;
    // Replacing a sample by a later one only keeps versions longer.
    if (samples_.size() == kSamplesMax) samples_.pop_back();
    samples_.push_back({now, newest});
  }

  // No timestamp below this one was the newest within the last length().
  Timestamp oldest_needed() const { return oldest_needed_; }

 private:
  struct Point {
    MonotonicTime at;
    Timestamp newest;
  };

  Duration length_{};
  std::deque<Point> samples_;
  Timestamp oldest_needed_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_VERSION_HISTORY_H_
