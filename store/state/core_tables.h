// The three tables of core/txn as side tables (side_table.h).
#ifndef QUADRAFT_STORE_STATE_CORE_TABLES_H_
#define QUADRAFT_STORE_STATE_CORE_TABLES_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/txn/records.h"
#include "core/txn/session_table.h"
#include "core/txn/transaction_table.h"
#include "store/state/side_table.h"

namespace quadraft::store {

TableCursor CursorOfTable(const txn::SessionTable& sessions);
TableCursor CursorOfTable(const txn::TransactionTable::Records& transactions);
TableCursor CursorOfTable(const txn::RecordTable& records);

template <typename Table>
struct CoreTable : SideTable {
  uint64_t size() const override { return table.summary().count; }
  void ForgetChanges() override { table.TakeChanged(); }
  Status Restore(std::string_view row) override { return table.Restore(row); }

  Table table;
};

struct StoredSessions final : CoreTable<txn::SessionTable> {
  Traits traits() const override { return {.id = kSessionTableId, .name = "sessions"}; }
  void Summarize(GraphMeta* meta) const override { meta->sessions = table.summary(); }
  TableCursor Rows() const override { return CursorOfTable(table); }
  Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped) override;
  void PutChanges(GraphMeta* meta, KvBatch* batch) override;
  std::vector<std::string> Keys(SpaceId space) const override;
  void TakeCopy(const SideTables& from) override;
  Status TakeHalf(const SideTables& whole, const SplitHalf& half) override;
  Status TakeUnion(const SideTables& lower, const SideTables& upper) override;
  void RestoreClocks(const SnapshotEnd& end) override;
  Status DropClocks() override;
  Status RewindTo(Timestamp at) override;
  Status RestoreFromBackup(std::string_view row) override;
  std::optional<std::string> RedactionEntry() const override;
};

// A backup needs no transactions, because it waits until those up to its timestamp are decided.
struct StoredTransactions final : CoreTable<txn::TransactionTable> {
  Traits traits() const override {
    return {.id = kTransactionTableId, .name = "transactions", .in_backups = false};
  }
  void Summarize(GraphMeta* meta) const override { meta->transactions = table.summary(); }
  TableCursor Rows() const override { return CursorOfTable(table.records()); }
  Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped) override;
  void PutChanges(GraphMeta* meta, KvBatch* batch) override;
  std::vector<std::string> Keys(SpaceId space) const override;
  void TakeCopy(const SideTables& from) override;
  Status TakeHalf(const SideTables& whole, const SplitHalf& half) override;
  Status TakeUnion(const SideTables& lower, const SideTables& upper) override;
  void RestoreClocks(const SnapshotEnd& end) override;
};

struct StoredRecords final : CoreTable<txn::RecordTable> {
  Traits traits() const override {
    return {.id = kRecordTableId, .name = "records", .owner = TableOwner::kGroup};
  }
  void Summarize(GraphMeta* meta) const override { meta->records = table.summary(); }
  TableCursor Rows() const override { return CursorOfTable(table); }
  Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped) override;
  void PutChanges(GraphMeta* meta, KvBatch* batch) override;
  std::vector<std::string> Keys(SpaceId space) const override;
  void TakeCopy(const SideTables& from) override;
  // The target of a cut is a new group, which begins without records.
  Status TakeHalf(const SideTables&, const SplitHalf&) override { return OkStatus(); }
  Status TakeUnion(const SideTables&, const SideTables&) override { return OkStatus(); }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_CORE_TABLES_H_
