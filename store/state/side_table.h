// A side table is replicated state that a group keeps beside its quads. All of it is in memory, and
// each row has a key in the group's space. Folds, snapshots, cuts, growth, erasures, backups and
// restores reach the tables through this interface, by way of the list in side_tables.h.
//
// core_tables.h implements it for sessions, transactions and records, which have formats of their
// own. A new feature declares a kind of keyed table (keyed_table.h), and needs no new format.
//
// Every method is deterministic, because all replicas must arrive at the same rows.
#ifndef QUADRAFT_STORE_STATE_SIDE_TABLE_H_
#define QUADRAFT_STORE_STATE_SIDE_TABLE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "store/state/graph_meta.h"
#include "store/state/side_table_id.h"

namespace quadraft::store {

class SideTables;
struct SnapshotEnd;

// Reads the encoded rows of a table, which must stay in place and unchanged meanwhile.
struct TableCursor {
  SideTableId table = 0;
  // Returns an empty string after the last row, however often it is called.
  std::function<std::string()> next;
};

// Returns a cursor that passes each element of `rows` through `encode`.
template <typename Rows, typename Encode>
TableCursor CursorOver(SideTableId table, const Rows& rows, Encode encode) {
  return {table, [at = rows.begin(), end = rows.end(), encode]() mutable {
            return at == end ? std::string() : encode(*at++);
          }};
}

// One of the two shards that a split makes.
struct SplitHalf {
  BucketRange buckets;
  // The same range, extended to the first or the last bucket. Every row is within the reach of
  // exactly one half, even if it was written to the wrong shard.
  BucketRange reach;
  // The index of the entry that made the cluster elastic.
  LogIndex grown_at;
};

enum class TableOwner : uint8_t {
  // The rows go where the quads go: to the targets of a cut, and to the heir of a group that grows.
  // A backup reads them from every shard.
  kBuckets,
  // The rows stay with their Raft group. A backup reads those of the system group.
  kGroup,
};

class SideTable {
 public:
  struct Traits {
    SideTableId id = 0;
    // A plural noun for the rows, for messages.
    std::string_view name;
    TableOwner owner = TableOwner::kBuckets;
    bool in_backups = true;
  };

  virtual ~SideTable() = default;

  virtual Traits traits() const = 0;
  virtual uint64_t size() const = 0;
  // Writes the table's count and digest into `meta`. A keyed table adds to `meta->keyed`.
  virtual void Summarize(GraphMeta* meta) const = 0;

  // ---- The store

  // Fills this empty table from the space of `meta`. Returns DataLoss if the rows are damaged.
  virtual Status Load(const KvStore& kv, const GraphMeta& meta, bool stamped) = 0;
  // Adds the rows that have changed since the last call to a fold, and does what Summarize does.
  virtual void PutChanges(GraphMeta* meta, KvBatch* batch) = 0;
  // Takes note that the store has all rows.
  virtual void ForgetChanges() = 0;
  // Returns the key of each row, in the order of Rows.
  virtual std::vector<std::string> Keys(SpaceId space) const = 0;

  // ---- Snapshots

  // A row has the same bytes in the store, in a snapshot and in a backup.
  virtual TableCursor Rows() const = 0;
  // Adds a row. Returns DataLoss if it is malformed or exists already.
  virtual Status Restore(std::string_view row) = 0;
  // Takes from the last chunk whatever the rows do not say.
  virtual void RestoreClocks(const SnapshotEnd& end) {}

  // ---- Cuts. Each of these fills an empty table from its counterparts in the arguments.

  virtual void TakeCopy(const SideTables& from) = 0;
  virtual Status TakeHalf(const SideTables& whole, const SplitHalf& half) = 0;
  virtual Status TakeUnion(const SideTables& lower, const SideTables& upper) = 0;

  // ---- Backups and restores

  // Undoes what was written after `at`. A table without timestamps stays as it is.
  virtual Status RewindTo(Timestamp at) { return OkStatus(); }
  // Makes the rows independent of their shard's clock, so that those of all shards can be mixed.
  virtual Status DropClocks() { return OkStatus(); }
  // Adds a row of a backup. A shard's rows come again whenever its reading is resumed, and then the
  // first copy counts, because it is the nearest to the backup's timestamp.
  virtual Status RestoreFromBackup(std::string_view row) { return Restore(row); }
  // Fills this empty table for one shard of a classic cluster that is restored from `whole`.
  virtual void TakeRestoredPart(const SideTables& whole, BucketRange buckets) {
    if (buckets.begin == 0) TakeCopy(whole);
  }

  // ---- Erasures

  // Returns the payload of an entry that removes all text that may quote deleted data, or nullopt
  // if there is none. It goes through the log so that the replicas stay equal.
  virtual std::optional<std::string> RedactionEntry() const { return std::nullopt; }

 protected:
  // Restores the values of all keys that begin with `prefix`.
  Status LoadPrefix(const KvStore& kv, const std::string& prefix) {
    const auto it = kv.NewIterator(/*fill_cache=*/false);
    for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next())
      QR_RETURN_IF_ERROR(Restore(it->value()));
    return it->status();
  }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SIDE_TABLE_H_
