// An update's turn to be evaluated. As long as that is quick there is one at a time, first come, first served: each sees what the one before
// it did, and need not be evaluated again. One that takes long gives way, and others are evaluated beside it: the latches find what they
// change of what it reads.
//
//   EvaluationTurn turn(env.executor(), &line, &latches);
//   if (!co_await turn.Begin()) ...                      // Too many wait already.
//   ... evaluate; in vain, and it took long: turn.HoldReads(reads), Begin again ...
//   ... propose ...
//   turn.End();                                          // In any case.
#ifndef QUADRAFT_NODE_SHARD_EVALUATION_TURN_H_
#define QUADRAFT_NODE_SHARD_EVALUATION_TURN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/base/task.h"
#include "core/env/executor.h"
#include "core/txn/write_set.h"
#include "node/base/fifo_lock.h"
#include "node/shard/latches.h"

namespace quadraft::node {

// Of one shard; its turns must not outlive it.
struct EvaluationLine {
  explicit EvaluationLine(Executor& executor) : lock(executor) {}
  FifoLock lock;
  size_t aside = 0;                                      // Updates that gave way and are not done.
  size_t users() const { return lock.users() + aside; }  // Who is evaluated, or waits for it.
};

class EvaluationTurn {
 public:
  static constexpr Duration kQuick = milliseconds(50);
  static constexpr size_t kAsideMax = 16;  // When so many have given way, the next one does not.

  EvaluationTurn(Executor& executor, EvaluationLine* line, Latches* latches)
      : executor_(executor), line_(*line), latches_(*latches) {}
  EvaluationTurn(const EvaluationTurn&) = delete;

  Task<bool> Begin();  // False: FifoLock::kWaitingMax others wait.
  // The next one's turn has come, although this one is not done.
  void GiveWay();
  bool gave_way() const { return aside_; }
  // Whoever would change what it reads waits until End, so that it is not evaluated in vain for ever.
  void HoldReads(std::vector<txn::ReadPattern> reads);
  uint64_t reads_held() const { return reads_held_; }  // The latches' ticket; 0: none.
  void End();

 private:
  Executor& executor_;
  EvaluationLine& line_;
  Latches& latches_;
  bool ours_ = false;
  bool aside_ = false;
  TimerId timer_;
  uint64_t reads_held_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_EVALUATION_TURN_H_
