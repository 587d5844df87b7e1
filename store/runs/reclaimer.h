// Gives the disk back what deleted and overwritten values take. LevelDB only covers such a value,
// and what covers it is small, so nothing would make LevelDB merge the two for a long time. The
// reclaimer finds the key ranges with dead bytes, and has them merged (store/kv/table_merger.h)
// once they are a good part of the store (docs/adr/0016).
//
//   Reclaimer reclaimer(kv);
//   reclaimer.Look();            // Something was swept, or the store was opened.
//
// What lies between the existing runs is dead, which is cheap to measure. All other kinds of keys
// are read on a worker, and compared with the space that they take. While the store is being
// written to, only much dead data is worth a merge. Some seconds after the last write the reclaimer
// flushes LevelDB's log and gives back nearly all of it. It then rests until the next write.
//
// All reclaimers of a store share one worker object. They are used on the loop.
#ifndef QUADRAFT_STORE_RUNS_RECLAIMER_H_
#define QUADRAFT_STORE_RUNS_RECLAIMER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/time.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

// An idle store keeps at most one dead byte for this many live ones.
inline constexpr uint64_t kLivePerDead = 16;
// A round merges at most this many key ranges. The last one covers all further dead data.
inline constexpr size_t kPiecesPerRound = 512;

class Reclaimer {
 public:
  explicit Reclaimer(KvStore& kv);

  void Look();
  // Returns the dead bytes that the last look found, for metrics.
  uint64_t dead_bytes() const;

 private:
  class Rounds;
  std::shared_ptr<Rounds> rounds_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RECLAIMER_H_
