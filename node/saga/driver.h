// Finds the unfinished sagas of the shards that this node leads, and gives each a runner.
//
// A new leader scans its shard for the open and the stuck sagas. From then on it reads only their
// changes, and only after its replica has applied a write to an internal graph. That is how starts
// and commands reach it from any node, so no message can be lost. A split, a merge and a move give
// a shard a new leader, and need nothing else.
#ifndef QUADRAFT_NODE_SAGA_DRIVER_H_
#define QUADRAFT_NODE_SAGA_DRIVER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "node/base/wakeup.h"
#include "node/saga/runner.h"
#include "node/saga/sweeper.h"

namespace quadraft::node::saga {

class Driver {
 public:
  // The most sagas that a node keeps track of. It scans for the others once half of these have
  // ended.
  static constexpr size_t kTrackedMax = 100'000;
  // The most runners that work at once. A saga that only waits for its next attempt does not count.
  static constexpr size_t kActiveMax = 1024;
  static constexpr size_t kCommitsMax = 64;
  // Three services that hang leave a quarter of the runners and the calls to the others.
  static constexpr size_t kCallsMax = 1024, kCallsPerServiceMax = 256;
  // A leader reads the changes of a shard's sagas at most this often.
  static constexpr Duration kReadInterval = milliseconds(5);

  Driver(const FeatureContext& context, Catalog& catalog, SagaStore& store);

  size_t tracked() const { return sagas_.size(); }
  size_t stuck() const;
  const Counters& counters() const { return counters_; }

 private:
  // A shard that this node leads in one term. Its run owns it.
  struct Led {
    JobRun& run;
    // The driver knows the shard's sagas up to this timestamp. Without it, it must scan.
    std::optional<Timestamp> read_until;
    // The next read is to be a scan.
    bool rescan = false;
    bool reading = false;
    // The sagas whose runners have ended during the present read, which may still show them.
    std::set<SagaRef> ended;
  };
  struct Tracked {
    std::shared_ptr<Runner> runner;
    std::weak_ptr<Led> shard;
    bool stuck = false, active = false;
    // When the runner is to go on, if it is in `queue_`.
    std::optional<MonotonicTime> due;
  };

  std::vector<JobWork> ListWork();
  void Observe(Shard& shard);
  static void Rescan(const std::weak_ptr<Led>& shard);
  bool MayDrive(const SagaRef& ref);

  Task<StatusOr<Duration>> Watch(JobRun& run);
  Task<Status> Read(std::shared_ptr<Led> shard, BucketRange buckets);
  void Notice(const std::shared_ptr<Led>& shard, Toggle toggle, Timestamp at);

  Task<StatusOr<Duration>> ReportTrouble(JobRun& run);
  Task<void> ActivateWhenDue();
  void Schedule(const SagaRef& ref, Tracked& saga, std::optional<MonotonicTime> due);
  void Activate(const SagaRef& ref, Tracked& saga);
  Task<void> Drive(SagaRef ref, std::shared_ptr<Runner> runner);

  const FeatureContext& context_;
  Catalog& catalog_;
  SagaStore& store_;
  Slots commits_, calls_;
  ServiceShares services_{kCallsPerServiceMax};
  Counters counters_;
  const Runner::Parts runner_parts_;
  Sweeper sweeper_;
  LeaderJob& job_;
  // This fails in place of `job_`, whose pauses would delay the other sagas of the shard.
  LeaderJob& steps_job_;

  Wakeup wakeup_;
  bool looping_ = false, overflowed_ = false;
  // The shards whose writes wake their runs. An entry expires when its Shard is freed.
  std::map<GroupId, std::weak_ptr<const void>> observed_;
  std::vector<std::weak_ptr<Led>> led_;
  // The datasets whose sagas the runs read.
  DatasetIds datasets_;
  std::map<SagaRef, Tracked> sagas_;
  std::set<std::pair<MonotonicTime, SagaRef>> queue_;
  size_t active_ = 0;
  // The shards outlive the driver, and so do their observers.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_DRIVER_H_
