// The remaining time that the progress lines of long commands show.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_TIME_LEFT_H_
#define QUADRAFT_TOOLS_CLI_COMMON_TIME_LEFT_H_

#include <cstdint>
#include <string>

#include "core/env/time.h"

namespace quadraft::cli {

// Returns "9 s", "12 min" or "2 h 5 min".
std::string TimeLeftText(uint64_t seconds);
// Returns "  9 s left" for work of which `done` has taken `elapsed`, or nothing if that is unknown.
std::string TimeLeftNote(double done, double left, Duration elapsed);

// Makes that note from the rate of the last minute. It suits work that may begin above zero, change
// its pace between phases, or start over.
class ShareTimer {
 public:
  std::string Note(double share, MonotonicTime now);

 private:
  struct Sample {
    double share = 0;
    MonotonicTime at;
  };
  Sample older_, newer_;
  double last_share_ = 0;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_TIME_LEFT_H_
