// The ordered key-value store of one node: LevelDB over the node's Disk, on the node's loop.
//
//   QR_ASSIGN_OR_RETURN(auto kv, KvStore::Open(env, "state", {}));
//   KvBatch batch; batch.Put("k", "v");
//   QR_RETURN_IF_ERROR(kv->Write(&batch, /*sync=*/false));
//   std::string value; QR_ASSIGN_OR_RETURN(bool found, kv->Get("k", &value));
//
// A batch is written whole or not at all. What was not synced may be lost in a crash, but only as a
// suffix of the batches. Writes, Open and the destructor are for the loop; Get, iterators and
// snapshots may be used by Offload workers too. Errors: DataLoss (checksums, contradictions),
// Unavailable (the disk's). After a write failed every later one returns the
// same error: the node must stop. A full disk is none: writes go on in memory, everything can be read, and it goes to the
// disk by itself once there is space (store/log/patient_disk.h); only Sync says that it is not there yet.
//
// LevelDB's background work is offloaded, a piece at a time. What no worker has begun is done within a Write
// that could not go on without it: when half of the next memtable is full, or level 0 grows to kLevel0FilesMax.
// That stalls the loop for hundreds of milliseconds: who writes in the background asks lags() first.
//
// The blocks and the filter of a large run may lie in files of their own (run_table.h). Get and
// ApproximateBytes find them there, but NewIterator does not.
#ifndef QUADRAFT_STORE_KV_KV_STORE_H_
#define QUADRAFT_STORE_KV_KV_STORE_H_

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

#include "core/env/env.h"
#include "leveldb/write_batch.h"
#include "store/kv/cache_counts.h"
#include "store/kv/keys.h"
#include "store/kv/shared_cache.h"
#include "store/kv/table_list.h"

namespace leveldb {
class Iterator;
class Snapshot;
}  // namespace leveldb

namespace quadraft::store {

inline constexpr int kLevel0FilesMax = 11;  // LevelDB stops writers at 12.

struct KvOptions {
  size_t block_cache_bytes = 256u << 20;
  size_t write_buffer_bytes = 32u << 20;
  size_t table_bytes = 4u << 20;
  int bloom_bits_per_key = 10;
  bool compress = true;  // Snappy.
  size_t background_workers = 1;  // Jobs of store/kv/background_work.h that may run at a time.

  static KvOptions Small();  // For simulated nodes, of which many share a process.
};

class RunTable;
class RunTableWriter;
// It is sorted by the tables' keys.
using RunTables = std::vector<std::shared_ptr<const RunTable>>;

class KvBatch {
 public:
  void Put(std::string_view key, std::string_view value) {
    batch_.Put({key.data(), key.size()}, {value.data(), value.size()});
    ++count_;
  }
  void Delete(std::string_view key) {
    batch_.Delete({key.data(), key.size()});
    ++count_;
    if (IsRunTableKey(key)) deleted_tables_.emplace_back(key);
  }
  // The table's values come into the store with this batch. Deleting its RunTableKey removes them.
  void AddRunTable(std::shared_ptr<RunTableWriter> table) {
    added_tables_.push_back(std::move(table));
    ++count_;
  }
  void Append(const KvBatch& more) {  // Behind what is here.
    batch_.Append(more.batch_);
    count_ += more.count_;
    added_tables_.insert(added_tables_.end(), more.added_tables_.begin(), more.added_tables_.end());
    deleted_tables_.insert(deleted_tables_.end(), more.deleted_tables_.begin(), more.deleted_tables_.end());
  }
  void Clear() { batch_.Clear(), count_ = 0, added_tables_.clear(), deleted_tables_.clear(); }
  size_t count() const { return count_; }
  size_t bytes() const { return batch_.ApproximateSize(); }

 private:
  friend class KvStore;
  leveldb::WriteBatch batch_;
  size_t count_ = 0;
  std::vector<std::shared_ptr<RunTableWriter>> added_tables_;
  std::vector<std::string> deleted_tables_;
};

struct KvStats {
  std::array<uint64_t, 7> files = {};  // By level.
  uint64_t size_bytes = 0;             // Of them, about.
  uint64_t memory_bytes = 0;           // Of write buffers and cache, about.
  CacheCounts cache;
};

class KvIterator;
class KvStore;
class WorkBudget;
namespace kv_internal {
struct Core;
}

// The store as it was at one moment. Holds the store open.
class KvSnapshot {
 public:
  ~KvSnapshot();
  StatusOr<bool> Get(std::string_view key, std::string* value) const;
  // Does the same for a caller that caches the value in another form.
  StatusOr<bool> GetUncached(std::string_view key, std::string* value) const;
  std::unique_ptr<KvIterator> NewIterator(bool fill_cache = true) const;
  // Returns an iterator that has the block `key` and some of those that follow it in its run.
  std::unique_ptr<KvIterator> NewBlockIterator(std::string_view key) const;
  uint64_t ApproximateBytes(std::string_view begin,
                            std::string_view end) const;  // Of the store as it is now.
  // Has the disk begin to fetch the blocks of these keys, and does not wait for it. That costs about as much as a cached Get
  // for each key, so callers first ask ShouldPrefetch, which is true a few times after their thread has waited for the disk.
  void Prefetch(std::span<const std::string> keys) const;
  static bool ShouldPrefetch();

 private:
  friend class KvStore;
  explicit KvSnapshot(std::shared_ptr<kv_internal::Core> core);
  std::shared_ptr<kv_internal::Core> core_;
  const uint64_t era_;
  const leveldb::Snapshot* snapshot_;
  const std::shared_ptr<const RunTables> run_tables_;
};

// Holds the store open. Key and value are valid until the next move.
class KvIterator {
 public:
  ~KvIterator();
  void Seek(std::string_view key);
  void SeekToFirst();
  void SeekToLast();
  void Next();
  void Prev();
  bool Valid() const;
  std::string_view key() const;
  std::string_view value() const;
  Status status() const;  // To be asked when Valid() is false: the end, or an error?

 private:
  friend class KvStore;
  friend class KvSnapshot;
  KvIterator(std::shared_ptr<kv_internal::Core> core, leveldb::Iterator* iterator);
  std::shared_ptr<kv_internal::Core> core_;
  std::shared_ptr<const RunTables> run_tables_;  // It keeps the file open that `iterator_` may read.
  std::unique_ptr<leveldb::Iterator> iterator_;
};

class KvStore {
 public:
  using Options = KvOptions;
  // `env` outlives the store and all its iterators and snapshots.
  static StatusOr<std::unique_ptr<KvStore>> Open(Env& env, const std::string& directory,
                                                 const Options& options);
  ~KvStore();

  Status Write(KvBatch* batch, bool sync);
  // LevelDB's background work is behind: what can wait with its writes should. For the loop.
  bool lags() const;
  bool works() const;  // It does background work, or is about to.
  // Everything written so far is durable once this returns OK. Stalls the loop. ResourceExhausted: something still waits for
  // space on the disk. Nothing is lost: ask again later.
  Status Sync();
  bool waits_for_space() const;  // Sync would say so.

  StatusOr<bool> Get(std::string_view key, std::string* value) const;
  // Does the same for a caller that caches the value in another form.
  StatusOr<bool> GetUncached(std::string_view key, std::string* value) const;
  std::unique_ptr<KvIterator> NewIterator(bool fill_cache = true) const;
  std::shared_ptr<const KvSnapshot> Snapshot() const;

  // Bytes on disk between two keys, about; what is still in memory does not count.
  uint64_t ApproximateBytes(std::string_view begin, std::string_view end) const;

  // Checks the checksums of about `bytes_max` of all values, those of run tables included, from the
  // key *from on. Returns the bytes read, and sets *from to where to go on, or clears it at the end.
  StatusOr<uint64_t> Verify(std::string* from, uint64_t bytes_max) const;

  // Released programs cannot read run tables, so the folder must first be guarded against them. A
  // store that has such a table needs no permission.
  void AllowRunTables();
  // Returns null if they are not allowed.
  std::shared_ptr<RunTableWriter> NewRunTable(SpaceId space, RunId run) const;
  bool HasRunTable(SpaceId space, RunId run) const;

  KvStats stats() const;

  Env& env() const;
  const Options& options() const;
  // Returns the cache of KvOptions::block_cache_bytes, which decoded blocks share with LevelDB's.
  const std::shared_ptr<SharedCache>& cache() const;
  // Returns the budget of the node's background work (work_budget.h).
  const std::shared_ptr<WorkBudget>& budget() const;

  // --- Merging what lies on several of LevelDB's levels at one place, for who gives space back (store/runs/reclaimer.h) ---
  // LevelDB's CompactRange would wait for work that only we can begin. It also merges a table by itself once many reads had
  // to go on from it to the next level: these are such reads.
  //
  // A place is a key that nothing is written to. It is marked, and the marks are flushed, before anybody asks.
  static void MarkForMerge(const std::string& place, KvBatch* batch);
  StatusOr<bool> BeginFlush();  // Of what was written until now, into a table. False: it cannot begin just now.
  // True: LevelDB works. False, so many times in turn: nothing is to be merged there.
  bool AskForMerge(const std::string& place);
  int merge_askings_max() const;
  // `done` runs on the loop once no snapshot is left that exists now.
  void WhenOldSnapshotsEnd(Closure done);

  // --- What store/kv/table_merger.h and the reclaimer build on. All of it is for the loop. ---
  std::shared_ptr<const TableList> tables() const;
  // Returns the numbers of the table files that are not in tables(). An iterator may still read
  // them, and LevelDB removes them only after its next flush or merge.
  std::vector<uint64_t> UnlistedTables() const;
  // Has LevelDB merge the highest table whose range holds `key` into the next level, provided that a
  // lower table's range holds it too and no memtable has the key. That table has at most
  // `table_bytes`. Returns true if LevelDB has begun to work.
  bool ProvokeMerge(const std::string& key, uint64_t table_bytes);
  // Writes the present value of `key` again, or its deletion. This does not count as a write below.
  Status Rewrite(const std::string& key);
  // Blanks the keys of former tables in the manifest. Returns false while LevelDB works.
  StatusOr<bool> ScrubManifest();
  bool flushes() const;            // Returns true until the last memtable is a table.
  size_t unflushed_bytes() const;  // Returns about how much only LevelDB's log and memtable hold.
  uint64_t writes() const;         // Returns the number of batches with at least one key.
  // `fn` is called once, within the next such write. It replaces the one before, and may be null.
  void OnNextWrite(Closure fn);

  // Another handle of the same store, for those who may outlive the first one.
  std::unique_ptr<KvStore> Share() const { return std::unique_ptr<KvStore>(new KvStore(core_)); }

  // One object of each type per store that all its users share (the dictionary), made by the first who asks,
  // gone with the last.
  template <typename T, typename Make>
  StatusOr<std::shared_ptr<T>> Shared(Make make) {
    if (auto held = shared(typeid(T)).lock()) return std::static_pointer_cast<T>(held);
    StatusOr<std::shared_ptr<T>> made = make();
    if (made.ok()) shared(typeid(T)) = *made;
    return made;
  }

 private:
  explicit KvStore(std::shared_ptr<kv_internal::Core> core) : core_(std::move(core)) {}
  std::weak_ptr<void>& shared(std::type_index type) const;
  Status WriteUncounted(KvBatch* batch, bool sync);
  std::shared_ptr<kv_internal::Core> core_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_KV_STORE_H_
