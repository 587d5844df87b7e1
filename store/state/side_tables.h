// The list of a state's side tables (side_table.h), with the steps that treat them all alike. It is
// a value, so a snapshot, a cut or a restore builds a list aside and installs it as a whole.
//
//   SideTables half = state.tables().Emptied();
//   for (SideTable* table : half.all()) QR_RETURN_IF_ERROR(table->TakeHalf(state.tables(), lower));
//   half.Summarize(&meta);
//   half.PutAll(meta.space, &batch);
//
// Lists that meet in one call must have the same kinds.
#ifndef QUADRAFT_STORE_STATE_SIDE_TABLES_H_
#define QUADRAFT_STORE_STATE_SIDE_TABLES_H_

#include <string>
#include <vector>

#include "store/state/core_tables.h"
#include "store/state/keyed_table.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {

struct SnapshotSource;

class SideTables {
 public:
  explicit SideTables(KeyedTableKinds kinds);
  // Makes a list without keyed tables.
  SideTables(txn::SessionTable sessions, txn::RecordTable records);

  // Returns the tables in the order of their chunks in a snapshot.
  std::vector<SideTable*> all();
  std::vector<const SideTable*> all() const;
  KeyedTableKinds kinds() const { return kinds_; }

  // These return FailedPrecondition for a table that is not in the list. It must not be DataLoss,
  // which would make a node set its sound state aside as damaged.
  StatusOr<SideTable*> Find(SideTableId id);
  Status CheckKnown(SideTableId id) const;
  Status CheckKnown(const KeyedSummary& summary) const;

  txn::SessionTable& sessions() { return sessions_.table; }
  const txn::SessionTable& sessions() const { return sessions_.table; }
  txn::TransactionTable& transactions() { return transactions_.table; }
  const txn::TransactionTable& transactions() const { return transactions_.table; }
  txn::RecordTable& records() { return records_.table; }
  const txn::RecordTable& records() const { return records_.table; }
  // These return null for a table that is not in the list.
  KeyedTable* keyed(SideTableId id);
  const KeyedTable* keyed(SideTableId id) const;

  // These return lists of the same kinds, in which no table, or only those of `owner`, have rows.
  SideTables Emptied() const { return SideTables(kinds_); }
  SideTables OwnedBy(TableOwner owner) const;
  // Takes over the rows of `stored`, all of which are in the store. Every table keeps its address.
  void Install(SideTables stored);
  // Gives a snapshot its own copy of the rows.
  void CopyTo(SnapshotSource* source) const;

  // These call the method of the same name on every table.
  Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped);
  void Summarize(GraphMeta* meta) const;
  void PutChanges(GraphMeta* meta, KvBatch* batch);
  Status RewindTo(Timestamp at);

  void PutAll(SpaceId space, KvBatch* batch) const;
  // Deletes the keys of the rows that `kept` lacks.
  void DeleteAllBut(const SideTables& kept, SpaceId space, KvBatch* batch) const;

 private:
  KeyedTableKinds kinds_;
  StoredSessions sessions_;
  StoredTransactions transactions_;
  StoredRecords records_;
  std::vector<KeyedTable> keyed_;
};

// Returns a cursor for each table of `source`, in the order of SideTables::all.
std::vector<TableCursor> TableCursorsOf(const SnapshotSource& source);
// Reads rows until they have `bytes_target` bytes. The result is empty only at the table's end.
SnapshotTableRows NextTableRows(TableCursor& cursor, size_t bytes_target);
// These return the last chunk of a snapshot.
SnapshotEnd SnapshotEndOf(const GraphMeta& meta);
SnapshotEnd SnapshotEndOf(const SnapshotSource& source);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SIDE_TABLES_H_
