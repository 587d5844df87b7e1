#include "tools/cli/backup/erasure_commands.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "tools/cli/backup/catalog.h"
#include "tools/cli/backup/create.h"
#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/backup/place.h"
#include "tools/cli/backup/prune.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/quantity.h"
#include "tools/cli/common/world.h"

namespace quadraft::cli {

ErasureCopier::Options CopierOptionsOf(const BackupOptions& options,
                                       std::vector<std::string> endpoints) {
  return {.place = options.place,
          .endpoints = std::move(endpoints),
          .say = [](const std::string& line) { std::cerr << "quadraft: " << line << "\n"; },
          .foreign = options.foreign};
}

namespace {

// A schedule stores a change within ten seconds, plus the time that this takes.
constexpr Duration kScheduleDelay = seconds(15);
// A warning names at most this many hashes.
constexpr size_t kNamedHashesMax = 10;

// A recovery may have lost such entries together with their deletions, or the place's own cluster
// has erased more since this one was restored. A later erasure of the same IRI makes up for one.
void WarnOfMissingErasures(const privacy::ErasureList& of_cluster,
                           const privacy::ErasureList& of_place) {
  std::map<Hash128, uint64_t> last_erased;
  for (const privacy::Erasure& erasure : of_cluster) {
    uint64_t& last = last_erased[erasure.terms.front()];
    last = std::max(last, erasure.unix_ms);
  }
  size_t missing = 0;
  std::string named;
  for (const privacy::Erasure& erasure : privacy::MissingErasures(of_cluster, of_place)) {
    if (last_erased[erasure.terms.front()] > erasure.unix_ms || ++missing > kNamedHashesMax)
      continue;
    StrAppend(&named, "\n  ", erasure.terms.front().ToHex(), " of ",
              TimeText(static_cast<int64_t>(erasure.unix_ms)));
  }
  if (missing == 0) return;
  std::cerr
      << "Warning: the place has " << Quantity(missing, "erasure")
      << " that this cluster lacks, so the cluster may have that data. Erase those IRIs again. "
         "Their hashes "
      << (missing > kNamedHashesMax ? "include:" : "are:") << named << "\n";
}

Task<Status> CopyAndNote(ErasureCopier& copier) {
  QR_CO_RETURN_IF_ERROR(co_await copier.Copy());
  co_return copier.noted();
}

class BackupExpiry {
 public:
  BackupExpiry(Env& env, BackupStore& store, const BackupOptions& options,
               std::vector<std::string> endpoints)
      : env_(env),
        store_(store),
        options_(options),
        endpoints_(std::move(endpoints)),
        copier_(env, store, CopierOptionsOf(options, endpoints_)) {}

  Task<Status> Run() {
    QR_CO_ASSIGN_OR_RETURN(bool holds, co_await HoldsErasedText());
    if (!holds) {
      std::cout << "No backup there holds erased data, so nothing was deleted.\n";
      co_return OkStatus();
    }
    co_await AwaitSchedule();
    QR_CO_ASSIGN_OR_RETURN(const uint64_t number, co_await TakeFullBackup());
    const Retention retention{.before = number};
    QR_CO_ASSIGN_OR_RETURN(const PrunePlan plan, co_await PlanPrune(store_, retention));
    QR_CO_RETURN_IF_ERROR(co_await CheckFirstWantedBackup(store_, plan));
    QR_CO_RETURN_IF_ERROR(co_await Prune(store_, plan));
    std::cout << "Backup " << number << " is full. Deleted "
              << Quantity(plan.backups.size(), "earlier backup") << ", "
              << Quantity(plan.log_pieces, "piece") << " of the log and "
              << Quantity(plan.increments, "increment") << ".\n";
    QR_CO_ASSIGN_OR_RETURN(holds, co_await HoldsErasedText());
    if (holds || !plan.unreadable.empty()) {
      co_return FailedPrecondition(
          "the place may still hold erased data, because a running schedule has stored older "
          "changes, or a piece of the log cannot be read; repeat the command in ten seconds");
    }
    std::cout << "No backup there holds erased data any more.\n";
    co_return OkStatus();
  }

 private:
  Task<StatusOr<bool>> HoldsErasedText() {
    QR_CO_RETURN_IF_ERROR(co_await CopyAndNote(copier_));
    ClusterClient client(env_, endpoints_);
    http::Request request{.method = "GET", .path = "/erasures"};
    const Duration timeout = seconds(options_.common.timeout_s);
    QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                           co_await Fetch(client, std::move(request), timeout));
    // A member that is missing reads as null, which equals no number.
    nlohmann::json report = nlohmann::json::parse(response.body, nullptr, false);
    if (!report.is_object()) co_return DataLoss("the node's answer is not a JSON object");
    if (report["on_nodes"] != 0) {
      co_return FailedPrecondition(
          "the nodes still have traces of an erasure, which a new backup could copy; run `quadraft "
          "compact --erase` first");
    }
    for (nlohmann::json& place : report["places"]) {
      if (place.is_object() && place["name"] == PlaceNameOf(options_.place))
        co_return place["holds"] != 0;
    }
    co_return Unavailable("the cluster does not list this place; repeat the command");
  }

  // A schedule may not have stored the changes from before the erasures yet. If it did that after
  // the backup, they would outlast the pruning. A bucket has no lock that tells whether one is
  // running.
  Task<void> AwaitSchedule() {
    if (store_.LockSchedule().value_or(nullptr) != nullptr) co_return;
    std::cerr << "quadraft: waiting " << kScheduleDelay / seconds(1)
              << " s for a running schedule to store its changes\n";
    co_await Sleep(env_.executor(), kScheduleDelay);
  }

  // An unfinished backup is always completed first, and may be older than the erasures.
  Task<StatusOr<uint64_t>> TakeFullBackup() {
    QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store_));
    const bool shows_progress = isatty(STDERR_FILENO) == 1;
    if (catalog.Last() != nullptr && catalog.Last()->IsBrokenOff()) {
      const auto resumed = co_await CreateBackup(env_, store_, endpoints_, true, shows_progress);
      QR_CO_RETURN_IF_ERROR(resumed.status());
    }
    co_return co_await CreateBackup(env_, store_, endpoints_, /*full=*/true, shows_progress);
  }

  Env& env_;
  BackupStore& store_;
  const BackupOptions& options_;
  const std::vector<std::string> endpoints_;
  ErasureCopier copier_;
};

}  // namespace

Status CheckErasureFlags(const BackupOptions& options) {
  if (options.erased != (options.verb == "expire")) {
    return InvalidArgument(
        "give `backup expire --erased` to delete the backups that hold erased "
        "data, or `backup prune` to delete old ones");
  }
  if (options.foreign && options.verb != "confirm")
    return InvalidArgument("--foreign goes with backup confirm only");
  if (options.keep_expired && options.verb != "restore")
    return InvalidArgument("--keep-expired goes with backup restore only");
  return OkStatus();
}

Task<int> CopyErasuresAfterBackup(Env& env, BackupStore& store, const BackupOptions& options,
                                  std::vector<std::string> endpoints) {
  ErasureCopier copier(env, store, CopierOptionsOf(options, std::move(endpoints)));
  const Status copied = co_await copier.Copy();
  if (!copied.ok()) {
    co_return Complain(FailedPrecondition(
        "the backup is whole, but the place may lack the newest erasures; run `quadraft backup "
        "confirm` (",
        Message(copied), ")"));
  }
  if (!copier.noted().ok() && !absl::IsUnimplemented(copier.noted())) {
    std::cerr << "quadraft: the backup is whole, but `quadraft erase status` does not know of it: "
              << Message(copier.noted()) << "\n";
  }
  co_return 0;
}

Task<int> ConfirmErasures(Env& env, const BackupOptions& options,
                          std::vector<std::string> endpoints) {
  auto store = OpenPlace(env, options, /*make=*/false);
  if (!store.ok()) co_return Complain(store.status()), 2;
  ErasureCopier copier(env, **store, CopierOptionsOf(options, std::move(endpoints)));
  const Status confirmed = co_await CopyAndNote(copier);
  if (!confirmed.ok()) co_return ComplainOfRead(confirmed);
  std::cout << "The place has this cluster's " << Quantity(copier.list().size(), "erasure")
            << ", and every restore from there applies them.\n";
  if (copier.list().size() < copier.entries()) {
    std::cerr
        << "Warning: a recovery has lost "
        << Quantity(copier.entries() - copier.list().size(), "further erasure")
        << ", which a restore applies only if the place had them before. Erase those IRIs again.\n";
  }
  const auto of_place = co_await ReadPlaceErasures(**store);
  if (!of_place.ok()) co_return ComplainOfRead(of_place.status());
  WarnOfMissingErasures(copier.list(), of_place->value_or(privacy::ErasureList()));
  co_return 0;
}

Task<int> ExpireErasedBackups(Env& env, const BackupOptions& options,
                              std::vector<std::string> endpoints) {
  auto store = OpenPlace(env, options, /*make=*/false);
  if (!store.ok()) co_return Complain(store.status()), 2;
  BackupExpiry expiry(env, **store, options, std::move(endpoints));
  const Status expired = co_await expiry.Run();
  co_return expired.ok() ? 0 : ComplainOfRead(expired);
}

}  // namespace quadraft::cli
