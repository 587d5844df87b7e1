#include "net/env/load_gauge.h"

#include <utility>

namespace quadraft::net {
namespace {

// A window counts as loaded if it reaches all three limits.
struct LoadLimits {
  int64_t busy_percent;
  int64_t accompanied_percent;
  int64_t accompanied;
};
constexpr LoadLimits kToEnter = {.busy_percent = 60, .accompanied_percent = 25, .accompanied = 8};
constexpr LoadLimits kToStay = {.busy_percent = 30, .accompanied_percent = 5, .accompanied = 2};

}  // namespace

void LoadGauge::NoteArrival(uint64_t round) {
  ++arrivals_;
  if (std::exchange(last_round_, round) == round) ++accompanied_;
}

void LoadGauge::EndWindow(Duration elapsed, Duration busy) {
  const LoadLimits& limits = loaded_ ? kToStay : kToEnter;
  const bool reached = busy * 100 >= elapsed * limits.busy_percent &&
                       accompanied_ * 100 >= arrivals_ * limits.accompanied_percent &&
                       accompanied_ >= limits.accompanied;
  arrivals_ = accompanied_ = 0;
  calm_windows_ = reached || !loaded_ ? 0 : calm_windows_ + 1;
  loaded_ = reached || (loaded_ && calm_windows_ < kCalmWindows);
}

}  // namespace quadraft::net
