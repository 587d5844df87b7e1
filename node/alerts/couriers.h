// Tells each receiver what is news to it on the board.
//
//   Couriers couriers(env, board, {.may_tell = ..., .on_told = ...});
//   couriers.Wake(config);   // After each evaluation.
//
// There is no queue: the board says what is owed. So a dead receiver holds no memory, costs one
// attempt in kPauseMax, and delays no other receiver. Loop only.
#ifndef QUADRAFT_NODE_ALERTS_COURIERS_H_
#define QUADRAFT_NODE_ALERTS_COURIERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/alerts/board.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/post.h"
#include "node/alerts/config.h"

namespace quadraft::alerts {

inline int64_t NowMs(Env& env) { return env.clock().WallNow().unix_us / 1000; }

// Makes one attempt. `receiver` outlives the task.
Task<http::Posted> Deliver(Env& env, const Receiver& receiver, std::vector<Alert> alerts);

class Couriers {
 public:
  // The pause after a failed attempt doubles with each further one.
  static constexpr Duration kFirstPause = seconds(1), kPauseMax = seconds(60);

  struct Hooks {
    std::function<bool(const Alert&)> may_tell;
    std::function<void()> on_told;  // The board has changed.
  };
  struct Stats {
    uint64_t delivered = 0, failed = 0;  // Messages.
    Status last;                         // Of the last attempt.
  };

  Couriers(Env& env, Board& board, Hooks hooks)
      : env_(env), board_(board), hooks_(std::move(hooks)) {}

  void Wake(std::shared_ptr<const Config> config);
  Stats StatsOf(const std::string& receiver) const;

 private:
  struct Courier {
    Stats stats;
    bool under_way = false;
    // The next letter begins behind this alert, so that one which is refused holds up no other.
    std::string last_id;
  };

  Task<void> Run(std::string name);
  std::vector<Alert> NewsFor(const Receiver& receiver, Courier* courier) const;
  void Count(const Receiver& receiver, const Status& outcome, Stats* stats);

  Env& env_;
  Board& board_;
  const Hooks hooks_;
  std::shared_ptr<const Config> config_;
  std::map<std::string, Courier> couriers_;  // By the receiver's name.
  TaskScope tasks_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_COURIERS_H_
