// Applies the entries that change records (core/txn/records.h) and keyed tables (keyed_table.h).
#include <string>
#include <utility>

#include "store/state/graph_state.h"

namespace quadraft::store {

StatusOr<std::string> GraphState::ApplyRecords(const raft::Entry& entry, std::string_view changes,
                                               Status* fatal) {
  auto decoded = txn::DecodeRecordChanges(changes);
  if (!decoded.ok()) return Annotate(decoded.status(), StrCat("entry ", entry.index));
  for (const txn::RecordChange& change : *decoded) {
    if (change.name != kCutRecord) continue;
    QR_RETURN_IF_ERROR(hand_over_.ApplyCut(*decoded, &tables_));
    if (frozen()) ForgetEarly();
    return EncodeApplyResult({});
  }
  for (const txn::RecordChange& change : *decoded) {
    if (change.name != kGrownRecord) continue;
    QR_ASSIGN_OR_RETURN(HandOver::GrowPlan plan, hand_over_.PlanGrow(*std::move(decoded), tables_));
    QR_RETURN_IF_ERROR(*fatal = Grow(plan.heir, std::move(plan.kept)));
    return EncodeApplyResult({});
  }
  QR_RETURN_IF_ERROR(tables_.records().Apply(*decoded));
  return EncodeApplyResult({});
}

// An unknown table stops the replica before the entry. Skipping it would let this replica differ
// from those that know the table, whereas the log keeps it for a program that does.
StatusOr<std::string> GraphState::ApplyToTable(const raft::Entry& entry, const Writing& writing,
                                               Status* fatal) {
  const StatusOr<TableEntry> decoded = DecodeTableEntry(writing.encoded);
  if (!decoded.ok()) return Annotate(decoded.status(), StrCat("entry ", entry.index));
  QR_RETURN_IF_ERROR(*fatal = tables_.CheckKnown(decoded->table));
  const bool has_stamp = writing.encoded.size() < entry.payload_bytes();
  if (decoded->kind == TableEntry::Kind::kCommand && options_.stamped && !has_stamp)
    return Unavailable(
        "nothing was done: a command for a side table needs a timestamp in this cluster");
  QR_RETURN_IF_ERROR(tables_.keyed(decoded->table)->Apply(*decoded, writing.at));
  return EncodeApplyResult({});
}

}  // namespace quadraft::store
