// The work behind CompanionKeeper, whose header describes the public methods.
//
// Each change of the runs or the indexers leads to a review, which finds the companions that are
// missing and those that can go. One slice of work is on a worker at a time. The slices go in turn
// to a builder for each of three sizes of runs and to the oldest verification, so the run of a
// fold never waits for that of a large merge.
//
// A store without indexers and companions sets no timer and writes nothing.
#ifndef QUADRAFT_STORE_COMPANIONS_COMPANION_UPKEEP_H_
#define QUADRAFT_STORE_COMPANIONS_COMPANION_UPKEEP_H_

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/companions/companion_builder.h"
#include "store/companions/companion_check.h"
#include "store/companions/companion_keeper.h"
#include "store/companions/companion_ledger.h"
#include "store/kv/background_work.h"
#include "store/runs/run_store.h"
#include "store/runs/run_watcher.h"

namespace quadraft::store {

class CompanionUpkeep final : public RunWatcher {
 public:
  // Returns the store's watcher of runs.
  static std::shared_ptr<CompanionUpkeep> Start(KvStore& kv);
  ~CompanionUpkeep() override { StopWork(); }

  void SetIndexers(Indexers indexers);
  void SetLimits(const CompanionLimits& limits) { limits_ = limits; }
  CompanionProgress ProgressOf(const Hash128& fingerprint) const;
  void Verify(const Hash128& fingerprint, CompanionKeeper::VerifyDone done);
  Status Join(const void* state, CompanionKeeper::Member member);
  void Leave(const void* state);
  CompanionLedger& ledger() { return ledger_; }
  StatusOr<bool> Purge(uint64_t mark);

  void RunsChanged() override;
  void RunsMerged(std::span<const std::shared_ptr<const StoredRun>> inputs,
                  const StoredRun* output) override;

 private:
  static constexpr size_t kBuilders = 3;
  // A companion that is missing.
  struct Wanted {
    std::shared_ptr<const StoredRun> run;
    // After a failure, the next attempt waits until `not_before`.
    int failures = 0;
    MonotonicTime not_before = {};
    Status error = {};
  };
  struct Verification {
    Hash128 fingerprint;
    CompanionKeeper::VerifyDone done;
    // These runs are left to check.
    StoredRuns runs = {};
    std::unique_ptr<CompanionCheck> check = nullptr;
    CompanionReport report = {};
  };
  using Step = absl::AnyInvocable<Status(const KvSnapshot&, const Dictionary&)>;

  explicit CompanionUpkeep(KvStore& kv);

  // Has Turn run after `delay`, unless it is due earlier.
  void Wake(Duration delay);
  void Turn();
  Status Review();
  void NoteDamage(const Status& damage);
  // Runs `step` on a worker, and then `done` and another turn on the loop.
  void Offload(Step step, absl::AnyInvocable<void(const Status&)> done);
  void StopWork();

  // These two return false if they have started no slice.
  bool Build(size_t lane);
  bool Check();
  void BeginBuilder(size_t lane);
  void EndSlice(size_t lane, const Status& status);
  void Abandon(size_t lane);
  bool HasRoom() const;

  // companion_verification.cc
  bool IsCurrent(const CompanionCheck& check) const;
  void BeginCheck(Verification& verification) const;
  void EndCheckSlice(const Status& status);
  void Report(CompanionKeeper::VerifyDone done, StatusOr<CompanionReport> report);
  void EndVerification(const Status& status);

  const std::unique_ptr<KvStore> kv_;
  std::weak_ptr<CompanionUpkeep> self_;
  CompanionLimits limits_;
  CompanionLedger ledger_;
  std::vector<std::pair<const void*, CompanionKeeper::Member>> members_;

  // The next two are as of the last review, which is due again if `changed_` is set.
  std::set<RunName> live_;
  std::map<CoverKey, Wanted> wanted_;
  bool changed_ = false;

  std::array<std::unique_ptr<CompanionBuilder>, kBuilders> builders_;
  std::deque<Verification> verifications_;
  // The lane that had the last slice. The one behind the builders is that of the verifications.
  size_t lane_ = 0;
  KvBatch batch_;
  Status worked_;
  TimerId timer_;
  MonotonicTime due_ = MonotonicTime::max();
  // While this is pending, the worker owns batch_, worked_ and the builder or check of lane_.
  BackgroundJob slice_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_COMPANIONS_COMPANION_UPKEEP_H_
