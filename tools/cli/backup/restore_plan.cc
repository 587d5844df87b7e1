#include "tools/cli/backup/restore_plan.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "tools/cli/backup/place.h"

namespace quadraft::cli {
namespace {

bool IsNewerThanWanted(const BackupEnd& end, const RestoreRequest& request) {
  return LogIndex(end.index) > request.into.until || end.unix_ms > request.into.until_unix_ms;
}

// The last whole backup that is not newer than what is wanted.
StatusOr<uint64_t> Choose(const Catalog& catalog, const RestoreRequest& request) {
  const Backup* const last = catalog.LastWhole();
  const bool only_whole = std::ranges::none_of(
      catalog.backups, [](const auto& row) { return row.second.end && row.second.end->by_ranges; });
  if (last != nullptr && last->end->shards > 1 && only_whole &&
      (WantsIndex(request) || WantsTime(request))) {
    return Unimplemented(
        "these backups of several shards were made without increments, so --to-time and --to-index "
        "cannot be honoured: choose a backup with --number (`quadraft backup list` shows them)");
  }
  if (request.number != 0) return request.number;
  for (auto it = catalog.backups.rbegin(); it != catalog.backups.rend(); ++it) {
    if (it->second.end && !IsNewerThanWanted(*it->second.end, request)) return it->first;
  }
  if (catalog.LastWhole() == nullptr) return NotFound(request.place, " has no whole backup");
  return NotFound("all backups in ", request.place,
                  " are newer than that; `quadraft backup list` shows them");
}

// A place that spans `cluster grow` has the log up to that moment, and increments afterwards.
Task<Status> PlanIncrements(BackupStore& store, const Catalog& catalog,
                            const RestoreRequest& request, const LogEnd& log_end,
                            RestorePlan* plan) {
  const store::BackupTime wanted{request.into.until_unix_ms, request.into.until};
  const bool has_target = WantsIndex(request) || WantsTime(request);
  std::vector<Link> links;
  links.reserve(plan->chain.size());
  for (const Backup& backup : plan->chain)
    links.push_back(LinkOf(backup.number, backup.end.value_or(BackupEnd())));
  std::vector<Link> later;
  if (request.with_log) later = LinksAfter(catalog, links.back().end, wanted, has_target);
  const bool log_reaches =
      LogIndex(log_end.index) >= wanted.index || log_end.unix_ms >= wanted.unix_ms;
  if (!plan->end().by_ranges && (later.empty() || log_reaches)) co_return OkStatus();
  links.insert(links.end(), later.begin(), later.end());
  QR_CO_ASSIGN_OR_RETURN(plan->moment, co_await FindMoment(store, links, wanted, log_end));
  plan->links = std::move(links);
  plan->log.clear();
  co_return OkStatus();
}

// Returns DataLoss if the newest moment is wanted, and the increments do not lead there.
Status CheckArchiveEndIsReached(const Catalog& catalog, const RestoreRequest& request,
                                uint64_t number) {
  if (!request.with_log || WantsIndex(request) || WantsTime(request)) return OkStatus();
  const std::optional<Gap> gap = UnreachableIncrements(catalog);
  if (!gap || number != catalog.LastWhole()->number) return OkStatus();
  return DataLoss("the increment after index ", gap->from.index, " is missing in ", request.place,
                  ", so the updates from there up to index ", gap->to.index,
                  " cannot be restored; put its files back, or take a new backup");
}

}  // namespace

StatusOr<std::unique_ptr<BackupStore>> OpenRestoreSource(Env& env, const RestoreRequest& request) {
  return OpenPlace(env, request.place, request.keys, /*make=*/false);
}

bool WantsIndex(const RestoreRequest& request) {
  return request.into.until.value() != std::numeric_limits<uint64_t>::max();
}
bool WantsTime(const RestoreRequest& request) {
  return request.into.until_unix_ms != std::numeric_limits<int64_t>::max();
}

Task<StatusOr<RestorePlan>> PlanRestore(Env& env, const RestoreRequest& request) {
  QR_CO_ASSIGN_OR_RETURN(const auto store, OpenRestoreSource(env, request));
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(*store));
  RestorePlan plan;
  QR_CO_ASSIGN_OR_RETURN(plan.number, Choose(catalog, request));
  QR_CO_ASSIGN_OR_RETURN(const std::vector<const Backup*> chain, catalog.ChainOf(plan.number));
  for (const Backup* const backup : chain) plan.chain.push_back(*backup);
  if (IsNewerThanWanted(plan.end(), request)) {
    co_return FailedPrecondition("backup ", plan.number, " is of index ", plan.end().index, " at ",
                                 TimeText(plan.end().unix_ms),
                                 ", which is later than what was asked for: leave out --number");
  }
  StatusOr<LogEnd> log_end = LogEnd();
  if (request.with_log) {
    // The log ends before the later backups of a cluster that has grown. A damaged piece is
    // reported when it is applied.
    log_end = co_await ReadLogEnd(*store, catalog);
    if (!log_end.ok() || log_end->index >= plan.end().index) plan.log = catalog.log;
  }
  plan.log_left_out = !request.with_log && !(catalog.log.empty() && catalog.increments.empty());
  plan.archive_damage = CheckArchiveEndIsReached(catalog, request, plan.number);
  if (!request.into.stop_at_gap) QR_CO_RETURN_IF_ERROR(plan.archive_damage);
  const LogEnd known_end = log_end.value_or(LogEnd());
  QR_CO_RETURN_IF_ERROR(co_await PlanIncrements(*store, catalog, request, known_end, &plan));
  QR_CO_ASSIGN_OR_RETURN(plan.erasures, co_await PlanErasures(env, *store, request.keep_expired,
                                                              request.target_erasures));
  if (plan.erasures) plan.erasures->copied = request.copied;
  co_return plan;
}

}  // namespace quadraft::cli
