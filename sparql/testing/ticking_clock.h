// A clock that advances by a millisecond whenever it is read. A deadline is then a number of looks
// at the clock, so a test can show that work is interrupted without measuring any time.
#ifndef QUADRAFT_SPARQL_TESTING_TICKING_CLOCK_H_
#define QUADRAFT_SPARQL_TESTING_TICKING_CLOCK_H_

#include "core/env/time.h"
#include "sparql/engine.h"

namespace quadraft::sparql {

class TickingClock final : public Clock {
 public:
  void ExpireAfter(int looks, QueryLimits* limits) const {
    limits->clock = this;
    limits->deadline = now_ + milliseconds(looks);
  }

  MonotonicTime Now() const override { return now_ += milliseconds(1); }
  WallTime WallNow() const override { return {}; }

 private:
  mutable MonotonicTime now_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_TICKING_CLOCK_H_
