#include "node/shard/evaluation_turn.h"

#include <utility>

#include "core/base/sim_points.h"

namespace quadraft::node {

Task<bool> EvaluationTurn::Begin() {
  if (ours_) co_return true;
  if (!co_await line_.lock.Acquire()) co_return false;
  ours_ = true;
  if (aside_) --line_.aside;
  aside_ = false;
  timer_ = executor_.RunAfter(SIM_MAYBE("evaluation-gives-way") ? Duration(0) : kQuick,
                              [this, alive = std::weak_ptr<bool>(alive_)] {
                                if (!alive.expired() && line_.aside < kAsideMax) GiveWay();
                              });
  co_return true;
}

void EvaluationTurn::GiveWay() {
  if (!ours_) return;
  SIM_SOMETIMES(true, "evaluation-gave-way");
  executor_.Cancel(timer_);
  ours_ = false;
  aside_ = true;
  ++line_.aside;
  line_.lock.Release();
}

void EvaluationTurn::HoldReads(std::vector<txn::ReadPattern> reads) {
  if (reads_held_ == 0) reads_held_ = latches_.HoldReads(std::move(reads));
}

void EvaluationTurn::End() {
  if (reads_held_ != 0) latches_.Forget(std::exchange(reads_held_, 0));
  if (std::exchange(aside_, false)) --line_.aside;
  if (!std::exchange(ours_, false)) return;
  executor_.Cancel(timer_);
  line_.lock.Release();
}

}  // namespace quadraft::node
