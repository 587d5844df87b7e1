// When queries work. More at once than the processors can serve make all of them late, and more than memory has room for make
// some of them fail; so those that will take long wait in a line, first come, first served.
//
//   QueryTurn turn(&turns);
//   if (!turn.TryBegin()) {                                              // Somebody is ahead.
//     if (cost < kCheapCost) turn.BeginAnyway();
//     else QR_CO_RETURN_IF_ERROR(co_await turn.Wait(wakeup, limits));    // Unavailable: the line is full, or time was over.
//   }
//   ... turn.End(); ... turn.BeginAnyway(); ...                          // Around what needs no processor: a slow client.
//
// Nobody can say how long a query takes, and one that runs cannot be put off. So the line never stands still: each query
// beyond kWorkingFreely is let in after a pause that grows with the square of how many there are, up to kPauseMax. Four that
// run for a minute hold up the next one for 10 ms. Loop only.
#ifndef QUADRAFT_NODE_QUERY_ADMISSION_QUEUE_H_
#define QUADRAFT_NODE_QUERY_ADMISSION_QUEUE_H_

#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/wakeup.h"
#include "sparql/engine.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::node {

class AdmissionQueue {
 public:
  static constexpr size_t kWorkingFreely = 4;
  static constexpr Duration kPause = milliseconds(10);  // Before the first one beyond that.
  static constexpr Duration kPauseMax = seconds(1);
  static constexpr size_t kWaitingMax = 256;
  static constexpr Duration kMemoryPause =
      milliseconds(50);  // Between looks whether there is room again.

  // `memory` may be null.
  AdmissionQueue(Env& env, std::shared_ptr<sparql::MemoryPool> memory)
      : env_(env), memory_(std::move(memory)) {}

  size_t working() const { return working_; }
  size_t waiting() const { return line_.size(); }

 private:
  friend class QueryTurn;
  struct Waiting {
    std::shared_ptr<Wakeup> wakeup;
    bool admitted = false;
  };

  Duration Pause() const;  // Between the last one that was let in and the next.
  bool HasRoom() const;
  bool MayBegin() const;
  void LetIn();
  void End();
  void Admit();

  Env& env_;
  const std::shared_ptr<sparql::MemoryPool> memory_;
  size_t working_ = 0;
  MonotonicTime last_let_in_;
  std::list<std::shared_ptr<Waiting>> line_;
  bool timer_set_ = false;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // For the timer.
};

// One query's. Ends with it.
class QueryTurn {
 public:
  explicit QueryTurn(AdmissionQueue* turns) : turns_(turns) {}
  QueryTurn(const QueryTurn&) = delete;
  ~QueryTurn() {
    if (working_) turns_->End();
  }

  bool TryBegin();     // False: others are ahead.
  void BeginAnyway();  // Or goes on.
  // OK: it has begun. Unavailable: kWaitingMax others wait, or the deadline came first. Cancelled.
  Task<Status> Wait(std::shared_ptr<Wakeup> wakeup, const sparql::QueryLimits& limits);
  void End();

 private:
  AdmissionQueue* const turns_;
  bool working_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_ADMISSION_QUEUE_H_
