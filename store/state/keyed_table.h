// The side table of a feature: values by bucket and name, which follow their buckets as quads do.
// The feature supplies three pure functions, and lists them in kProductTables:
//
//   constexpr KeyedTableKind kCursors{16, "cursors", &ApplyCursor, &CursorAsOf, &RedactedCursor};
//   co_await ProposeToSideTable(shard, txn::EncodeStamped(at, EncodeTableCommand(16, command)));
//   state.tables().keyed(16)->rows();
//
// The proposer sends a command to the shard that has its buckets. In a stamped cluster it gives the
// command a timestamp that the shard has not closed, as for a write of quads.
//
// A table is in memory and goes whole into every snapshot and increment, so it suits small state.
// State that grows with the data, or that must commit together with quads, belongs in quads.
#ifndef QUADRAFT_STORE_STATE_KEYED_TABLE_H_
#define QUADRAFT_STORE_STATE_KEYED_TABLE_H_

#include <compare>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/state/side_table.h"

namespace quadraft::store {

// A command cannot take a shard's table above this many rows, though a merge or a restore can.
inline constexpr size_t kKeyedRowsMax = 100'000;
// The greatest size of one row's name and value together.
inline constexpr size_t kKeyedRowBytesMax = 64u << 10;

struct KeyedRowId {
  uint32_t bucket = 0;
  std::string name;
  friend auto operator<=>(const KeyedRowId&, const KeyedRowId&) = default;
};
using KeyedRows = std::map<KeyedRowId, std::string>;
// A change without a value removes its row.
using KeyedChanges = std::map<KeyedRowId, std::optional<std::string>>;

struct KeyedTableKind {
  // It must satisfy IsKeyedTableId.
  SideTableId id = 0;
  // A plural noun for the rows, for messages.
  std::string_view name;
  // Returns what a command at the timestamp `at` changes. An error becomes the entry's result.
  StatusOr<KeyedChanges> (*apply)(const KeyedRows& rows, std::string_view command,
                                  Timestamp at) = nullptr;
  // Returns the value that a row had at `at`, or nullopt if it did not exist. The table keeps no
  // versions, so a value must hold the history that restores need, including its own deletion.
  std::optional<std::string> (*as_of)(std::string_view value, Timestamp at) = nullptr;
  // Returns the value that an erasure leaves, or nullopt to remove the row. It is idempotent.
  std::optional<std::string> (*redacted)(std::string_view value) = nullptr;
};
// The kinds must outlive everything that they are passed to.
using KeyedTableKinds = std::span<const KeyedTableKind>;

// The keyed tables of this program, which are the default wherever kinds are asked for.
inline constexpr KeyedTableKinds kProductTables{};

// All keyed rows of a space begin with this. They share a kind of key that is swept with its space,
// so sweeping needs no further seek.
inline std::string KeyedTablesPrefix(SpaceId space) {
  return SpacePrefix(kNextRunKind, space) + 't';
}

struct KeyedRow {
  KeyedRowId id;
  std::string value;
};
std::string EncodeKeyedRow(SideTableId table, const KeyedRowId& id, std::string_view value);
// Returns DataLoss if the row is malformed or belongs to another table.
StatusOr<KeyedRow> DecodeKeyedRow(SideTableId table, std::string_view encoded);

// The payload of a log entry for a keyed table.
struct TableEntry {
  static constexpr char kFormat = 8;
  enum class Kind : uint8_t { kCommand = 1, kImport = 2, kRedact = 3 };

  SideTableId table = 0;
  Kind kind = Kind::kCommand;
  // This points into the payload.
  std::string_view command;
  // The rows of an import, which replace those with the same ids.
  std::vector<KeyedRow> rows;
};
inline bool IsTableEntry(std::string_view payload) {
  return payload.starts_with(TableEntry::kFormat);
}
std::string EncodeTableCommand(SideTableId table, std::string_view command);
std::string EncodeTableImport(SideTableId table, const std::vector<std::string>& encoded_rows);
// Returns DataLoss if `payload` is malformed.
StatusOr<TableEntry> DecodeTableEntry(std::string_view payload);

class KeyedTable final : public SideTable {
 public:
  explicit KeyedTable(const KeyedTableKind& kind) : kind_(kind) {}

  const KeyedRows& rows() const { return rows_; }
  // Applies all changes of the entry or none. The errors are those of the kind, InvalidArgument for
  // a row that is too large or has no bucket, and ResourceExhausted for too many rows.
  Status Apply(const TableEntry& entry, Timestamp at);

  Traits traits() const override { return {.id = kind_.id, .name = kind_.name}; }
  uint64_t size() const override { return rows_.size(); }
  void Summarize(GraphMeta* meta) const override { meta->keyed.Add(kind_.id, size(), digest_); }
  void ForgetChanges() override { changed_.clear(); }
  TableCursor Rows() const override;
  Status Restore(std::string_view row) override;
  Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped) override;
  void PutChanges(GraphMeta* meta, KvBatch* batch) override;
  std::vector<std::string> Keys(SpaceId space) const override;
  void TakeCopy(const SideTables& from) override;
  Status TakeHalf(const SideTables& whole, const SplitHalf& half) override;
  Status TakeUnion(const SideTables& lower, const SideTables& upper) override;
  void TakeRestoredPart(const SideTables& whole, BucketRange buckets) override;
  Status RewindTo(Timestamp at) override;
  Status RestoreFromBackup(std::string_view row) override;
  std::optional<std::string> RedactionEntry() const override;

 private:
  Status CheckLimits(const KeyedChanges& changes) const;
  void Set(const KeyedRowId& id, std::optional<std::string> value);
  void SetAll(const KeyedChanges& changes);
  void AddRowsOf(const SideTables& from, BucketRange buckets);
  std::string PrefixIn(SpaceId space) const;
  std::string KeyIn(SpaceId space, const KeyedRowId& id) const;

  KeyedTableKind kind_;
  KeyedRows rows_;
  Hash128 digest_;
  std::set<KeyedRowId> changed_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_KEYED_TABLE_H_
