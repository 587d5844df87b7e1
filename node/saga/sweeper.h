// Removes the sagas that ended more than a week ago from the shards that this node leads. It has a
// timer only while it knows of a saga that it will have to remove.
#ifndef QUADRAFT_NODE_SAGA_SWEEPER_H_
#define QUADRAFT_NODE_SAGA_SWEEPER_H_

#include <cstddef>
#include <optional>

#include "node/base/wakeup.h"
#include "node/saga/saga_store.h"

namespace quadraft::node::saga {

inline constexpr Duration kEndedKeptFor = seconds(7 * 86'400);

class Sweeper {
 public:
  // A sweep reads all ended sagas, so sweeps are this far apart.
  static constexpr Duration kInterval = seconds(3600);
  // A new leader waits this long for its first sweep, and so does a sweep that has failed.
  static constexpr Duration kDelay = seconds(600);
  static constexpr size_t kBatchMax = 256;

  Sweeper(const Context& context, Catalog& catalog, SagaStore& store)
      : context_(context), catalog_(catalog), store_(store), wakeup_(context.env) {}

  // Makes sure that a sweep begins within `delay`.
  void SweepWithin(Duration delay);

 private:
  Task<void> Loop();
  // Lowers `*next` to the time at which the first remaining saga expires.
  Task<Status> Sweep(BucketRange buckets, std::optional<WallTime>* next);

  const Context& context_;
  Catalog& catalog_;
  SagaStore& store_;
  Wakeup wakeup_;
  std::optional<WallTime> due_;
  bool looping_ = false;
};

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_SWEEPER_H_
