// Makes a dense store forget the terms that no row uses any more. All states of the store share one
// collector. A round is a mark and sweep that runs beside writes and queries:
//
// 1. The dictionary begins to mark each id that it hands to a writer, and the round waits for the
//    writers that began earlier. Every id in use is then marked or in a run.
// 2. Workers mark the ids in the runs of all spaces, including staged and retired ones.
// 3. The round waits for the views that are older than those runs, since they may see other rows.
// 4. New views stop finding unmarked terms, and the round waits for those that still find them. So
//    a query for a deleted text does not keep that text alive.
// 5. The unmarked terms are removed (store/dictionary/term_sweep.h).
//
// Waiting for views and writers means waiting for all holders of DictionaryWriter::dictionary().
// Whatever keeps ids across turns of the loop, outside of a run, must hold that pointer. SetCache
// is an exception: it only compares its ids, and ids are never reused.
//
// A round begins by itself once merges and dropped spaces have removed enough rows. That count is
// stored, so an interrupted round is repeated after a restart. A round needs every group of the
// store to be open. Use this class on the loop only.
#ifndef QUADRAFT_STORE_STATE_TERM_COLLECTOR_H_
#define QUADRAFT_STORE_STATE_TERM_COLLECTOR_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "store/dictionary/dictionary_writer.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

class GraphState;

// A round is due when this many rows were removed, and at least one for each kRowsPerDroppedRow
// that are left. It begins kCollectionDelay later.
inline constexpr uint64_t kDroppedRowsMin = 10'000;
inline constexpr uint64_t kRowsPerDroppedRow = 4;
inline constexpr Duration kCollectionDelay = seconds(10);

// Returns the number of rows in all runs, including those that are being folded.
uint64_t RowCountOf(const RunSet& runs);

class TermCollector {
 public:
  enum class Phase : uint8_t { kIdle, kWaiting, kMarking, kSweeping };
  struct Progress {
    Phase phase = Phase::kIdle;
    // These count rows while marking, and sequence numbers while sweeping.
    uint64_t done = 0, total = 0;
  };

  static StatusOr<std::shared_ptr<TermCollector>> Of(KvStore& kv,
                                                     std::shared_ptr<DictionaryWriter> terms);
  TermCollector(KvStore& kv, std::shared_ptr<DictionaryWriter> terms, uint64_t dropped_rows);
  ~TermCollector();

  void Join(GraphState* state);
  void Leave(GraphState* state);
  const std::vector<GraphState*>& states() const { return states_; }
  DictionaryWriter& terms() { return *terms_; }

  // Takes note that rows have left the store, and schedules a round if one is due.
  void NoteDroppedRows(uint64_t rows);
  // Begins a round now, in place of one that is running.
  void BeginRound();
  Progress progress() const;
  // Returns the outcome of the last round that has ended.
  const Status& outcome() const { return outcome_; }
  // Returns how many terms the ended rounds of this process have forgotten.
  uint64_t forgotten() const { return forgotten_; }

 private:
  struct Round;
  using Step = Status (TermCollector::*)();

  bool IsDue() const;
  void ScheduleRound();
  void StoreDroppedRows();
  // Returns a closure that runs `step` unless the round has ended. An error ends the round.
  Closure InRound(Step step);
  void AwaitHolders(Step next);
  Status DropEarlyWork();
  Status TakeRuns();
  Status MarkSlice();
  Status FlushTerms();
  Status HideUnmarked();
  Status SweepSlice();
  Status WriteSlice();
  void EndRound(const Status& outcome);

  const std::unique_ptr<KvStore> kv_;
  const std::shared_ptr<DictionaryWriter> terms_;
  std::vector<GraphState*> states_;
  // The rows that have left the store and whose terms no round has examined.
  uint64_t dropped_rows_;
  uint64_t forgotten_ = 0;
  Status outcome_;
  bool scheduled_ = false;
  std::shared_ptr<Round> round_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_TERM_COLLECTOR_H_
