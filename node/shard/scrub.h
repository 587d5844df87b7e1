// Slowly and repeatedly reads everything in the node's store, which verifies its checksums. Disks
// corrupt data that is never read, and it is too late to notice that when the other replicas fail.
//
// If the scrub finds damage, the process ends, and its next start fetches the state from the other
// nodes (node/shard/storage.h). If there are too few other nodes for that, the node reports the
// damage and goes on.
#ifndef QUADRAFT_NODE_SHARD_SCRUB_H_
#define QUADRAFT_NODE_SHARD_SCRUB_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/shard/storage.h"

namespace quadraft::node {

struct ScrubOptions {
  // The pause from the end of one round to the next. Zero disables the scrub.
  Duration every{0};
  uint64_t bytes_per_second_max = 4u << 20;
};

class Scrub {
 public:
  struct Stats {
    uint64_t bytes_read = 0;
    // The number of completed rounds.
    uint64_t rounds = 0;
    uint64_t damages = 0;
    // When the last round ended, or zero if none has.
    WallTime last_round;
    // True while a round is running. The remaining fields describe that round.
    bool reading = false;
    MonotonicTime reading_since;
    uint64_t round_bytes = 0;
    // How much of the store's tables the round has passed, from 0 to 1.
    double round_share = 0;
  };

  // `end` ends the process, and gets the reason.
  Scrub(Env& env, Storage& storage, const ScrubOptions& options,
        std::function<void(const Status&)> end)
      : env_(env), storage_(storage), options_(options), end_(std::move(end)) {}

  Task<void> Run();
  const Stats& stats() const { return stats_; }

 private:
  Task<Status> ReadAll();
  void OnDamage(const Status& damage);

  Env& env_;
  Storage& storage_;
  const ScrubOptions options_;
  const std::function<void(const Status&)> end_;
  Stats stats_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SCRUB_H_
