#include "tools/cli/backup/prune_command.h"

#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "tools/cli/backup/place.h"
#include "tools/cli/backup/prune.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {
namespace {

std::string BackupNumbersText(const std::vector<uint64_t>& numbers) {
  if (numbers.empty()) return "no backup";
  return StrCat(numbers.size() == 1 ? "backup " : "backups ", absl::StrJoin(numbers, ", "));
}

void PrintPrunePlan(const PrunePlan& plan, const BackupOptions& options) {
  if (options.output == "json") {
    nlohmann::ordered_json report = {
        {"dry_run", options.dry_run},    {"backups", plan.backups},
        {"log_pieces", plan.log_pieces}, {"increments", plan.increments},
        {"bytes", plan.bytes},           {"first_wanted", plan.first_wanted},
        {"kept_as_bases", plan.bases},   {"log_lags", plan.log_lags}};
    if (!plan.unreadable.empty()) report["unreadable"] = plan.unreadable;
    std::cout << report.dump(2) << "\n";
    return;
  }
  std::cout << (options.dry_run ? "Would delete " : "Deleted ") << BackupNumbersText(plan.backups)
            << ", " << plan.log_pieces << (plan.log_pieces == 1 ? " piece" : " pieces")
            << " of the log and " << plan.increments
            << (plan.increments == 1 ? " increment" : " increments") << ", with " << plan.bytes
            << " bytes. Backup " << plan.first_wanted << " and all later ones stay.\n";
  if (!plan.bases.empty()) {
    std::cout << "They build upon " << BackupNumbersText(plan.bases)
              << ", which must stay too. To delete more, take a backup with --full and prune "
                 "before that one.\n";
  }
  if (!plan.unreadable.empty()) {
    std::cout << "A piece of the log cannot be read, so it stays with its older entries ("
              << plan.unreadable << ").\n";
  }
  if (plan.log_lags) {
    std::cout << "The archived log has not reached the oldest backup that stays. If a schedule is "
                 "running, it may still store older entries: prune again in ten seconds.\n";
  }
}

Task<int> PrunePlace(Env& env, const BackupOptions& options) {
  auto store = OpenPlace(env, options, /*make=*/false);
  if (!store.ok()) co_return Complain(store.status()), 2;
  const Retention retention{.before = options.before, .keep = options.keep};
  const StatusOr<PrunePlan> plan = co_await PlanPrune(**store, retention);
  if (!plan.ok()) co_return ComplainOfRead(plan.status());
  const Status intact = co_await CheckFirstWantedBackup(**store, *plan);
  if (!intact.ok()) co_return ComplainOfRead(intact);
  if (!options.dry_run) {
    const Status pruned = co_await Prune(**store, *plan);
    if (!pruned.ok()) {
      co_return Complain(FailedPrecondition(
          Message(pruned), "; the backups that stay are whole, and the command can be repeated"));
    }
  }
  PrintPrunePlan(*plan, options);
  co_return 0;
}

}  // namespace

int RunPrune(const BackupOptions& options) {
  if ((options.before != 0) == options.has_keep) {
    Complain(
        InvalidArgument("backup prune: give either --before NUMBER, the oldest backup that "
                        "stays, or --keep COUNT; --dry-run shows what would be deleted"));
    return 2;
  }
  return RunFlow(options.common, [&](Env& env) { return PrunePlace(env, options); });
}

}  // namespace quadraft::cli
