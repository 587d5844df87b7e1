// Checks the promise of quiet marks (docs/adr/0062-quiet-marks.md) on every node, whether or not a
// reader relies on it just then: a mark for some timestamp covers every write up to that timestamp.
#ifndef QUADRAFT_SIM_CHECKERS_QUIET_CHECKER_H_
#define QUADRAFT_SIM_CHECKERS_QUIET_CHECKER_H_

#include <string_view>

#include "sim/checkers/checker.h"
#include "sim/checkers/shard_history.h"
#include "sim/cluster/cluster.h"

namespace quadraft::sim {

class QuietChecker : public Checker {
 public:
  QuietChecker(Cluster* cluster, const ShardHistory* history)
      : cluster_(*cluster), history_(*history) {}

  std::string_view name() const override { return "quiet marks"; }
  Status AfterEvent(const EventRecord& event) override;

 private:
  Cluster& cluster_;
  const ShardHistory& history_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_CHECKERS_QUIET_CHECKER_H_
