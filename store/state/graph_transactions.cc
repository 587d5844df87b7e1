// Transactions over several shards in GraphState (core/txn/transaction.h): applying what the log
// says of them, keeping that in the store.
//
// Their records lie in the space, a key each, and go there with the fold that holds what they
// wrote.
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "core/txn/decision_batch.h"
#include "store/state/graph_state.h"
#include "store/state/quad_writer.h"

namespace quadraft::store {
namespace {

std::string KeyOf(SpaceId space, const txn::TransactionId& id) {
  std::string key = SpacePrefix(kTransactionKind, space);
  txn::PutTransactionId(&key, id);
  return key;
}

}  // namespace

StatusOr<std::string> GraphState::ApplyTransaction(const raft::Entry& entry, QuadWriter* writer,
                                                   Status* fatal) {
  auto decoded = txn::DecodeTransactionSteps(*entry.payload);
  if (!decoded.ok()) return Annotate(decoded.status(), StrCat("entry ", entry.index));
  Status refused;
  for (txn::TransactionEntry& step : *decoded) {
    refused.Update(ApplyStep(entry, std::move(step), writer, fatal));
    QR_RETURN_IF_ERROR(*fatal);
    newest_before_entry_ = transactions_.summary().last;
  }
  QR_RETURN_IF_ERROR(refused);
  return std::string();
}

Status GraphState::ApplyStep(const raft::Entry& entry, txn::TransactionEntry step,
                             QuadWriter* writer, Status* fatal) {
  const txn::TransactionTable::Applied applied = transactions_.Apply(std::move(step));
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
  if (sessions_.Begin(command, entry.index).verdict != txn::SessionVerdict::kDone)
    return OkStatus();
  sessions_.Record(command, {.index = LogIndex(at.value()),
                             .fingerprint = command.fingerprint,
                             .code = command.code,
                             .inserted = commit.inserted,
                             .deleted = commit.deleted,
                             .message = command.message});
  return OkStatus();
}

// The iterator never moves beyond the last record. The keys of blocks follow, and LevelDB would
// read all deleted ones on its way to the next live key, while the loop waits.
Status GraphState::LoadTransactions() {
  const std::string prefix = SpacePrefix(kTransactionKind, meta_.space);
  const auto it = kv_.NewIterator(false);
  for (uint64_t read = 0; read < meta_.transactions.count; ++read) {
    read == 0 ? it->Seek(prefix) : it->Next();
    if (!it->Valid() || !it->key().starts_with(prefix)) break;
    QR_RETURN_IF_ERROR(transactions_.Restore(it->value()));
  }
  QR_RETURN_IF_ERROR(it->status());
  transactions_.SetTimes(meta_.transactions.last, meta_.transactions.oldest_grant);
  transactions_.TakeChanged();
  if (const txn::TransactionSummary& found = transactions_.summary(); found != meta_.transactions) {
    return DataLoss("state: ", found.count, " transactions with digest ", found.digest.ToHex(),
                    ", expected ", meta_.transactions.count, " with ",
                    meta_.transactions.digest.ToHex());
  }
  return OkStatus();
}

void GraphState::PutTransactions(KvBatch* batch) {
  const txn::TransactionTable::Records& records = transactions_.records();
  for (const txn::TransactionId& id : transactions_.TakeChanged()) {
    const auto found = records.find(id);
    if (found == records.end()) {
      batch->Delete(KeyOf(meta_.space, id));
    } else {
      batch->Put(KeyOf(meta_.space, id), txn::TransactionTable::Encode(id, *found->second));
    }
  }
  meta_.transactions = transactions_.summary();
}

void GraphState::DeleteTransactionsNotIn(const txn::TransactionTable& kept, KvBatch* batch) const {
  for (const auto& [id, record] : transactions_.records()) {
    if (!kept.records().contains(id)) batch->Delete(KeyOf(meta_.space, id));
  }
}

void GraphState::PutAll(const SideTables& tables, SpaceId space, KvBatch* batch) {
  for (const LogIndex number : tables.sessions.Numbers())
    batch->Put(SessionKey(space, number), tables.sessions.Encode(number));
  for (const auto& [id, record] : tables.transactions.records())
    batch->Put(KeyOf(space, id), txn::TransactionTable::Encode(id, *record));
  for (const auto& record : tables.records.records())
    batch->Put(RecordKey(space, record.first), txn::RecordTable::Encode(record));
}

}  // namespace quadraft::store
