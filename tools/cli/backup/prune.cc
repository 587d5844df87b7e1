#include "tools/cli/backup/prune.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "core/raft/types.h"
#include "store/backup/record.h"
#include "tools/cli/backup/catalog.h"

namespace quadraft::cli {
namespace {

// The backups that stay, and what they need of the archive.
struct KeptBackups {
  bool Drops(uint64_t backup) const { return backup < first_wanted && !numbers.contains(backup); }
  bool DropsLogEntry(uint64_t index) const { return !needs_log || index <= oldest_index; }

  uint64_t first_wanted = 0;
  std::set<uint64_t> numbers;
  uint64_t oldest_index = UINT64_MAX;
  // The log of a cluster that has grown serves only the backups from before that.
  bool needs_log = false;
};

StatusOr<uint64_t> FirstWantedBackup(const Catalog& catalog, Retention retention) {
  if (retention.before != 0) {
    const Status whole = catalog.ChainOf(retention.before).status();
    if (whole.ok()) return retention.before;
    return FailedPrecondition("nothing was deleted, because backup ", retention.before,
                              " cannot be restored: ", Message(whole),
                              "; `quadraft backup list` shows the backups");
  }
  uint64_t first = 0, counted = 0;
  for (auto it = catalog.backups.rbegin(); it != catalog.backups.rend(); ++it) {
    if (!catalog.ChainOf(it->first).ok()) continue;
    first = it->first;
    if (++counted >= retention.keep) break;
  }
  if (first != 0) return first;
  return FailedPrecondition("nothing was deleted, because no backup there can be restored");
}

KeptBackups ChooseKeptBackups(const Catalog& catalog, uint64_t first_wanted) {
  KeptBackups kept{.first_wanted = first_wanted};
  // A backup builds only upon an older one, so one pass from the newest finds all bases.
  for (auto it = catalog.backups.rbegin(); it != catalog.backups.rend(); ++it) {
    const Backup& backup = it->second;
    if (kept.Drops(backup.number)) continue;
    if (!backup.end) {
      // Only the last backup is ever resumed. A damaged note may still be put right.
      if (&backup == catalog.Last() || !backup.damage.ok()) kept.numbers.insert(backup.begun_upon);
      continue;
    }
    const BackupEnd end = backup.end.value_or(BackupEnd());
    kept.numbers.insert(end.upon);
    kept.oldest_index = std::min(kept.oldest_index, end.index);
    kept.needs_log |= !end.by_ranges;
  }
  return kept;
}

struct CutLogPiece {
  // The first entry that stays, or zero if none does.
  uint64_t first_index = 0;
  std::string records;
  uint64_t last_index = 0;
};

// Drops the entries up to `through` and their times. The parts of a long proposal that ends after
// `through` stay, and so does the mark of an interruption that concerns a later entry.
StatusOr<CutLogPiece> CutLogPieceAfter(std::string_view records, uint64_t through) {
  CutLogPiece cut;
  std::string interruption;
  while (!records.empty()) {
    store::BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, store::GetBackupRecord(&records, &record));
    if (!whole) return DataLoss("it ends within a record");
    if (record.kind == store::BackupRecordKind::kEntry) {
      QR_ASSIGN_OR_RETURN(const store::BackupEntry entry, store::DecodeBackupEntry(record.bytes));
      cut.last_index = entry.index.value();
      const bool is_part = static_cast<raft::EntryKind>(entry.kind) == raft::EntryKind::kPiece;
      if (cut.last_index <= through && !is_part) {
        cut.first_index = 0;
      } else if (cut.first_index == 0) {
        cut.first_index = cut.last_index;
        cut.records = interruption;
      }
    } else if (record.kind == store::BackupRecordKind::kTime) {
      QR_ASSIGN_OR_RETURN(const store::BackupTime time, store::DecodeBackupTime(record.bytes));
      interruption.clear();
      if (time.unix_ms == store::kArchiveInterrupted) store::PutBackupRecord(&interruption, record);
    }
    if (cut.first_index != 0) store::PutBackupRecord(&cut.records, record);
  }
  return cut;
}

// Plans for the last piece that begins at or before the oldest backup. Returns false if that piece
// stays as it is.
Task<StatusOr<bool>> PlanLogTail(BackupStore& store, uint64_t first, const KeptBackups& kept,
                                 bool is_last, PrunePlan* plan) {
  const StatusOr<std::string> bytes = co_await store.Get(LogPieceName(first));
  // A sealed place finds damage itself.
  if (absl::IsDataLoss(bytes.status())) {
    plan->unreadable = Message(bytes.status());
    co_return false;
  }
  QR_CO_RETURN_IF_ERROR(bytes.status());
  const StatusOr<std::string> records = store::DecodeBackupPiece(*bytes, first);
  const StatusOr<CutLogPiece> cut =
      records.ok() ? CutLogPieceAfter(*records, kept.oldest_index) : records.status();
  // One damaged piece must not keep a schedule from ever freeing space.
  if (!cut.ok()) {
    plan->unreadable = StrCat(LogPieceName(first), ": ", Message(cut.status()));
    co_return false;
  }
  plan->log_lags = is_last && cut->last_index < kept.oldest_index;
  if (cut->first_index == first) co_return false;
  if (cut->first_index != 0)
    plan->log_tail = {cut->first_index, store::EncodeBackupPiece(cut->first_index, cut->records)};
  co_return true;
}

Task<Status> PlanLogPruning(BackupStore& store, const Catalog& catalog, const KeptBackups& kept,
                            PrunePlan* plan) {
  for (const auto& [name, stretch] : catalog.interruptions) {
    if (kept.DropsLogEntry(stretch.to.index)) plan->names.push_back(name);
  }
  for (auto piece = catalog.log.begin(); piece != catalog.log.end(); ++piece) {
    if (!kept.DropsLogEntry(piece->first)) break;
    const auto next = std::next(piece);
    const bool is_last = next == catalog.log.end();
    if (kept.needs_log && (is_last || next->first > kept.oldest_index + 1)) {
      QR_CO_ASSIGN_OR_RETURN(const bool goes,
                             co_await PlanLogTail(store, piece->first, kept, is_last, plan));
      if (!goes) break;
    }
    plan->names.push_back(LogPieceName(piece->first));
    plan->bytes += piece->second;
    ++plan->log_pieces;
  }
  co_return OkStatus();
}

// Returns true if the object with this name belongs to something that does not stay.
bool IsDroppedObject(const std::string& name, const KeptBackups& kept) {
  const Catalog one = CatalogOfNames({{name, 0}});
  if (!one.backups.empty()) return kept.Drops(one.backups.begin()->first);
  if (!one.log.empty()) return kept.DropsLogEntry(one.log.begin()->first);
  if (!one.interruptions.empty())
    return kept.DropsLogEntry(one.interruptions.begin()->second.to.index);
  return !one.increments.empty() && one.increments.begin()->first.until <= kept.oldest_index;
}

// Another command may be deleting the backup, and with it all older ones. It removes the closing
// note first, so a backup that still has its note is damaged.
Task<Status> RefuseUnlessPruned(BackupStore& store, uint64_t number, Status damage) {
  const StatusOr<std::string> note = co_await store.Get(EndName(number));
  if (absl::IsNotFound(note.status())) co_return OkStatus();
  co_return FailedPrecondition("nothing was deleted, because backup ", number,
                               " cannot be restored: ", Message(damage),
                               "; take a full backup, or keep an older one");
}

}  // namespace

Task<StatusOr<PrunePlan>> PlanPrune(BackupStore& store, Retention retention) {
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store));
  PrunePlan plan;
  QR_CO_ASSIGN_OR_RETURN(plan.first_wanted, FirstWantedBackup(catalog, retention));
  const KeptBackups kept = ChooseKeptBackups(catalog, plan.first_wanted);
  for (const auto& [number, backup] : catalog.backups) {
    if (!kept.Drops(number)) {
      if (number < plan.first_wanted) plan.bases.push_back(number);
      continue;
    }
    plan.backups.push_back(number);
    plan.bytes += backup.bytes;
    for (const uint64_t piece : backup.pieces) plan.names.push_back(PieceName(number, piece));
    plan.names.push_back(BeginName(number));
  }
  QR_CO_RETURN_IF_ERROR(co_await PlanLogPruning(store, catalog, kept, &plan));
  for (const auto& [id, increment] : catalog.increments) {
    if (id.until > kept.oldest_index) break;
    plan.names.insert(plan.names.end(), increment.names.begin(), increment.names.end());
    plan.bytes += increment.bytes;
    ++plan.increments;
  }
  QR_CO_ASSIGN_OR_RETURN(const auto partial, co_await store.ListPartial());
  for (const auto& [name, meant] : partial) {
    if (IsDroppedObject(meant, kept)) plan.names.push_back(name);
  }
  co_return plan;
}

Task<Status> CheckFirstWantedBackup(BackupStore& store, const PrunePlan& plan) {
  if (plan.backups.empty()) co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(store));
  const auto chain = catalog.ChainOf(plan.first_wanted);
  if (!chain.ok()) co_return co_await RefuseUnlessPruned(store, plan.first_wanted, chain.status());
  for (const Backup* const backup : *chain) {
    const BackupEnd end = backup->end.value_or(BackupEnd());
    for (uint64_t piece = end.first_piece; piece < end.pieces; ++piece) {
      const std::string name = PieceName(backup->number, piece);
      const StatusOr<std::string> bytes = co_await store.Get(name);
      if (!absl::IsDataLoss(bytes.status()) && !absl::IsNotFound(bytes.status()))
        QR_CO_RETURN_IF_ERROR(bytes.status());
      const Status intact = bytes.ok()
                                ? Annotate(store::DecodeBackupPiece(*bytes, piece).status(), name)
                                : bytes.status();
      if (!intact.ok()) co_return co_await RefuseUnlessPruned(store, plan.first_wanted, intact);
    }
  }
  co_return OkStatus();
}

Task<Status> Prune(BackupStore& store, const PrunePlan& plan) {
  // A backup without its closing note counts as unfinished. The newest one loses its note first, so
  // that no whole backup ever lacks its base.
  for (auto number = plan.backups.rbegin(); number != plan.backups.rend(); ++number)
    QR_CO_RETURN_IF_ERROR(co_await store.RemoveDurably(EndName(*number)));
  if (plan.log_tail) {
    const PrunePlan::LogTail& tail = *plan.log_tail;
    const Status stored = co_await store.PutNew(LogPieceName(tail.first_index), tail.piece);
    // Another command that prunes may have stored it.
    if (!stored.ok() && !absl::IsAlreadyExists(stored)) co_return stored;
  }
  for (const std::string& name : plan.names) QR_CO_RETURN_IF_ERROR(co_await store.Remove(name));
  co_return co_await store.RemoveUnusedKeys();
}

}  // namespace quadraft::cli
