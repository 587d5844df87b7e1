// Reads everything that the node's store holds, slowly, time and again: disks lose bits that nobody looks at, and when the other copies fail
// it is too late to notice. Checksums are compared by whoever reads.
//
// After a damage the process ends: its next start has the other nodes bring back the state (node/shard/storage.h). Where the
// others are too few for that, the node says so and goes on.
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
  Duration every{0};  // From the end of one reading to the next; zero: never.
  uint64_t bytes_per_second_max = 4u << 20;
};

class Scrub {
 public:
  struct Stats {
    uint64_t bytes_read = 0;
    uint64_t rounds = 0;  // That came to their end.
    uint64_t damages = 0;
    WallTime last_round;   // The end of the last one; zero: none yet.
    bool reading = false;  // A round is under way:
    MonotonicTime reading_since;
    uint64_t round_bytes = 0;
    double round_share = 0;  // How much of the store's tables the round has passed, from 0 to 1.
  };

  // `end`: ends the process, with the reason.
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
