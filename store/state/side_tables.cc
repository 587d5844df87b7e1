#include "store/state/side_tables.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "store/state/snapshot_reader.h"

namespace quadraft::store {
namespace {

Status UnknownSideTable(SideTableId id) {
  return FailedPrecondition(
      "this program does not know side table ", int{id},
      ", which a newer one has written; the data is intact, so use that program");
}

}  // namespace

SideTables::SideTables(KeyedTableKinds kinds) : kinds_(kinds) {
  for (const KeyedTableKind& kind : kinds) {
    QR_CHECK(IsKeyedTableId(kind.id) && keyed(kind.id) == nullptr) << kind.name;
    keyed_.emplace_back(kind);
  }
}

SideTables::SideTables(txn::SessionTable sessions, txn::RecordTable records) {
  sessions_.table = std::move(sessions);
  records_.table = std::move(records);
}

std::vector<SideTable*> SideTables::all() {
  std::vector<SideTable*> tables = {&sessions_, &transactions_, &records_};
  for (KeyedTable& table : keyed_) tables.push_back(&table);
  return tables;
}

std::vector<const SideTable*> SideTables::all() const {
  std::vector<const SideTable*> tables = {&sessions_, &transactions_, &records_};
  for (const KeyedTable& table : keyed_) tables.push_back(&table);
  return tables;
}

KeyedTable* SideTables::keyed(SideTableId id) {
  return const_cast<KeyedTable*>(std::as_const(*this).keyed(id));
}

const KeyedTable* SideTables::keyed(SideTableId id) const {
  for (const KeyedTable& table : keyed_) {
    if (table.traits().id == id) return &table;
  }
  return nullptr;
}

StatusOr<SideTable*> SideTables::Find(SideTableId id) {
  for (SideTable* const table : all()) {
    if (table->traits().id == id) return table;
  }
  return UnknownSideTable(id);
}

Status SideTables::CheckKnown(SideTableId id) const {
  const auto has_id = [id](const SideTable* table) { return table->traits().id == id; };
  return std::ranges::any_of(all(), has_id) ? OkStatus() : UnknownSideTable(id);
}

Status SideTables::CheckKnown(const KeyedSummary& summary) const {
  for (SideTableId id = kKeyedTableIdMin; id <= kKeyedTableIdMax; ++id) {
    if (summary.Has(id)) QR_RETURN_IF_ERROR(CheckKnown(id));
  }
  return OkStatus();
}

SideTables SideTables::OwnedBy(TableOwner owner) const {
  SideTables owned = Emptied();
  for (SideTable* const table : owned.all()) {
    if (table->traits().owner == owner) table->TakeCopy(*this);
  }
  return owned;
}

void SideTables::Install(SideTables stored) {
  QR_CHECK(stored.keyed_.size() == keyed_.size());
  stored.sessions().InheritCounters(sessions());
  sessions_ = std::move(stored.sessions_);
  transactions_ = std::move(stored.transactions_);
  records_ = std::move(stored.records_);
  std::ranges::move(stored.keyed_, keyed_.begin());
  for (SideTable* const table : all()) table->ForgetChanges();
}

void SideTables::CopyTo(SnapshotSource* source) const {
  source->sessions = sessions();
  source->transactions = transactions().records();
  source->records = records();
  source->keyed = keyed_;
  Summarize(&source->meta);
}

Status SideTables::Load(const KvStore& kv, const GraphMeta& meta, bool stamped) {
  for (SideTable* const table : all()) {
    QR_RETURN_IF_ERROR(table->Load(kv, meta, stamped));
    table->ForgetChanges();
  }
  // The keyed tables have one summary, so none of them can check itself.
  GraphMeta found;
  Summarize(&found);
  if (found.keyed == meta.keyed) return OkStatus();
  return DataLoss("state: ", found.keyed.count, " rows of keyed tables with digest ",
                  found.keyed.digest.ToHex(), ", expected ", meta.keyed.count, " with ",
                  meta.keyed.digest.ToHex());
}

void SideTables::Summarize(GraphMeta* meta) const {
  meta->keyed = {};
  for (const SideTable* const table : all()) table->Summarize(meta);
}

void SideTables::PutChanges(GraphMeta* meta, KvBatch* batch) {
  meta->keyed = {};
  for (SideTable* const table : all()) table->PutChanges(meta, batch);
}

Status SideTables::RewindTo(Timestamp at) {
  for (SideTable* const table : all()) QR_RETURN_IF_ERROR(table->RewindTo(at));
  return OkStatus();
}

void SideTables::PutAll(SpaceId space, KvBatch* batch) const {
  for (const SideTable* const table : all()) {
    const TableCursor rows = table->Rows();
    for (const std::string& key : table->Keys(space)) batch->Put(key, rows.next());
  }
}

void SideTables::DeleteAllBut(const SideTables& kept, SpaceId space, KvBatch* batch) const {
  std::set<std::string> kept_keys;
  for (const SideTable* const table : kept.all()) {
    for (std::string& key : table->Keys(space)) kept_keys.insert(std::move(key));
  }
  for (const SideTable* const table : all()) {
    for (const std::string& key : table->Keys(space)) {
      if (!kept_keys.contains(key)) batch->Delete(key);
    }
  }
}

std::vector<TableCursor> TableCursorsOf(const SnapshotSource& source) {
  std::vector<TableCursor> cursors = {CursorOfTable(source.sessions),
                                      CursorOfTable(source.transactions),
                                      CursorOfTable(source.records)};
  for (const KeyedTable& table : source.keyed) cursors.push_back(table.Rows());
  return cursors;
}

SnapshotTableRows NextTableRows(TableCursor& cursor, size_t bytes_target) {
  SnapshotTableRows rows{.table = cursor.table};
  for (size_t bytes = 0; bytes < bytes_target || bytes == 0;) {
    std::string row = cursor.next();
    if (row.empty()) break;
    bytes += row.size();
    rows.encoded.push_back(std::move(row));
  }
  return rows;
}

SnapshotEnd SnapshotEndOf(const GraphMeta& meta) {
  return {meta.applied_index, meta.applied_term, meta.quad_count, meta.digest,
          meta.sessions,      meta.transactions, meta.records,    meta.keyed};
}

// A caller that fills a source itself need not put these two summaries into its `meta`.
SnapshotEnd SnapshotEndOf(const SnapshotSource& source) {
  SnapshotEnd end = SnapshotEndOf(source.meta);
  end.sessions = source.sessions.summary();
  end.records = source.records.summary();
  return end;
}

}  // namespace quadraft::store
