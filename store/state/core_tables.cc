#include "store/state/core_tables.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/txn/cut.h"
#include "core/txn/session_cut.h"
#include "store/state/side_tables.h"

namespace quadraft::store {
namespace {

std::string TransactionKey(SpaceId space, const txn::TransactionId& id) {
  std::string key = SpacePrefix(kTransactionKind, space);
  txn::PutTransactionId(&key, id);
  return key;
}

}  // namespace

TableCursor CursorOfTable(const txn::SessionTable& sessions) {
  return {kSessionTableId, [&sessions, numbers = sessions.Numbers(), next = size_t{0}]() mutable {
            return next == numbers.size() ? std::string() : sessions.Encode(numbers[next++]);
          }};
}

TableCursor CursorOfTable(const txn::TransactionTable::Records& transactions) {
  return CursorOver(kTransactionTableId, transactions, [](const auto& row) {
    return txn::TransactionTable::Encode(row.first, *row.second);
  });
}

TableCursor CursorOfTable(const txn::RecordTable& records) {
  return CursorOver(kRecordTableId, records.records(), &txn::RecordTable::Encode);
}

Status StoredSessions::Load(const KvStore& kv, const GraphMeta& meta, bool stamped) {
  QR_RETURN_IF_ERROR(LoadPrefix(kv, SpacePrefix(kSessionKind, meta.space)));
  table.SetClock(meta.sessions.clock_ms);
  // After a restore into several shards, release eacbf9c counted sessions that it never stored,
  // because their numbers were taken. Only a restored or recovered folder has this file.
  if (stamped && table.summary().count < meta.sessions.count &&
      kv.env().disk().Exists("cluster-name")) {
    kv.env().Log(
        LogLevel::kWarning,
        StrCat("state: ", meta.sessions.count - table.summary().count,
               " sessions were counted but never stored after a restore; the count is corrected"));
    return OkStatus();
  }
  if (const txn::SessionSummary& found = table.summary(); found != meta.sessions) {
    return DataLoss("state: ", found.count, " sessions with digest ", found.digest.ToHex(),
                    ", expected ", meta.sessions.count, " with ", meta.sessions.digest.ToHex());
  }
  return OkStatus();
}

void StoredSessions::PutChanges(GraphMeta* meta, KvBatch* batch) {
  if (QR_MUTANT("session-applied-twice-after-restart")) return;
  for (const LogIndex number : table.TakeChanged()) {
    const std::string encoded = table.Encode(number);
    if (encoded.empty()) {
      batch->Delete(SessionKey(meta->space, number));
    } else {
      batch->Put(SessionKey(meta->space, number), encoded);
    }
  }
  Summarize(meta);
}

std::vector<std::string> StoredSessions::Keys(SpaceId space) const {
  std::vector<std::string> keys;
  keys.reserve(size());
  for (const LogIndex number : table.Numbers()) keys.push_back(SessionKey(space, number));
  return keys;
}

void StoredSessions::TakeCopy(const SideTables& from) { table = from.sessions(); }

Status StoredSessions::TakeHalf(const SideTables& whole, const SplitHalf& half) {
  QR_ASSIGN_OR_RETURN(table, txn::PartOf(whole.sessions(), half.buckets, half.grown_at));
  return OkStatus();
}

Status StoredSessions::TakeUnion(const SideTables& lower, const SideTables& upper) {
  QR_ASSIGN_OR_RETURN(table, txn::Unite(lower.sessions(), upper.sessions()));
  return OkStatus();
}

void StoredSessions::RestoreClocks(const SnapshotEnd& end) {
  table.SetClock(end.sessions.clock_ms);
}

// On a clock at zero, the deadline of each session is its remaining time.
Status StoredSessions::DropClocks() {
  const txn::SessionTable with_clock = std::exchange(table, {});
  return table.Merge(with_clock);
}

Status StoredSessions::RewindTo(Timestamp at) {
  QR_ASSIGN_OR_RETURN(table, txn::SessionsAsOf(table, at));
  return OkStatus();
}

Status StoredSessions::RestoreFromBackup(std::string_view row) {
  QR_ASSIGN_OR_RETURN(const LogIndex number, txn::SessionTable::NumberOf(row));
  return table.Encode(number).empty() ? table.Restore(row) : OkStatus();
}

std::optional<std::string> StoredSessions::RedactionEntry() const {
  if (!table.HasMessages()) return std::nullopt;
  txn::SessionCommand command;
  command.kind = txn::SessionCommand::Kind::kRemoveMessages;
  return txn::EncodeSessionCommand(command);
}

// The iterator never moves beyond the last record. The keys of blocks follow, and LevelDB would
// read all deleted ones on its way to the next live key, while the loop waits.
Status StoredTransactions::Load(const KvStore& kv, const GraphMeta& meta, bool stamped) {
  const std::string prefix = SpacePrefix(kTransactionKind, meta.space);
  const auto it = kv.NewIterator(false);
  for (uint64_t read = 0; read < meta.transactions.count; ++read) {
    read == 0 ? it->Seek(prefix) : it->Next();
    if (!it->Valid() || !it->key().starts_with(prefix)) break;
    QR_RETURN_IF_ERROR(table.Restore(it->value()));
  }
  QR_RETURN_IF_ERROR(it->status());
  table.SetTimes(meta.transactions.last, meta.transactions.oldest_grant);
  if (const txn::TransactionSummary& found = table.summary(); found != meta.transactions) {
    return DataLoss("state: ", found.count, " transactions with digest ", found.digest.ToHex(),
                    ", expected ", meta.transactions.count, " with ",
                    meta.transactions.digest.ToHex());
  }
  return OkStatus();
}

void StoredTransactions::PutChanges(GraphMeta* meta, KvBatch* batch) {
  const txn::TransactionTable::Records& records = table.records();
  for (const txn::TransactionId& id : table.TakeChanged()) {
    const auto found = records.find(id);
    if (found == records.end()) {
      batch->Delete(TransactionKey(meta->space, id));
    } else {
      batch->Put(TransactionKey(meta->space, id),
                 txn::TransactionTable::Encode(id, *found->second));
    }
  }
  Summarize(meta);
}

std::vector<std::string> StoredTransactions::Keys(SpaceId space) const {
  std::vector<std::string> keys;
  keys.reserve(size());
  for (const auto& [id, record] : table.records()) keys.push_back(TransactionKey(space, id));
  return keys;
}

void StoredTransactions::TakeCopy(const SideTables& from) { table = from.transactions(); }

Status StoredTransactions::TakeHalf(const SideTables& whole, const SplitHalf& half) {
  QR_ASSIGN_OR_RETURN(table, txn::PartOf(whole.transactions(), half.buckets));
  return OkStatus();
}

Status StoredTransactions::TakeUnion(const SideTables& lower, const SideTables& upper) {
  QR_ASSIGN_OR_RETURN(table, txn::Unite(lower.transactions(), upper.transactions()));
  return OkStatus();
}

void StoredTransactions::RestoreClocks(const SnapshotEnd& end) {
  table.SetTimes(end.transactions.last, end.transactions.oldest_grant);
}

Status StoredRecords::Load(const KvStore& kv, const GraphMeta& meta, bool stamped) {
  QR_RETURN_IF_ERROR(LoadPrefix(kv, SpacePrefix(kRecordKind, meta.space)));
  if (const txn::RecordSummary& found = table.summary(); found != meta.records) {
    return DataLoss("state: ", found.count, " records with digest ", found.digest.ToHex(),
                    ", expected ", meta.records.count, " with ", meta.records.digest.ToHex());
  }
  return OkStatus();
}

void StoredRecords::PutChanges(GraphMeta* meta, KvBatch* batch) {
  for (const std::string& name : table.TakeChanged()) {
    const auto found = table.records().find(name);
    if (found == table.records().end()) {
      batch->Delete(RecordKey(meta->space, name));
    } else {
      batch->Put(RecordKey(meta->space, name), txn::RecordTable::Encode(*found));
    }
  }
  Summarize(meta);
}

std::vector<std::string> StoredRecords::Keys(SpaceId space) const {
  std::vector<std::string> keys;
  keys.reserve(size());
  for (const auto& [name, value] : table.records()) keys.push_back(RecordKey(space, name));
  return keys;
}

void StoredRecords::TakeCopy(const SideTables& from) { table = from.records(); }

}  // namespace quadraft::store
