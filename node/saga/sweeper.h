// Removes the sagas that ended more than a week ago from the shards that this node leads.
#ifndef QUADRAFT_NODE_SAGA_SWEEPER_H_
#define QUADRAFT_NODE_SAGA_SWEEPER_H_

#include <cstddef>

#include "node/cluster/leader_job.h"
#include "node/saga/saga_store.h"

namespace quadraft::node::saga {

inline constexpr Duration kEndedKeptFor = seconds(7 * 86'400);

class Sweeper {
 public:
  // A sweep reads all ended sagas, so sweeps are this far apart.
  static constexpr Duration kInterval = seconds(3600);
  // A new leader waits this long for its first sweep, and at most this long after a failure.
  static constexpr Duration kDelay = seconds(600);
  static constexpr size_t kBatchMax = 256;

  Sweeper(const FeatureContext& context, Catalog& catalog, SagaStore& store);

  // The wall clock may have passed the time of a shard's sweep while the timer has not.
  void WakeIfDue(std::string_view key);

 private:
  // The state of a run is the time of its next sweep.
  Task<StatusOr<Duration>> Sweep(JobRun& run);

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
  LeaderJob& job_;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SWEEPER_H_
