// Empties what nobody reads from any more: spaces (the state before a snapshot was installed, a snapshot
// that was given up) and runs (what a merge replaced, what a crash left half written). A slice per turn of the loop;
// what a crash interrupts is found again by its marker (keys 'x' and 'y') and goes on.
//
// The keys of a run stay while some space names it, and its marker is then simply dropped (shared_runs.h).
#ifndef QUADRAFT_STORE_RUNS_SWEEPER_H_
#define QUADRAFT_STORE_RUNS_SWEEPER_H_

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"
#include "store/runs/run.h"

namespace quadraft::store {

inline constexpr size_t kSweptPerSlice = 2000;             // Keys,
inline constexpr size_t kSweptBytesPerSlice = 512u << 10;  // and of what had to be read for them.

class Sweeper {
 public:
  // `on_swept`: called whenever nothing is left to do.
  Sweeper(KvStore& kv, GroupId group, Closure on_swept = [] {}) : kv_(kv), group_(group), on_swept_(std::move(on_swept)) {}

  // What is marked and yet of use: a snapshot that is to go on.
  struct Kept {
    SpaceId space = 0;  // 0: none.
    std::set<std::pair<SpaceId, RunId>> runs;
  };
  Status Resume(const Kept& kept);  // At start: all else that is marked.
  void Add(SpaceId space);  // Its marker is written.
  // Takes back what Resume has begun for `space`, in the same turn of the loop. The marker stays.
  void Keep(SpaceId space);
  void AddRun(SpaceId space, RunId run);
  // Adds to `batch` what makes `heir` the owner of this group's markers in `space`, and drops the
  // jobs for them. The heir's sweeper finds them in Resume.
  Status HandOver(SpaceId space, GroupId heir, KvBatch* batch);
  // Adds to `batch` what makes `heir` the owner of all markers of this group, and gives it the jobs
  // for them. `batch` must be written in this turn of the loop.
  Status HandAllTo(Sweeper& heir, KvBatch* batch);
  bool idle() const { return jobs_.empty(); }

 private:
  struct Job {
    std::string marker;
    std::vector<std::string> prefixes;  // Of the keys that go.
    SpaceId space = 0;
    RunId run = 0;  // 0: the whole space.
  };
  struct KeySearch;
  // Calls `visit` with the space, the run or 0, the key and the value of each marker of the group.
  using MarkerVisitor = absl::FunctionRef<void(SpaceId, RunId, std::string_view, std::string_view)>;
  Status VisitMarkers(MarkerVisitor visit) const;
  // Resets the progress of the first job.
  void ForgetProgress();
  void Schedule();
  void RunSlice();
  // Moves the jobs that end in this slice to *finished. After an error, nothing of the slice was written.
  Status SweepSome(std::vector<Job>* finished);
  // Lets the first job begin again after a pause, or gives all jobs up.
  void NoteFailure(const Status& error);
  // True: `batch` has the last of the job. False: it is full.
  StatusOr<bool> Sweep(const Job& job, KvBatch* batch);
  Status ReleaseShares(SpaceId space, KvBatch* batch);
  bool SweepCounted(const Job& job, const RunExtent& extent, KvBatch* batch);
  // Starts a search for the job's next keys, unless it has none left.
  bool SweepPrefixes(const Job& job, const KvBatch& batch);
  void FinishSearch();

  KvStore& kv_;
  const GroupId group_;
  Closure on_swept_;
  std::deque<Job> jobs_;
  // How far the first job is. The marker of a run that was whole says what there is:
  uint64_t deleted_ = 0;  // Of its keys.
  // Else keys are looked for, which reads what they hold.
  size_t prefix_ = 0;
  bool released_ = false;  // ReleaseShares has run for this space.
  std::string from_;  // What of that prefix was deleted lies below. LevelDB walks over it slowly.
  size_t keys_max_ = 0;  // The current slice deletes at most this many keys.
  std::shared_ptr<KeySearch> search_;  // This is null unless a worker searches for the first job.
  bool scheduled_ = false;
  bool retrying_ = false;  // The next slice follows an error.
  int failures_ = 0;       // The errors since a job last ended.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_SWEEPER_H_
