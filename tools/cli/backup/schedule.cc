#include "tools/cli/backup/schedule.h"

#include <iostream>
#include <utility>

#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/backup/increment_archive.h"
#include "tools/cli/backup/log_archive.h"
#include "tools/cli/backup/place.h"
#include "tools/cli/backup/prune.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

constexpr Duration kStopLook = milliseconds(50);
// This also holds if a turn fails at once while the archive asks for a backup.
constexpr Duration kTurnPauseMin = seconds(1);
constexpr Duration kArchiveBeginTimeout = seconds(30);
// Below the 30 seconds after which Kubernetes kills a pod.
constexpr Duration kDrainTimeout = seconds(20);
// A plain schedule asks this often whether the cluster has been encrypted.
constexpr Duration kEncryptionLook = seconds(10);

void Say(const std::string& line) {
  std::cout << line << std::endl;
}  // At once: it may go to a log.

Task<Status> RemoveOld(BackupStore& store, uint64_t keep) {
  const Retention retention{.keep = keep};
  QR_CO_ASSIGN_OR_RETURN(const PrunePlan plan, co_await PlanPrune(store, retention));
  co_return co_await Prune(store, plan);
}

// Whether so many build upon each other already.
bool ChainIsLong(const Catalog& catalog, uint64_t full_every) {
  const Backup* const last = catalog.LastWhole();
  if (last == nullptr) return false;
  const auto chain = catalog.ChainOf(last->number);
  return !chain.ok() || chain->size() >= full_every;
}

// `last_taken` is the number of the last backup that this schedule has taken, or zero.
Task<Status> TakeTurn(Env& env, BackupStore& store, const BackupOptions& options,
                      const std::vector<std::string>& endpoints, IncrementArchive& increments,
                      ErasureCopier& erasures, uint64_t* last_taken) {
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store));
  // Only this shows a second schedule at a bucket, which has no locks.
  const Backup* const last = catalog.LastWhole();
  if (*last_taken != 0 && last != nullptr && last->number > *last_taken) {
    *last_taken = last->number;
    Say(StrCat("backup ", last->number, " was taken by another command; if that is a second ",
               "schedule, stop one of the two"));
  }
  const bool full = options.full || ChainIsLong(catalog, options.full_every);
  FirstBackupHook announce = [&erasures] { return erasures.CopyOrSay(); };
  const StatusOr<uint64_t> created = co_await CreateBackup(
      env, store, endpoints, full, /*shows_progress=*/false, std::move(announce));
  increments.NoteBackup();
  QR_CO_ASSIGN_OR_RETURN(const uint64_t number, created);
  *last_taken = number;
  Say(StrCat("backup ", number, " is whole"));
  co_return Annotate(co_await RemoveOld(store, options.keep), "old backups stay");
}

Task<void> TakeTurns(Env& env, BackupStore& store, const BackupOptions& options,
                     const std::vector<std::string>& endpoints, const LogArchive& archive,
                     IncrementArchive& increments, ErasureCopier& erasures) {
  const MonotonicTime deadline = env.clock().Now() + kArchiveBeginTimeout;
  while (options.log && !archive.has_begun() && env.clock().Now() < deadline)
    co_await Sleep(env.executor(), kStopLook);
  uint64_t last_taken = 0;
  while (true) {
    const MonotonicTime next = env.clock().Now() + seconds(options.every_s);
    Status done =
        co_await TakeTurn(env, store, options, endpoints, increments, erasures, &last_taken);
    if (!done.ok()) Say(StrCat("backup: ", Message(done)));
    // After a failed turn the cluster may be down, and Follow makes the copy when it is back.
    if (done.ok()) co_await erasures.CopyOrSay();
    co_await Sleep(env.executor(), kTurnPauseMin);
    // A cluster that has just grown, was finalized or has recovered a shard gets a backup out of
    // turn.
    while (env.clock().Now() < next && !increments.wants_backup())
      co_await Sleep(env.executor(), kStopLook);
  }
}

// Sets `refusal` if no later turn could succeed with these flags. That is so if they do not fit the
// place, or if the cluster is or becomes encrypted and the place is plain.
Task<void> WatchProtection(Env& env, BackupStore& store, const std::vector<std::string>& endpoints,
                           Status* refusal) {
  const StatusOr<store::ObjectSizes> listed = co_await store.List();
  if (keys::IsWrongKey(listed.status()) || absl::IsInvalidArgument(listed.status()))
    *refusal = listed.status();
  const Catalog none;
  while (refusal->ok() && store.protection() == store::Protection::kPlain) {
    const StatusOr<BackupSources> sources = co_await SourcesOf(env, endpoints, none);
    if (sources.ok()) *refusal = CheckProtection(store, *sources);
    co_await Sleep(env.executor(), kEncryptionLook);
  }
}

// The log can be archived until the cluster turns out to be stamped.
Task<void> Archive(LogArchive& log, IncrementArchive& increments) {
  co_await log.Run();
  increments.Start();
}

}  // namespace

Task<int> RunSchedule(Env& env, const BackupOptions& options, std::vector<std::string> endpoints,
                      std::function<bool()> stop_requested) {
  auto store = OpenPlace(env, options, /*make=*/true);
  if (!store.ok()) co_return Complain(store.status()), 2;
  const StatusOr<std::shared_ptr<void>> lock = (*store)->LockSchedule();
  if (absl::IsFailedPrecondition(lock.status())) co_return Complain(lock.status());
  // A disk that is full now must not end the schedule, which tries again at each turn.
  if (!lock.ok())
    Say(StrCat("cannot prevent a second schedule from running: ", Message(lock.status())));
  LogArchive archive(env, **store, endpoints, Say);
  IncrementArchive increments(env, **store, endpoints, Say);
  ErasureCopier erasures(env, **store,
                         {.place = options.place, .endpoints = endpoints, .say = Say});
  Status refusal;
  TaskScope archiving, turns;
  turns.Spawn(WatchProtection(env, **store, endpoints, &refusal));
  if (options.log) archiving.Spawn(Archive(archive, increments));
  turns.Spawn(TakeTurns(env, **store, options, endpoints, archive, increments, erasures));
  turns.Spawn(erasures.Follow());
  while (refusal.ok() && (!stop_requested || !stop_requested()))
    co_await Sleep(env.executor(), kStopLook);
  if (!refusal.ok()) co_return Complain(refusal);
  turns.DestroyAll();  // The next run goes on with a backup that is under way.
  const MonotonicTime deadline = env.clock().Now() + kDrainTimeout;
  co_await erasures.CopyIfNewer();
  if (!options.log) co_return 0;
  Status drained = co_await archive.Drain(deadline);
  if (drained.ok()) drained = co_await increments.Drain(deadline);
  if (!drained.ok()) Say(StrCat("log: ", Message(drained)));
  co_return drained.ok() ? 0 : 1;
}

}  // namespace quadraft::cli
