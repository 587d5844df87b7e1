// Compacts a dense store now: it merges all runs of each state, forgets the unused terms, merges
// the dictionary's index, and waits until the keys of all replaced runs and their companions are
// deleted. Writes and queries go on meanwhile. LevelDB's files still hold the old values
// afterwards.
//
//   StoreCompaction compaction(kv, /*erase=*/true);
//   QR_ASSIGN_OR_RETURN(CompactionProgress progress, compaction.Advance());  // Until finished.
//
// With `erase`, each state first gives up its old versions and its staged snapshot. Use this class
// on the loop only. States may be opened, cut and removed meanwhile.
#ifndef QUADRAFT_STORE_STATE_STORE_COMPACTION_H_
#define QUADRAFT_STORE_STATE_STORE_COMPACTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

class CompanionKeeper;
class GraphState;
class RunStore;
class TermCollector;

inline constexpr std::string_view kLongReaders =
    "a long query, update, backup or snapshot (see `quadraft queries`)";

struct CompactionProgress {
  bool finished = false;
  // What is being done, as a phrase such as "merges the runs of group 3".
  std::string step;
  // If this is not empty, the step cannot go on before what it names has ended.
  std::string blocked_by;
  // How far the step is. The unit is empty if that is not known.
  uint64_t done = 0, total = 0;
  std::string unit;
};

class StoreCompaction {
 public:
  // At least one state of `kv` must be open.
  StoreCompaction(KvStore& kv, bool erase);
  // An erasure keeps the versions above `erased_through`, as far as they are needed.
  StoreCompaction(KvStore& kv, bool erase, Timestamp erased_through);

  // Starts the next step if the last one has ended. Returns FailedPrecondition if the store is not
  // dense, ResourceExhausted if the disk has no room for a merge, and the store's errors.
  StatusOr<CompactionProgress> Advance();
  uint64_t terms_forgotten() const { return terms_forgotten_; }

 private:
  enum class Stage : uint8_t { kStates, kTerms, kIndex, kOldRuns, kCompanions, kFinished };
  // A merge of all runs of a space, with the space's counters at its start.
  struct Merge {
    SpaceId space = 0;
    uint64_t full_merges = 0, rows_merged = 0;
    uint64_t rows = 0;
  };

  StatusOr<CompactionProgress> AdvanceStage();
  // Returns the first open state that the stage is not done with, or null.
  GraphState* NextState() const;
  StatusOr<CompactionProgress> MergeState(GraphState& state);
  StatusOr<CompactionProgress> MergeAll(RunStore& runs, std::string step);
  StatusOr<CompactionProgress> ForgetTerms();
  CompactionProgress AwaitOldRuns();
  StatusOr<CompactionProgress> PurgeCompanions();

  const bool erase_;
  const Timestamp erased_through_;
  const std::shared_ptr<TermCollector> collector_;
  const std::shared_ptr<CompanionKeeper> companions_;
  std::optional<uint64_t> companion_mark_;
  Stage stage_ = Stage::kStates;
  // The groups that the stage is done with.
  std::set<GroupId> done_;
  std::optional<Merge> merge_;
  // The collector's count when this compaction began its round.
  std::optional<uint64_t> forgotten_before_;
  uint64_t terms_forgotten_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_STORE_COMPACTION_H_
