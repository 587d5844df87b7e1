// An update's turn to be evaluated. While evaluations are quick, they run one at a time in FIFO
// order. Each then sees what the previous one did, and need not be repeated. A slow evaluation
// gives way, and others run beside it. The latches detect whether they change what it reads.
//
//   EvaluationTurn turn(env.executor(), &line, &latches);
//   if (!co_await turn.Begin()) ...  // Too many updates are waiting already.
//   ... evaluate; after a slow evaluation that conflicts, call HoldReads and Begin again ...
//   ... propose ...
//   turn.End();                      // On every path.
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

// The queue of one shard. Its turns must not outlive it.
struct EvaluationLine {
  explicit EvaluationLine(Executor& executor) : lock(executor) {}
  FifoLock lock;
  // The number of updates that gave way and are not done.
  size_t aside = 0;
  // Counts the updates that are being evaluated or wait for their turn.
  size_t users() const { return lock.users() + aside; }
};

class EvaluationTurn {
 public:
  static constexpr Duration kQuick = milliseconds(50);
  // When this many updates have given way, the next one keeps its turn.
  static constexpr size_t kAsideMax = 16;

  EvaluationTurn(Executor& executor, EvaluationLine* line, Latches* latches)
      : executor_(executor), line_(*line), latches_(*latches) {}
  EvaluationTurn(const EvaluationTurn&) = delete;

  // Returns false if FifoLock::kWaitingMax others are waiting.
  Task<bool> Begin();
  // Gives the next update its turn, although this one is not done.
  void GiveWay();
  bool gave_way() const { return aside_; }
  // Makes updates that would change `reads` wait until End, so that this update does not starve.
  void HoldReads(std::vector<txn::ReadPattern> reads);
  // Returns the ticket of the latches on those reads, or 0 if there is none.
  uint64_t reads_held() const { return reads_held_; }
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
