// Decides whether a node's clients are worth the hops between threads.
//
//   gauge.NoteArrival(loop.round());      // A client has connected or sent bytes.
//   gauge.EndWindow(elapsed, busy_time);  // About every kWindow, while `active()`.
//   if (gauge.loaded()) ...
//
// Busy time alone does not tell: one client that sends its requests back to back keeps the loop
// busy, and would only lose by a hop. So the gauge also counts the arrivals that share a round of
// the loop with an earlier one, which never happens to a lone client. The limits for leaving the
// loaded state are lower than those for entering it, so that connections do not move to and fro.
//
// The class is a pure state machine. Internal to net/env.
#ifndef QUADRAFT_NET_ENV_LOAD_GAUGE_H_
#define QUADRAFT_NET_ENV_LOAD_GAUGE_H_

#include <cstdint>
#include <optional>

#include "core/env/time.h"

namespace quadraft::net {

class LoadGauge {
 public:
  static constexpr Duration kWindow = milliseconds(20);
  // The load has ended after this many windows in a row below the lower limits.
  static constexpr int kCalmWindows = 5;

  // The caller notes each connection at most once in a round.
  void NoteArrival(uint64_t round);
  // `busy` is the time that the loop and the I/O threads together have worked during `elapsed`.
  void EndWindow(Duration elapsed, Duration busy);

  bool loaded() const { return loaded_; }
  // Returns false if EndWindow would change nothing, so that an idle node needs no timer.
  bool active() const { return loaded_ || arrivals_ > 0; }

 private:
  std::optional<uint64_t> last_round_;
  // These count within the current window.
  int64_t arrivals_ = 0;
  int64_t accompanied_ = 0;
  int calm_windows_ = 0;
  bool loaded_ = false;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_LOAD_GAUGE_H_
