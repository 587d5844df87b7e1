// Writes the chunks of quads of one snapshot stream into its staging place.
//
//   SnapshotIntake intake(parts);
//   QR_RETURN_IF_ERROR(intake.Add(chunk));       // For each chunk of quads.
//   QR_RETURN_IF_ERROR(intake.Drain());          // The staging place has all of them now.
//
// The first chunks are written at once. Later ones are gathered into batches of the size of a bulk
// run, which pass through these steps in their order:
//
// 1. Workers search the dictionary for the terms, one chunk each.
// 2. The event loop gives ids to the new terms.
// 3. A worker decides which quads are changes, and sorts their rows.
// 4. The loop adds the rows, the sums and the progress to the staging place, and folds it.
//
// Three batches are under way at most. If the sender is faster than the workers, Add waits for the
// jobs that are running, and does the work of the others itself. An error in a chunk may therefore
// be returned by a later call. Every error is final. Everything here is called on the loop.
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_INTAKE_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_INTAKE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "store/dictionary/dictionary_writer.h"
#include "store/kv/work_budget.h"
#include "store/state/offloaded_steps.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_staging.h"

namespace quadraft::store {

class SnapshotIntake {
 public:
  struct Parts {
    KvStore& kv;
    DictionaryWriter& terms;
    std::shared_ptr<SnapshotStaging> staging;
    WorkAccount account;
    // The snapshot's index, and what the sender of a timestamped one has said about itself.
    LogIndex index;
    BaseTimes times;
    // The rows of chunks without timestamps get this one.
    Timestamp at;
    // This is true for a state whose timestamps are not its indexes.
    bool stamped = false;
    // Returns an error once the state has dropped the staging place.
    std::function<Status()> check;
    // Folds the staging place if that is due.
    std::function<Status()> fold;
  };

  explicit SnapshotIntake(Parts parts);
  // Drops the chunks that have not been written.
  ~SnapshotIntake();

  // With `alone`, the chunk ends its batch, which keeps the steps on the loop short.
  Status Add(const QuadChunk& chunk, bool alone = false);
  // Returns true while workers have a batch.
  bool busy() const { return searching_ != nullptr || deciding_ != nullptr; }
  Status Drain();

 private:
  struct Chunk;
  struct Batch;
  enum class Mode : uint8_t { kIfReady, kWaiting, kWithoutWorkers };

  void OnJobsEnded();
  // Moves each batch on by one step. `gathered` becomes the one whose terms are searched.
  Status Advance(Mode mode, std::unique_ptr<Batch> gathered);
  Status TakeSteps(Mode mode, std::unique_ptr<Batch> gathered);
  Status GiveIds(Batch* batch);
  Status Decide(Batch* batch) const;
  Status SetVersions(Timestamp since, Chunk* chunk, Batch* batch) const;
  Status Write(Batch* batch);

  const Parts parts_;
  Status failed_;
  uint64_t quads_ = 0;
  bool gathers_ = false;
  // This is true while a call of Advance is on the stack, and during the destruction.
  bool advancing_ = false;
  std::unique_ptr<Batch> gathering_, searching_, deciding_;
  // These end first, because their jobs use the batches.
  OffloadedSteps search_jobs_, decision_job_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_INTAKE_H_
