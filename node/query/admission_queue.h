// Decides when queries run. Running more of them than the processors can serve makes all of them
// late, and running more than fit in memory makes some fail. So expensive queries wait in a FIFO
// queue.
//
//   QueryTurn turn(&queue);
//   if (!turn.TryBegin()) {  // Other queries are ahead.
//     if (cost < kCheapCost) turn.BeginAnyway();
//     else QR_CO_RETURN_IF_ERROR(co_await turn.Wait(wakeup, limits));
//   }
//   ... turn.End(); ... turn.BeginAnyway(); ...  // Around a wait, such as for a slow client.
//
// A query's duration cannot be predicted, and a running query cannot be suspended. So the queue
// never stands still: each query beyond kWorkingFreely is admitted after a pause that grows with
// the square of their number, up to kPauseMax. Four queries that run for a minute delay the next
// one by 10 ms. Use this on the event loop only.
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
  // The pause before the first query beyond kWorkingFreely.
  static constexpr Duration kPause = milliseconds(10);
  static constexpr Duration kPauseMax = seconds(1);
  static constexpr size_t kWaitingMax = 256;
  // The poll interval while the queue waits for free memory.
  static constexpr Duration kMemoryPause = milliseconds(50);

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

  // Returns the pause between the last admission and the next.
  Duration Pause() const;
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
  // Tells the timer whether this object still exists.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// One query's place in the admission queue. The destructor releases it.
class QueryTurn {
 public:
  explicit QueryTurn(AdmissionQueue* turns) : turns_(turns) {}
  QueryTurn(const QueryTurn&) = delete;
  ~QueryTurn() {
    if (working_) turns_->End();
  }

  // Returns false if other queries are ahead.
  bool TryBegin();
  // Begins or resumes the query without waiting.
  void BeginAnyway();
  // Returns OK once the query may run. Returns Unavailable if kWaitingMax others are waiting or the
  // deadline comes first, and Cancelled if the query is cancelled.
  Task<Status> Wait(std::shared_ptr<Wakeup> wakeup, const sparql::QueryLimits& limits);
  void End();

 private:
  AdmissionQueue* const turns_;
  bool working_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_ADMISSION_QUEUE_H_
