#include "store/kv/kv_store.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <mutex>  // lint: allow determinism: an Offload worker holds it; only who closes the store waits on it
#include <set>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "leveldb/cache.h"
#include "leveldb/db.h"
#include "leveldb/filter_policy.h"
#include "store/kv/counting_cache.h"
#include "store/kv/leveldb_env.h"
#include "store/kv/run_table_set.h"
#include "store/kv/torn_tail.h"
#include "store/kv/work_budget.h"
#include "store/log/durable_directory.h"

namespace quadraft::store {
namespace kv_internal {

// What a key costs in a memtable beside its bytes, at most.
constexpr size_t kMemtableBytesPerKey = 64;
constexpr int kLevel0FilesLag = 6;  // LevelDB merges them from four on.
constexpr int kLevel0FilesDue = 4;
constexpr WorkAccount kCompactions{.kind = WorkKind::kCompaction};

// LevelDB lets a table take one read for each so many bytes, and 100 at least, that has to go on to another level (db/version_set.cc,
// Builder::Apply). Then it merges it into the next one.
constexpr size_t kTableBytesPerRead = 16384;
constexpr int kReadsPerAsking = 256;
constexpr uint64_t kReadsPerTableMin = 100;

struct Core;

// What a worker holds of a store while it works for it. Not the store itself: that would live on with the worker, and LevelDB
// would remove what is no file of its own from a folder in which the next store is open.
struct Background {
  explicit Background(Core* core) : core(core) {}
  std::mutex mutex;  // Held by the worker.
  Core* core;        // Null: closed.
};

struct Core {
  explicit Core(Env& env) : env(env) {}
  ~Core() {
    if (db == nullptr) return;
    // LevelDB waits for its background work; what is queued, and what a worker has begun, fails at once instead. Nothing is
    // lost: it is in the log.
    adapter->Stop();
    {
      std::lock_guard lock(background->mutex);
      background->core = nullptr;
    }
    RunAll();
    run_tables.reset();
    db.reset();
  }

  Status Map(const leveldb::Status& status) const {
    if (status.ok()) return OkStatus();
    const std::string text = status.ToString();
    if (status.IsCorruption()) return DataLoss("state: ", text);
    const Status cause = adapter->first_error();
    if (!cause.ok()) return Status(cause.code(), Absl(StrCat("state: ", text)));
    if (status.IsNotFound()) return DataLoss("state: ", text);  // A file that LevelDB counts on.
    return Unavailable("state: ", text);
  }

  static leveldb::ReadOptions ReadOptions(bool fill_cache, const leveldb::Snapshot* snapshot) {
    leveldb::ReadOptions options;
    options.verify_checksums = !QR_MUTANT("kv-checksum-ignored");
    options.fill_cache = fill_cache;
    options.snapshot = snapshot;
    return options;
  }

  // `tables` are those of the snapshot. Without one, both pointers are null.
  StatusOr<bool> Get(std::string_view key, std::string* value, const leveldb::Snapshot* snapshot,
                     const RunTables* tables, bool fill_cache = true) const {
    std::shared_ptr<const RunTables> current;
    if (tables == nullptr && MayBeInRunTable(key)) tables = (current = run_tables->current()).get();
    const RunTable* const table = tables == nullptr ? nullptr : FindRunTable(*tables, key);
    const leveldb::ReadOptions options = ReadOptions(fill_cache, snapshot);
    const leveldb::Status status = table != nullptr ? table->Get(options, key, value) : db->Get(options, {key.data(), key.size()}, value);
    if (status.IsNotFound()) return false;
    if (!status.ok()) return Map(status);
    return true;
  }

  // LevelDB may have deleted a key that a run table has, if the number of the run was used before.
  StatusOr<bool> GetFromLevelDb(std::string_view key, std::string* value) const {
    const RunTables none;
    return Get(key, value, nullptr, &none);
  }

  leveldb::Iterator* NewIterator(bool fill_cache, const leveldb::Snapshot* snapshot, const RunTable::Part* part = nullptr) const {
    const leveldb::ReadOptions options = ReadOptions(fill_cache, snapshot);
    return part != nullptr ? part->table->NewIterator(options) : db->NewIterator(options);
  }

  uint64_t ApproximateBytes(std::string_view begin, std::string_view end) const {
    const leveldb::Range range({begin.data(), begin.size()}, {end.data(), end.size()});
    uint64_t bytes = 0;
    db->GetApproximateSizes(&range, 1, &bytes);
    return bytes + BytesInRunTables(*run_tables->current(), begin, end);
  }

  // One piece of LevelDB's background work that no worker has begun; false: there is none.
  bool RunOne() { return adapter->RunOne(); }
  // Returns how long a worker should leave that work alone. Writes depend on a flush and on level 0, so these never wait.
  Duration PauseOfWork() const {
    const Duration pause = budget->Pause(kCompactions);
    return pause > Duration(0) && !adapter->memtable_waits() && Level0Files() < kLevel0FilesDue ? pause : Duration(0);
  }
  void RunAll() {
    while (RunOne()) {
    }
  }
  int Level0Files() const { return static_cast<int>(Property("leveldb.num-files-at-level0")); }
  // LevelDB would wait for work that nobody does when this batch filled the memtable while the one before
  // is not written out, or at its bound of level 0. Work that a worker has begun it may wait for.
  void MakeRoom(const KvBatch& batch) {
    if (adapter->memtable_waits() && memtable_bytes + BytesInMemtable(batch) > write_buffer_bytes / 2) RunOne();
    if (SIM_MAYBE("eager-kv-work")) RunAll();
    while (Level0Files() >= kLevel0FilesMax && RunOne()) {
    }
  }
  bool Lags() const {
    return adapter->disk().waits() || (adapter->memtable_waits() && memtable_bytes > write_buffer_bytes / 4) || Level0Files() >= kLevel0FilesLag;
  }
  static size_t BytesInMemtable(const KvBatch& batch) {
    return batch.bytes() + batch.count() * kMemtableBytesPerKey;
  }

  uint64_t BeginSnapshot() {
    std::lock_guard lock(snapshots_mutex);
    ++snapshots[era];
    return era;
  }
  void EndSnapshot(uint64_t of) {
    std::lock_guard lock(snapshots_mutex);
    const auto found = snapshots.find(of);
    if (--found->second == 0) snapshots.erase(found);
    TellOfSnapshots();
  }
  void TellOfSnapshots() {  // Under snapshots_mutex.
    while (!snapshot_waiters.empty() && (snapshots.empty() || snapshots.begin()->first >= snapshot_waiters.front().first)) {
      env.executor().Post(std::move(snapshot_waiters.front().second));
      snapshot_waiters.pop_front();
    }
  }

  std::shared_ptr<const TableList> Tables() {
    std::lock_guard lock(tables_mutex);
    return tables;
  }
  void FollowManifest(uint64_t offset, std::string_view bytes) {  // LevelDB writes one record at a time.
    auto next = std::make_shared<const TableList>(Tables()->After(offset, bytes));
    std::lock_guard lock(tables_mutex);
    tables = std::move(next);
  }
  uint64_t Property(const std::string& name) const {
    std::string text;
    uint64_t value = 0;
    if (db->GetProperty(name, &text)) std::from_chars(text.data(), text.data() + text.size(), value);
    return value;
  }

  Env& env;
  KvOptions options;
  const std::shared_ptr<WorkBudget> budget = std::make_shared<WorkBudget>(env.clock());
  std::unique_ptr<LevelDbEnv> adapter;
  CacheCounters cache_counters;
  std::shared_ptr<SharedCache> shared_cache;
  std::unique_ptr<leveldb::Cache> cache;  // Counts LevelDB's use of shared_cache.
  std::unique_ptr<const leveldb::FilterPolicy> filter;
  std::unique_ptr<leveldb::DB> db;
  std::unique_ptr<RunTableSet> run_tables;
  Status failed;
  std::vector<std::pair<std::type_index, std::weak_ptr<void>>> shared;
  const std::shared_ptr<Background> background = std::make_shared<Background>(this);
  size_t write_buffer_bytes = 0;
  bool unsynced = true;  // Something was written since the last sync, or perhaps before the store was opened.
  size_t memtable_bytes = 0;  // About, of the one that is written to; for the loop.

  uint64_t writes = 0;
  Closure on_next_write;

  std::mutex tables_mutex;  // It guards the pointer below, which LevelDB's worker replaces.
  std::shared_ptr<const TableList> tables = std::make_shared<const TableList>();

  std::mutex snapshots_mutex;  // Guards what follows: workers release snapshots, too.
  uint64_t era = 1;
  std::map<uint64_t, size_t> snapshots;  // How many there are, by the era in which they were taken.
  std::deque<std::pair<uint64_t, Closure>> snapshot_waiters;  // Each waits for the eras before its own.
};

namespace {

constexpr size_t kWriteBufferBytesMin = 64u << 10;  // LevelDB takes no less.

// Called from any thread, with LevelDB's lock held. A worker does one piece; the next is scheduled then, from there:
// a busy loop must not keep it waiting. While something waits for space nothing is begun that would write more.
void OffloadWork(Env& env, const std::shared_ptr<Background>& background) {
  env.executor().OffloadUrgent([&env, background] {
    std::lock_guard lock(background->mutex);
    if (background->core == nullptr) return;
    Core& core = *background->core;
    const bool lacks_space = core.adapter->disk().waits();
    const Duration pause = lacks_space ? kLookForSpaceInterval : core.PauseOfWork();
    if (pause == Duration(0)) {
      const WorkBudget::Slice slice(*core.budget, kCompactions);
      core.RunOne();
      return;
    }
    SIM_SOMETIMES(lacks_space, "kv-work-waits-for-space");
    env.executor().Post([&env, background, pause] {
      env.executor().RunAfter(pause, [&env, background] { OffloadWork(env, background); });
    });
  });
}

}  // namespace
}  // namespace kv_internal

using kv_internal::Core;

KvOptions KvOptions::Small() {
  return {.block_cache_bytes = 1u << 20, .write_buffer_bytes = 256u << 10, .table_bytes = 1u << 20};
}

KvSnapshot::KvSnapshot(std::shared_ptr<Core> core)
    : core_(std::move(core)), era_(core_->BeginSnapshot()), snapshot_(core_->db->GetSnapshot()), run_tables_(core_->run_tables->current()) {}
KvSnapshot::~KvSnapshot() {
  core_->db->ReleaseSnapshot(snapshot_);
  core_->EndSnapshot(era_);
}

KvIterator::KvIterator(std::shared_ptr<Core> core, leveldb::Iterator* iterator)
    : core_(std::move(core)), iterator_(iterator) {}
KvIterator::~KvIterator() = default;
void KvIterator::Seek(std::string_view key) { iterator_->Seek({key.data(), key.size()}); }
void KvIterator::SeekToFirst() { iterator_->SeekToFirst(); }
void KvIterator::SeekToLast() { iterator_->SeekToLast(); }
void KvIterator::Next() { iterator_->Next(); }
void KvIterator::Prev() { iterator_->Prev(); }
bool KvIterator::Valid() const { return iterator_->Valid(); }
std::string_view KvIterator::key() const {
  const leveldb::Slice slice = iterator_->key();
  return {slice.data(), slice.size()};
}
std::string_view KvIterator::value() const {
  const leveldb::Slice slice = iterator_->value();
  return {slice.data(), slice.size()};
}
Status KvIterator::status() const { return core_->Map(iterator_->status()); }

StatusOr<std::unique_ptr<KvStore>> KvStore::Open(Env& env, const std::string& directory,
                                                 const Options& options) {
  QR_RETURN_IF_ERROR(CreateDirectoryDurably(env.disk(), directory));
  QR_RETURN_IF_ERROR(CutTornTails(env, directory));
  auto core = std::make_shared<Core>(env);
  core->options = options;
  core->adapter = LevelDbEnv::New(env, directory);
  QR_RETURN_IF_ERROR(core->adapter->Start());
  core->shared_cache = std::make_shared<SharedCache>(options.block_cache_bytes);
  core->cache = NewCountingCache(core->shared_cache->leveldb_cache(), &core->cache_counters);
  core->filter = NewKeyFilter(options.bloom_bits_per_key);
  core->adapter->OnManifestWritten([core = core.get()](uint64_t offset, std::string_view bytes) { core->FollowManifest(offset, bytes); });

  leveldb::Options level;
  level.create_if_missing = true;
  level.paranoid_checks = true;
  level.env = core->adapter->leveldb_env();
  level.comparator = KeyOrder();
  level.info_log = core->adapter->logger();
  core->write_buffer_bytes = SIM_MAYBE("small-write-buffer") ? kv_internal::kWriteBufferBytesMin
                                                             : options.write_buffer_bytes;
  level.write_buffer_size = core->write_buffer_bytes;
  level.max_file_size = options.table_bytes;
  level.max_open_files = 50000;  // All of them: see leveldb_env.h, 4.
  level.block_cache = core->cache.get();
  level.filter_policy = core->filter.get();
  level.compression = options.compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  // Or each start would write what is in the log to a table, and soon compact these.
  level.reuse_logs = !SIM_MAYBE("fresh-kv-log");
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(level, directory, &db);
  core->db.reset(db);
  if (!status.ok() && core->adapter->disk().waits())  // It reads what it has just written, in a new folder.
    return ResourceExhausted("state: the disk is full");
  if (!status.ok()) return core->Map(status);
  core->run_tables = std::make_unique<RunTableSet>(
      env.executor(), RunTablePlace{level, directory, [core = core.get()](const leveldb::Status& error) { return core->Map(error); }});
  QR_RETURN_IF_ERROR(core->run_tables->Open(KvStore(core)));
  // LevelDB passes over some errors, after which the adapter would never remove a file again.
  QR_RETURN_IF_ERROR(Annotate(core->adapter->first_error(), "state"));
  core->adapter->TakeNewLog();
  core->memtable_bytes = core->Property("leveldb.approximate-memory-usage") - core->cache->TotalCharge();
  core->adapter->OnScheduled([&env, background = core->background] { kv_internal::OffloadWork(env, background); });
  core->RunAll();
  return std::unique_ptr<KvStore>(new KvStore(std::move(core)));
}

KvStore::~KvStore() = default;

const std::shared_ptr<SharedCache>& KvStore::cache() const { return core_->shared_cache; }
const std::shared_ptr<WorkBudget>& KvStore::budget() const { return core_->budget; }

Status KvStore::Write(KvBatch* batch, bool sync) {
  QR_RETURN_IF_ERROR(WriteUncounted(batch, sync));
  if (batch->count() == 0) return OkStatus();
  ++core_->writes;
  if (Closure fn = std::exchange(core_->on_next_write, nullptr)) fn();
  return OkStatus();
}

Status KvStore::WriteUncounted(KvBatch* batch, bool sync) {
  QR_RETURN_IF_ERROR(core_->failed);
  StatusOr<RunTableChange> change = core_->run_tables->Prepare(std::exchange(batch->added_tables_, {}), batch->deleted_tables_, batch);
  if (change.ok()) {
    sync |= !change->removed.empty() && !QR_MUTANT("run-table-removed-early");
    core_->MakeRoom(*batch);
    leveldb::WriteOptions options;
    options.sync = sync && !QR_MUTANT("kv-sync-skipped");
    core_->failed = core_->Map(core_->db->Write(options, &batch->batch_));
    if (core_->failed.ok()) core_->failed = core_->run_tables->Commit(*std::move(change));
  } else {
    core_->failed = change.status();
  }
  if (QR_MUTANT("kv-error-ignored")) core_->failed = OkStatus();
  if (!core_->failed.ok()) {
    core_->env.Log(LogLevel::kError,
                   StrCat("the key-value store has failed: ", ToString(core_->failed)));
    return core_->failed;
  }
  core_->unsynced = !sync;
  core_->memtable_bytes += Core::BytesInMemtable(*batch);
  if (core_->adapter->TakeNewLog()) {
    SIM_SOMETIMES(true, "kv-log-rotated");
    core_->memtable_bytes = Core::BytesInMemtable(*batch);
  }
  return OkStatus();
}

bool KvStore::lags() const { return core_->Lags(); }
bool KvStore::works() const { return core_->adapter->works(); }

bool KvStore::waits_for_space() const { return core_->adapter->disk().waits(); }

Status KvStore::Sync() {
  KvBatch empty;
  QR_RETURN_IF_ERROR(core_->unsynced ? Write(&empty, true) : core_->failed);  // Else another group's state has synced for this one.
  if (!waits_for_space() || QR_MUTANT("kv-durable-without-space")) return OkStatus();
  return ResourceExhausted("state: the disk is full: what was written waits for space");
}

StatusOr<bool> KvStore::Get(std::string_view key, std::string* value) const {
  return core_->Get(key, value, nullptr, nullptr);
}
StatusOr<bool> KvSnapshot::Get(std::string_view key, std::string* value) const {
  return core_->Get(key, value, snapshot_, run_tables_.get());
}

StatusOr<bool> KvStore::GetUncached(std::string_view key, std::string* value) const {
  return core_->Get(key, value, nullptr, nullptr, /*fill_cache=*/false);
}
StatusOr<bool> KvSnapshot::GetUncached(std::string_view key, std::string* value) const {
  return core_->Get(key, value, snapshot_, run_tables_.get(), /*fill_cache=*/false);
}

// Only LevelDB knows where a key lies, so each Get goes as far as its first read.
void KvSnapshot::Prefetch(std::span<const std::string> keys) const {
  const OnlyHintReads hints;
  std::string value;
  for (const std::string& key : keys) {
    const RunTable* const table = FindRunTable(*run_tables_, key);
    table != nullptr ? table->Prefetch(key) : Get(key, &value).IgnoreError();
  }
}

bool KvSnapshot::ShouldPrefetch() { return TakeColdReadCredit(); }

std::unique_ptr<KvIterator> KvStore::NewIterator(bool fill_cache) const {
  return std::unique_ptr<KvIterator>(
      new KvIterator(core_, core_->NewIterator(fill_cache, nullptr)));
}
std::unique_ptr<KvIterator> KvSnapshot::NewIterator(bool fill_cache) const {
  return std::unique_ptr<KvIterator>(
      new KvIterator(core_, core_->NewIterator(fill_cache, snapshot_)));
}

std::unique_ptr<KvIterator> KvSnapshot::NewBlockIterator(std::string_view key) const {
  std::unique_ptr<KvIterator> it(new KvIterator(core_, core_->NewIterator(false, snapshot_, PartFrom(*run_tables_, key))));
  it->run_tables_ = run_tables_;
  return it;
}

// The values of a run table follow its key in the order of all keys.
StatusOr<uint64_t> KvStore::Verify(std::string* from, uint64_t bytes_max) const {
  const std::shared_ptr<const RunTables> tables = core_->run_tables->current();
  uint64_t bytes = 0;
  do {
    const RunTable::Part* const part = PartFrom(*tables, *from);
    const std::unique_ptr<leveldb::Iterator> it(core_->NewIterator(false, nullptr, part));
    for (it->Seek(*from); it->Valid() && bytes < bytes_max; it->Next()) {
      bytes += it->key().size() + it->value().size();
      *from = it->key().ToString() + '\0';
      if (IsRunTableKey({it->key().data(), it->key().size()})) break;
    }
    QR_RETURN_IF_ERROR(core_->Map(it->status()));
    if (!it->Valid()) *from = part == nullptr ? "" : part->last_key + '\0';
  } while (bytes < bytes_max && !from->empty());
  return bytes;
}

void KvStore::AllowRunTables() { core_->run_tables->Allow(); }
std::shared_ptr<RunTableWriter> KvStore::NewRunTable(SpaceId space, RunId run) const {
  return core_->run_tables->NewWriter(RunTableKey(space, run));
}
bool KvStore::HasRunTable(SpaceId space, RunId run) const {
  return FindRunTable(*core_->run_tables->current(), BlockKey(space, run, 0, 0)) != nullptr;
}

std::shared_ptr<const KvSnapshot> KvStore::Snapshot() const {
  return std::shared_ptr<const KvSnapshot>(new KvSnapshot(core_));
}

uint64_t KvStore::ApproximateBytes(std::string_view begin, std::string_view end) const {
  return core_->ApproximateBytes(begin, end);
}
uint64_t KvSnapshot::ApproximateBytes(std::string_view begin, std::string_view end) const {
  return core_->ApproximateBytes(begin, end);
}

KvStats KvStore::stats() const {
  KvStats stats;
  for (size_t level = 0; level < stats.files.size(); ++level)
    stats.files[level] = core_->Property(StrCat("leveldb.num-files-at-level", level));
  stats.size_bytes = ApproximateBytes({}, "\xff");
  stats.memory_bytes = core_->Property("leveldb.approximate-memory-usage");
  stats.cache = core_->cache_counters.Now();
  return stats;
}

// Two deletions, and between them a key that no table has: a read of it goes on from each level to the next.
void KvStore::MarkForMerge(const std::string& place, KvBatch* batch) {
  batch->Delete(place + '\1');
  batch->Delete(place + '\3');
}

StatusOr<bool> KvStore::BeginFlush() {
  QR_RETURN_IF_ERROR(core_->failed);
  // Else LevelDB would wait within the call.
  if (core_->adapter->memtable_waits() || core_->Level0Files() >= kLevel0FilesMax) return false;
  // A write of nothing: as LevelDB's own CompactRange begins (db/db_impl.cc, TEST_CompactMemTable).
  core_->failed = core_->Map(core_->db->Write(leveldb::WriteOptions(), nullptr));
  QR_RETURN_IF_ERROR(core_->failed);
  core_->adapter->TakeNewLog();
  core_->memtable_bytes = 0;
  return true;
}

bool KvStore::AskForMerge(const std::string& place) {
  return ProvokeMerge(place + '\2', kv_internal::kReadsPerAsking * kv_internal::kTableBytesPerRead);
}

bool KvStore::ProvokeMerge(const std::string& key, uint64_t table_bytes) {
  const uint64_t edits = tables()->edits;
  const auto begun = [&] { return works() || tables()->edits != edits; };
  const MissAllTables miss;
  std::string value;
  const uint64_t reads = std::max(table_bytes / kv_internal::kTableBytesPerRead, kv_internal::kReadsPerTableMin);
  for (uint64_t i = 0; i < reads && !begun(); ++i) {
    if (!core_->GetFromLevelDb(key, &value).ok()) return false;  // Who needs what lies there will hear of it.
  }
  return begun();
}

Status KvStore::Rewrite(const std::string& key) {
  std::string value;
  QR_ASSIGN_OR_RETURN(const bool found, core_->GetFromLevelDb(key, &value));
  KvBatch batch;
  found ? batch.Put(key, value) : batch.Delete(key);
  return WriteUncounted(&batch, false);
}

std::shared_ptr<const TableList> KvStore::tables() const { return core_->Tables(); }

std::vector<uint64_t> KvStore::UnlistedTables() const {
  const std::shared_ptr<const TableList> list = tables();
  std::set<uint64_t> listed;
  for (const auto& table : list->tables) listed.insert(table->number);
  std::vector<uint64_t> files = core_->adapter->TableFiles();
  std::erase_if(files, [&](uint64_t number) { return listed.contains(number); });
  return files;
}

StatusOr<bool> KvStore::ScrubManifest() {
  QR_RETURN_IF_ERROR(core_->failed);
  const std::unique_lock lock(core_->background->mutex, std::try_to_lock);
  if (!lock.owns_lock() || waits_for_space()) return false;
  QR_ASSIGN_OR_RETURN(const std::string manifest, core_->adapter->ReadManifest());
  QR_ASSIGN_OR_RETURN(const std::string scrubbed, tables()->Scrub(manifest));
  QR_RETURN_IF_ERROR(core_->failed = Annotate(core_->adapter->ReplaceManifest(scrubbed), "state"));
  return true;
}

bool KvStore::flushes() const { return core_->adapter->memtable_waits(); }
size_t KvStore::unflushed_bytes() const { return core_->memtable_bytes; }
uint64_t KvStore::writes() const { return core_->writes; }
void KvStore::OnNextWrite(Closure fn) { core_->on_next_write = std::move(fn); }

int KvStore::merge_askings_max() const {
  return 2 + static_cast<int>(core_->write_buffer_bytes / (kv_internal::kTableBytesPerRead * kv_internal::kReadsPerAsking));
}

void KvStore::WhenOldSnapshotsEnd(Closure done) {
  std::lock_guard lock(core_->snapshots_mutex);
  core_->snapshot_waiters.emplace_back(++core_->era, std::move(done));
  core_->TellOfSnapshots();
}

Env& KvStore::env() const { return core_->env; }
const KvOptions& KvStore::options() const { return core_->options; }

std::weak_ptr<void>& KvStore::shared(std::type_index type) const {
  for (auto& [known, object] : core_->shared) {
    if (known == type) return object;
  }
  return core_->shared.emplace_back(type, std::weak_ptr<void>()).second;
}

}  // namespace quadraft::store
