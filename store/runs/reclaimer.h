// Gives the disk back what deleted data took. A key that is deleted is only covered in LevelDB, and
// what covers it is small: nothing would make LevelDB merge the two for a long time. This looks how
// much lies between the runs that there are, and when that is a good part of the disk it has
// LevelDB merge it away, a table or a few at a time (docs/adr/0016).
//
//   Reclaimer reclaimer(kv);
//   reclaimer.Look();            // Something was swept, or the store was opened.
//
// One round: plan (on a worker), wait until no snapshot needs what was deleted, mark the places,
// ask for each one until it is merged. Rounds follow each other as long as they help. For the loop.
#ifndef QUADRAFT_STORE_RUNS_RECLAIMER_H_
#define QUADRAFT_STORE_RUNS_RECLAIMER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/env/time.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

// Less than a quarter of what lives is not worth the work.
inline constexpr uint64_t kLivePerDead = 4;
inline constexpr size_t kPiecesPerRound = 512;  // A round takes so many half tables.

class Reclaimer {
 public:
  explicit Reclaimer(KvStore& kv) : kv_(kv) {}

  void Look();
  // For metrics: of blocks that no run has any more, as the last look found them.
  uint64_t dead_bytes() const { return plan_->dead_bytes; }

 private:
  struct Piece {  // Dead blocks, half a table of them at most.
    std::string begin, middle, end;
  };
  struct Plan {
    uint64_t dead_bytes = 0, live_bytes = 0;
    uint64_t piece_bytes = 0;
    std::vector<Piece> pieces;
    Status status;
  };
  static Plan MakePlan(const KvStore& kv, bool all);

  void After(Duration delay, void (Reclaimer::*step)());
  void BeginRound();
  void Planned();
  void Mark();
  void FlushMarks();
  void AskForNext();

  KvStore& kv_;
  std::shared_ptr<Plan> plan_ = std::make_shared<Plan>();
  uint64_t worth_below_ = UINT64_MAX;  // Fewer dead bytes than this: the round before helped.
  size_t at_ = 0;                      // Of the pieces.
  int asked_ = 0, merged_ = 0;         // For this one: in vain since the last merge, and merges.
  int retries_ = 0;                    // Since a look last found nothing to do.
  bool active_ = false;
  bool look_again_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RECLAIMER_H_
