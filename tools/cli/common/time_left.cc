#include "tools/cli/common/time_left.h"

#include <utility>

#include "core/base/strings.h"

namespace quadraft::cli {

std::string TimeLeftText(uint64_t seconds) {
  const uint64_t minutes = (seconds + 30) / 60;
  if (seconds < 120) return StrCat(seconds, " s");
  if (minutes < 120) return StrCat(minutes, " min");
  return StrCat(minutes / 60, " h ", minutes % 60, " min");
}

std::string TimeLeftNote(double done, double left, Duration elapsed) {
  if (done <= 0 || left <= 0) return "";
  return StrCat("  ",
                TimeLeftText(static_cast<uint64_t>(std::chrono::duration<double>(elapsed).count() *
                                                   left / done)),
                " left");
}

std::string ShareTimer::Note(double share, MonotonicTime now) {
  constexpr Duration kSampleInterval = seconds(30), kTimedMin = seconds(2);
  const double before = std::exchange(last_share_, share);
  if (before == 0 || share < before) older_ = newer_ = {share, now};
  if (share > before && now - newer_.at >= kSampleInterval)
    older_ = std::exchange(newer_, {share, now});
  if (now - older_.at < kTimedMin) return "";
  return TimeLeftNote(share - older_.share, 1 - share, now - older_.at);
}

}  // namespace quadraft::cli
