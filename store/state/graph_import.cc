// Applies the imports by which a shard of a new partitioner gets its data (import.h).
#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/txn/cut.h"
#include "store/state/graph_state.h"
#include "store/state/import.h"
#include "store/state/quad_writer.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/write_set_applier.h"

namespace quadraft::store {
namespace {

// The quads of the base get this timestamp. The horizon keeps readers from asking for it.
constexpr Timestamp kBaseRowsAt{1};

// Returns DataLoss if the quads are malformed, so that nothing of them is written.
Status CheckImportedQuads(const Import& import) {
  if (import.writes.empty()) return OkStatus();
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts quads, txn::ParseWriteSet(import.writes));
  std::string_view rest = import.toggles;
  size_t left = import.is_of_base() ? 0 : quads.deletes.size() + quads.inserts.size();
  for (Toggles toggles; left > 0; --left) {
    if (!GetToggles(&rest, import.since, &toggles) || toggles.empty() ||
        toggles.back() > std::min(import.until, import.newest).value())
      break;
  }
  if (left == 0 && rest.empty()) return OkStatus();
  return DataLoss("import: malformed timestamps");
}

StatusOr<SideTables> TablesOfImport(const Import& import) {
  SideTables tables{txn::SessionTable(), txn::RecordTable()};
  for (const std::string& row : import.sessions) QR_RETURN_IF_ERROR(tables.sessions().Restore(row));
  tables.sessions().SetClock(import.session_clock_ms);
  for (const std::string& row : import.outcomes)
    QR_RETURN_IF_ERROR(tables.transactions().Restore(row));
  if (tables.transactions().has_prepared()) return DataLoss("import: a transaction is prepared");
  tables.transactions().SetTimes(import.newest, import.oldest_grant);
  return tables;
}

}  // namespace

StatusOr<std::string> GraphState::ApplyImport(const raft::Entry& entry, QuadWriter* writer,
                                              Status* fatal) {
  if (!options_.stamped) return FailedPrecondition("only a shard with timestamps takes imports");
  QR_ASSIGN_OR_RETURN(const Import import, DecodeImport(*entry.payload));
  QR_ASSIGN_OR_RETURN(const ImportCursor cursor, JudgeImport(import, records()));
  QR_RETURN_IF_ERROR(CheckImportedQuads(import));
  QR_ASSIGN_OR_RETURN(const SideTables brought, TablesOfImport(import));
  QR_RETURN_IF_ERROR(*fatal = ImportQuads(import, writer));

  ImportProgress progress = hand_over_.imports();
  // The sources have served clients since an earlier attempt, so its tables are outdated.
  if (import.attempt > progress.attempt && !QR_MUTANT("seal-keeps-first-tables")) {
    tables_.sessions().Clear();
    tables_.transactions().Clear();
  }
  QR_RETURN_IF_ERROR(*fatal = tables_.sessions().Merge(brought.sessions()));
  txn::AddOutcomes(brought.transactions(), &tables_.transactions());
  meta_.horizon = std::max(meta_.horizon, import.base);
  history_.Reset(newest());
  internal_history_.Reset(newest());
  no_late_write_after_ = progress.last_index = entry.index;
  progress.attempt = std::max(progress.attempt, import.attempt);
  QR_RETURN_IF_ERROR(*fatal = SetImportRecords(progress, {RecordOfCursor(import.source, cursor)}));
  return EncodeApplyResult({});
}

Status GraphState::ImportQuads(const Import& import, QuadWriter* writer) {
  if (import.writes.empty()) return OkStatus();
  // The import compares its rows with those of the index, which must have all earlier entries.
  QR_RETURN_IF_ERROR(WriteInOrder(writer));
  // A new leader may begin to count for a split while it still applies the imports in its log.
  RestartCounters();
  WriteSetApplier applier(import.writes);
  std::string_view rest = import.toggles;
  Toggles toggles;
  const auto next_toggles = [&]() -> StatusOr<std::span<const uint64_t>> {
    if (!GetToggles(&rest, import.since, &toggles)) return DataLoss("import: timestamps end early");
    if (QR_MUTANT("import-restamps-rows")) std::ranges::fill(toggles, import.newest.value());
    return std::span<const uint64_t>(toggles);
  };
  QR_RETURN_IF_ERROR(import.is_of_base() ? applier.Step(writer, kBaseRowsAt, SIZE_MAX)
                                         : applier.SetVersions(writer, import.since, next_toggles));
  QR_RETURN_IF_ERROR(applier.malformed());
  tables_.transactions().Wrote(kBaseRowsAt);
  return WriteInOrder(writer);
}

Status GraphState::SetImportRecords(const ImportProgress& progress,
                                    std::vector<txn::RecordChange> changes) {
  changes.push_back(RecordOfProgress(progress));
  QR_RETURN_IF_ERROR(tables_.records().Apply(changes));
  return hand_over_.Read(records());
}

Status GraphState::EndImports() {
  ImportProgress progress = hand_over_.imports();
  progress.ended = true;
  return SetImportRecords(progress, RemovalOfCursors(records()));
}

}  // namespace quadraft::store
