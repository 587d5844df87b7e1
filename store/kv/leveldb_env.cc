// Compiled with -fno-rtti: Debian's LevelDB has no type information for the classes below to refer
// to.
#include "store/kv/leveldb_env.h"

#include <algorithm>
#include <atomic>  // lint: allow determinism: as for mutex below
#include <charconv>
#include <deque>
#include <map>
#include <mutex>  // lint: allow determinism: Offload workers read tables, too; nothing waits on it
#include <utility>

#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/framed_disk.h"
#include "core/env/read_file.h"
#include "core/env/read_hint.h"
#include "core/env/replace_file.h"

namespace quadraft::store {
namespace {

constexpr size_t kWriteBufferBytes = 64u << 10;
constexpr uint64_t kDiskLeavesPart = 4;  // Of the reserve: the last quarter is for votes and for deletions in the log.
constexpr size_t kQueueMax = 64;  // LevelDB queues one piece of work per database.
// The page cache serves a read faster than this, with one more nanosecond for each byte.
constexpr Duration kColdRead = microseconds(30);
// Hinted reads seldom wait, so one cold read has to stand for several batches.
constexpr int kCreditsOfColdRead = 4;

// lint: allow determinism: it is set only within one call of the store
thread_local bool only_hints_reads = false;
// lint: allow determinism: it stays zero in the simulator, where a read takes no time
thread_local int cold_read_credits = 0;

bool IsTable(std::string_view name) { return name.ends_with(".ldb") || name.ends_with(kRunTableSuffix); }

class Adapter;

class SequentialReader : public leveldb::SequentialFile {
 public:
  SequentialReader(Adapter* adapter, std::unique_ptr<File> file)
      : adapter_(adapter), file_(std::move(file)) {}
  leveldb::Status Read(size_t n, leveldb::Slice* result, char* scratch) override;
  leveldb::Status Skip(uint64_t n) override {
    offset_ += n;
    return leveldb::Status::OK();
  }

 private:
  Adapter* adapter_;
  std::unique_ptr<File> file_;
  uint64_t offset_ = 0;
};

class RandomReader : public leveldb::RandomAccessFile {
 public:
  RandomReader(Adapter* adapter, std::shared_ptr<File> file)
      : adapter_(adapter), file_(std::move(file)) {}
  leveldb::Status Read(uint64_t offset, size_t n, leveldb::Slice* result,
                       char* scratch) const override;

 private:
  Adapter* adapter_;
  std::shared_ptr<File> file_;
};

class Writer : public leveldb::WritableFile {
 public:
  // Until it is synced or closed, the file is appended to in multiples of `unit` bytes.
  Writer(Adapter* adapter, std::shared_ptr<File> file, size_t unit = 1)
      : adapter_(adapter), file_(std::move(file)), unit_(unit) {}
  ~Writer() override;
  leveldb::Status Append(const leveldb::Slice& data) override;
  leveldb::Status Close() override { return Write(buffer_.size()); }
  leveldb::Status Flush() override { return Write(buffer_.size() - buffer_.size() % unit_); }
  leveldb::Status Sync() override;
  void Observe(LevelDbEnv::ManifestObserver observer) { observer_ = std::move(observer); }
  void ContinueIn(std::shared_ptr<File> file) { file_ = std::move(file); }

 private:
  leveldb::Status Write(size_t bytes);

  Adapter* adapter_;
  std::shared_ptr<File> file_;
  const size_t unit_;
  std::string buffer_;
  // Only a manifest has an observer, which has seen `observed_` bytes and lacks `unobserved_`.
  LevelDbEnv::ManifestObserver observer_;
  uint64_t observed_ = 0;
  std::string unobserved_;
};

class Silence : public leveldb::Logger {
 public:
  void Logv(const char*, std::va_list) override {}
};

class Lock : public leveldb::FileLock {};

class Adapter : public LevelDbEnv, public leveldb::Env {
 public:
  Adapter(quadraft::Env& env, std::string directory)
      : env_(env), disk_(env, kDiskLeavesPart), directory_(std::move(directory)) {}

  // --- LevelDbEnv ---
  PatientDisk& disk() override { return disk_; }
  leveldb::Env* leveldb_env() override { return this; }
  leveldb::Logger* logger() override { return &silence_; }
  quadraft::Status Start() override;
  void Stop() override { stopped_ = true; }
  void OnScheduled(Closure fn) override { on_scheduled_ = std::move(fn); }
  bool RunOne() override;
  bool works() const override {
    std::lock_guard lock(mutex_);
    return works_ > 0;
  }
  bool TakeNewLog() override { return std::exchange(new_log_, false); }
  bool memtable_waits() const override {
    std::lock_guard lock(mutex_);
    return !waiting_log_.empty();
  }
  quadraft::Status first_error() const override {
    std::lock_guard lock(mutex_);
    return first_error_;
  }
  void OnManifestWritten(ManifestObserver fn) override { on_manifest_written_ = std::move(fn); }
  StatusOr<std::string> ReadManifest() override { return ReadFile(disk_, manifest_name_); }
  quadraft::Status ReplaceManifest(std::string_view bytes) override;
  std::vector<uint64_t> TableFiles() const override;

  // --- leveldb::Env ---
  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** result) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** result) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** result) override;
  leveldb::Status NewAppendableFile(const std::string& name,
                                    leveldb::WritableFile** result) override;
  bool FileExists(const std::string& name) override { return disk_.Exists(name); }
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* result) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status CreateDir(const std::string& name) override {
    return Map(disk_.CreateDirectory(name));
  }
  leveldb::Status RemoveDir(const std::string& name) override {
    return leveldb::Status::NotSupported(name, "directories stay");
  }
  leveldb::Status GetFileSize(const std::string& name, uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status LockFile(const std::string&, leveldb::FileLock** lock) override {
    *lock = new Lock;  // A data directory belongs to one node; its process sees to that.
    return leveldb::Status::OK();
  }
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override {
    delete lock;
    return leveldb::Status::OK();
  }
  void Schedule(void (*function)(void*), void* arg) override;
  void StartThread(void (*)(void*), void*) override {
    QR_CHECK(false) << "LevelDB wanted a thread";
  }
  leveldb::Status GetTestDirectory(std::string*) override {
    return leveldb::Status::NotSupported("test directory");
  }
  leveldb::Status NewLogger(const std::string&, leveldb::Logger** result) override {
    *result = new Silence;
    return leveldb::Status::OK();
  }
  uint64_t NowMicros() override {
    return static_cast<uint64_t>(env_.clock().Now().time_since_epoch().count() / 1000);
  }
  // LevelDB slows writers down when compactions lag; the owner runs those itself instead.
  void SleepForMicroseconds(int) override {}

  // --- For the files ---
  leveldb::Status Map(const quadraft::Status& status);
  // For a call whose failure leaves the files as they were, and which LevelDB may survive.
  leveldb::Status MapHarmless(const quadraft::Status& status);
  leveldb::Status CheckRunning() const {
    return stopped_ ? leveldb::Status::IOError("the store is closing") : leveldb::Status::OK();
  }
  quadraft::Status SyncNames();
  MonotonicTime Now() const { return env_.clock().Now(); }
  void Forget(Writer* writer) { log_.compare_exchange_strong(writer, nullptr); }

 private:
  quadraft::Env& env_;
  PatientDisk disk_;
  const std::string directory_;
  Silence silence_;
  // LevelDB makes logs where it is written to, on the loop; tables, manifests and names also where RunOne
  // is called.
  std::atomic<bool> stopped_ = false;
  std::atomic<bool> keeps_files_ = false;  // An error has left the state of the files unknown.
  bool new_log_ = false;
  std::atomic<bool> names_unsynced_ = false;
  std::mutex names_mutex_;
  std::atomic<Writer*> log_ = nullptr;  // The newest write-ahead log, while it is open.
  std::string log_name_;                // For the loop.
  Closure on_scheduled_;
  ManifestObserver on_manifest_written_;
  Writer* manifest_ = nullptr;  // LevelDB begins its last manifest in DB::Open, and keeps it open.
  std::string manifest_name_;

  mutable std::mutex mutex_;  // Guards what follows: readers on worker threads come here, too.
  std::deque<std::pair<void (*)(void*), void*>> queue_;
  size_t works_ = 0;  // Queued or begun, and not done.
  std::map<std::string, std::shared_ptr<File>> tables_;
  std::string waiting_log_;  // Of the memtable that is to be written out; it is removed then.
  quadraft::Status first_error_;
};

leveldb::Status SequentialReader::Read(size_t n, leveldb::Slice* result, char* scratch) {
  auto bytes = file_->Read(offset_, n);
  if (!bytes.ok()) return adapter_->Map(bytes.status());
  // Logs and manifests, at start-up. LevelDB takes a bad length in the last block for the end of
  // the log and says nothing: a bit that flipped on the way must not shorten them.
  const auto again = file_->Read(offset_, n);
  if (!again.ok()) return adapter_->Map(again.status());
  if (*again != *bytes) {
    return adapter_->Map(quadraft::Unavailable("two reads of the same bytes differ"));
  }
  std::copy(bytes->begin(), bytes->end(), scratch);
  *result = leveldb::Slice(scratch, bytes->size());
  offset_ += bytes->size();
  return leveldb::Status::OK();
}

leveldb::Status RandomReader::Read(uint64_t offset, size_t n, leveldb::Slice* result,
                                   char* scratch) const {
  if (only_hints_reads) {
    HintRead(*file_, offset, n);
    return leveldb::Status::IOError("hinted");
  }
  const MonotonicTime begun = adapter_->Now();
  auto bytes = file_->Read(offset, n);
  if (adapter_->Now() - begun > kColdRead + Duration(n)) cold_read_credits = kCreditsOfColdRead;
  if (!bytes.ok()) return adapter_->MapHarmless(bytes.status());
  std::copy(bytes->begin(), bytes->end(), scratch);
  *result = leveldb::Slice(scratch, bytes->size());
  return leveldb::Status::OK();
}

Writer::~Writer() {
  // Unflushed bytes are of a file that LevelDB gave up, or of one that it has closed: there are
  // none then.
  adapter_->Forget(this);
}

leveldb::Status Writer::Append(const leveldb::Slice& data) {
  if (observer_) unobserved_.append(data.data(), data.size());
  if (buffer_.size() + data.size() > kWriteBufferBytes) {
    if (const leveldb::Status status = Flush(); !status.ok()) return status;
  }
  if (data.size() >= kWriteBufferBytes && unit_ == 1) {
    if (const leveldb::Status status = adapter_->CheckRunning(); !status.ok()) return status;
    return adapter_->Map(file_->Append({data.data(), data.size()}));
  }
  buffer_.append(data.data(), data.size());
  return leveldb::Status::OK();
}

leveldb::Status Writer::Write(size_t bytes) {
  if (bytes == 0) return leveldb::Status::OK();
  if (const leveldb::Status status = adapter_->CheckRunning(); !status.ok()) return status;
  const leveldb::Status status = adapter_->Map(file_->Append({buffer_.data(), bytes}));
  buffer_.erase(0, bytes);
  return status;
}

leveldb::Status Writer::Sync() {
  if (const leveldb::Status status = Write(buffer_.size()); !status.ok()) return status;
  // Names first: a manifest that is durable must not speak of tables whose names are not.
  if (const quadraft::Status status = adapter_->SyncNames(); !status.ok())
    return adapter_->Map(status);
  const leveldb::Status synced = adapter_->Map(file_->SyncNow());
  if (!synced.ok() || unobserved_.empty()) return synced;
  observer_(observed_, unobserved_);
  observed_ += std::exchange(unobserved_, {}).size();
  return synced;
}

quadraft::Status Adapter::Start() {
  QR_RETURN_IF_ERROR(disk_.CreateDirectory(directory_));
  QR_ASSIGN_OR_RETURN(const auto names, disk_.List(directory_));
  for (const std::string& name : names) {
    if (!IsTable(name)) continue;
    const std::string path = StrCat(directory_, "/", name);
    QR_ASSIGN_OR_RETURN(tables_[path], disk_.Open(path, OpenMode::kRead));
  }
  return quadraft::OkStatus();
}

quadraft::Status Adapter::ReplaceManifest(std::string_view bytes) {
  auto file = ReplaceFile(disk_, directory_, manifest_name_, bytes);
  if (file.ok()) manifest_->ContinueIn(*std::move(file));
  // It is unknown which of the two files has the name now, so LevelDB must append to neither.
  if (!Map(file.status()).ok()) Stop();
  return file.status();
}

std::vector<uint64_t> Adapter::TableFiles() const {
  std::lock_guard lock(mutex_);
  std::vector<uint64_t> numbers;
  numbers.reserve(tables_.size());
  for (const auto& [path, file] : tables_) {
    if (path.ends_with(kRunTableSuffix)) continue;
    std::from_chars(path.data() + directory_.size() + 1, path.data() + path.size(), numbers.emplace_back());
  }
  return numbers;
}

bool Adapter::RunOne() {
  std::pair<void (*)(void*), void*> work;
  {
    std::lock_guard lock(mutex_);
    if (queue_.empty()) return false;
    work = queue_.front();
    queue_.pop_front();
  }
  work.first(work.second);  // May schedule more.
  std::lock_guard lock(mutex_);
  --works_;
  return true;
}

void Adapter::Schedule(void (*function)(void*), void* arg) {
  {
    std::lock_guard lock(mutex_);
    queue_.emplace_back(function, arg);
    ++works_;
    QR_CHECK(queue_.size() <= kQueueMax);
  }
  if (on_scheduled_) on_scheduled_();
}

leveldb::Status Adapter::Map(const quadraft::Status& status) {
  if (!status.ok() && !absl::IsNotFound(status)) keeps_files_ = true;
  return MapHarmless(status);
}

leveldb::Status Adapter::MapHarmless(const quadraft::Status& status) {
  if (status.ok()) return leveldb::Status::OK();
  const std::string message = Message(status);
  if (status.code() == absl::StatusCode::kNotFound) return leveldb::Status::NotFound(message);
  {
    std::lock_guard lock(mutex_);
    if (first_error_.ok()) first_error_ = status;
  }
  if (status.code() == absl::StatusCode::kDataLoss) return leveldb::Status::Corruption(message);
  return leveldb::Status::IOError(message);
}

quadraft::Status Adapter::SyncNames() {
  if (QR_MUTANT("new-names-not-synced")) return quadraft::OkStatus();
  // A thread that finds the flag cleared must wait for the sync of the thread that cleared it.
  const std::lock_guard lock(names_mutex_);
  // Taken back first: a name that another thread makes meanwhile is for the next one.
  if (!names_unsynced_.exchange(false)) return quadraft::OkStatus();
  quadraft::Status status = disk_.SyncDirectory(directory_);
  if (!status.ok()) names_unsynced_ = true;
  return status;
}

leveldb::Status Adapter::NewSequentialFile(const std::string& name,
                                           leveldb::SequentialFile** result) {
  *result = nullptr;
  auto file = disk_.Open(name, OpenMode::kRead);
  if (!file.ok()) return Map(file.status());
  *result = new SequentialReader(this, std::move(*file));
  return leveldb::Status::OK();
}

leveldb::Status Adapter::NewRandomAccessFile(const std::string& name,
                                             leveldb::RandomAccessFile** result) {
  *result = nullptr;
  std::lock_guard lock(mutex_);
  const auto it = tables_.find(name);
  // Not NotFound: LevelDB would hand that on as "no such key".
  if (it == tables_.end()) return leveldb::Status::Corruption(name, "the table is missing");
  *result = new RandomReader(this, it->second);
  return leveldb::Status::OK();
}

leveldb::Status Adapter::NewWritableFile(const std::string& name, leveldb::WritableFile** result) {
  *result = nullptr;
  if (const leveldb::Status status = CheckRunning(); !status.ok()) return status;
  const bool is_log = name.ends_with(".log");
  if (Writer* const old = log_; is_log && old != nullptr && !QR_MUTANT("kv-old-log-not-synced")) {
    if (const leveldb::Status status = old->Sync(); !status.ok()) return status;
  }
  auto opened = disk_.Open(name, OpenMode::kCreate);
  if (!opened.ok()) return Map(opened.status());
  names_unsynced_ = true;
  std::shared_ptr<File> file = std::move(*opened);
  const bool is_table = IsTable(name);
  if (is_table) {
    std::lock_guard lock(mutex_);
    tables_[name] = file;
  }
  // LevelDB flushes a table after each block of 4 KB, although nothing reads it before its sync.
  const size_t frame = FrameBytesOf(env_.disk());
  auto* writer = new Writer(this, std::move(file), is_table ? (kWriteBufferBytes + frame - 1) / frame * frame : 1);
  if (is_log) {
    log_ = writer;
    new_log_ = true;
    std::lock_guard lock(mutex_);
    waiting_log_ = std::exchange(log_name_, name);
  } else if (name.starts_with(StrCat(directory_, "/MANIFEST-"))) {
    writer->Observe(on_manifest_written_);
    manifest_ = writer;
    manifest_name_ = name;
  }
  *result = writer;
  return leveldb::Status::OK();
}

// The last log, when a store is opened: torn_tail.h has written it anew. A manifest is not gone on
// with: LevelDB then begins a new one.
leveldb::Status Adapter::NewAppendableFile(const std::string& name,
                                           leveldb::WritableFile** result) {
  *result = nullptr;
  if (!name.ends_with(".log")) return leveldb::Status::NotSupported(name, "only logs go on");
  auto opened = disk_.Open(name, OpenMode::kAppend);
  if (!opened.ok()) return Map(opened.status());
  names_unsynced_ = true;
  auto* const writer = new Writer(this, std::move(*opened));
  log_ = writer;
  log_name_ = name;
  *result = writer;
  return leveldb::Status::OK();
}

leveldb::Status Adapter::GetChildren(const std::string& directory,
                                     std::vector<std::string>* result) {
  auto names = disk_.List(directory);
  if (!names.ok()) return MapHarmless(names.status());
  *result = std::move(*names);
  return leveldb::Status::OK();
}

leveldb::Status Adapter::RemoveFile(const std::string& name) {
  if (const leveldb::Status status = CheckRunning(); !status.ok()) return status;
  // After an error nothing is removed: LevelDB would tidy away a manifest that CURRENT names
  // already (the rename had been done, the directory's sync failed), and with it the whole store.
  if (keeps_files_ && !QR_MUTANT("kv-tidies-after-error")) {
    SIM_SOMETIMES(true, "kv-kept-files-after-error");
    return leveldb::Status::IOError(Message(first_error()));
  }
  {
    std::lock_guard lock(mutex_);
    tables_.erase(name);
    if (name == waiting_log_) waiting_log_.clear();
  }
  return MapHarmless(disk_.Remove(name));
}

leveldb::Status Adapter::GetFileSize(const std::string& name, uint64_t* size) {
  auto found = disk_.FileSize(name);
  if (!found.ok()) return Map(found.status());
  *size = *found;
  return leveldb::Status::OK();
}

leveldb::Status Adapter::RenameFile(const std::string& from, const std::string& to) {
  if (const leveldb::Status status = CheckRunning(); !status.ok()) return status;
  quadraft::Status status = disk_.Rename(from, to);
  if (status.ok() && !QR_MUTANT("rename-not-synced"))
    status = disk_.SyncDirectory(directory_);
  return Map(status);
}

}  // namespace

OnlyHintReads::OnlyHintReads() { only_hints_reads = true; }
OnlyHintReads::~OnlyHintReads() { only_hints_reads = false; }

bool TakeColdReadCredit() {
  if (cold_read_credits == 0) return false;
  --cold_read_credits;
  return true;
}

std::unique_ptr<LevelDbEnv> LevelDbEnv::New(Env& env, std::string directory) {
  return std::make_unique<Adapter>(env, std::move(directory));
}

}  // namespace quadraft::store

// In the place of LevelDB's own, which knows no processor's instruction for it as Debian builds it;
// the linker finds this one first.
namespace leveldb::crc32c {

uint32_t Extend(uint32_t crc, const char* bytes, size_t size) {
  return quadraft::ExtendCrc32c(crc, {bytes, size});
}

}  // namespace leveldb::crc32c
