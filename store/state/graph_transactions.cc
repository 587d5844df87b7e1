// Applies the entries of transactions over several shards (core/txn/transaction.h).
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/txn/decision_batch.h"
#include "store/state/graph_state.h"
#include "store/state/quad_writer.h"

namespace quadraft::store {

StatusOr<std::string> GraphState::ApplyTransaction(const raft::Entry& entry, QuadWriter* writer,
                                                   Status* fatal) {
  auto decoded = txn::DecodeTransactionSteps(*entry.payload);
  if (!decoded.ok()) return Annotate(decoded.status(), StrCat("entry ", entry.index));
  Status refused;
  for (txn::TransactionEntry& step : *decoded) {
    refused.Update(ApplyStep(entry, std::move(step), writer, fatal));
    QR_RETURN_IF_ERROR(*fatal);
    newest_before_entry_ = tables_.transactions().summary().last;
  }
  QR_RETURN_IF_ERROR(refused);
  return std::string();
}

Status GraphState::ApplyStep(const raft::Entry& entry, txn::TransactionEntry step,
                             QuadWriter* writer, Status* fatal) {
  const txn::TransactionTable::Applied applied = tables_.transactions().Apply(std::move(step));
  if (applied.commit == nullptr) return OkStatus();
  const txn::Prepare& commit = *applied.commit;
  const Timestamp at = applied.fact.timestamp;
  if (on_commit_) on_commit_(commit.head, at);
  if (!commit.writes.empty()) {
    const Writing writing{.at = at, .encoded = commit.writes, .owner = applied.commit};
    QR_RETURN_IF_ERROR(ApplyWrites(entry, writing, writer, fatal).status());
  }
  if (commit.session.empty() || QR_MUTANT("commit-forgets-session")) return OkStatus();
  QR_ASSIGN_OR_RETURN(const txn::SessionCommand command, txn::DecodeSessionCommand(commit.session));
  // The leader logged the prepare only for an open session. If that has ended since, the commit
  // still stands, as in the other shards, and every later copy of the update is refused.
  if (tables_.sessions().Begin(command, entry.index).verdict != txn::SessionVerdict::kDone)
    return OkStatus();
  tables_.sessions().Record(command, {.index = LogIndex(at.value()),
                                      .fingerprint = command.fingerprint,
                                      .code = command.code,
                                      .inserted = commit.inserted,
                                      .deleted = commit.deleted,
                                      .message = command.message});
  return OkStatus();
}

}  // namespace quadraft::store
