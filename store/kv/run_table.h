// Keeps the blocks and the filter of a large run in files of their own (store/FORMAT.md, "Run
// tables"). A run never changes and is merged by its owner, so LevelDB's log and compactions would
// only write its bytes four more times. The files have the format of LevelDB's tables, and LevelDB
// itself keeps only the list of them, under the RunTableKey.
//
//   std::shared_ptr<RunTableWriter> table = kv.NewRunTable(space, run);
//   table->Put(BlockKey(space, run, 0, 0), block);   // Blocks ascend, and the filter follows.
//   batch.AddRunTable(table);
//   QR_RETURN_IF_ERROR(kv.Write(&batch, false));     // From now on, kv.Get finds the values.
//
// A file is durable before its list is written, and is removed only after the deletion of that list
// is durable. Opening the store removes the files that a crash has left without a list.
#ifndef QUADRAFT_STORE_KV_RUN_TABLE_H_
#define QUADRAFT_STORE_KV_RUN_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "leveldb/env.h"
#include "leveldb/options.h"
#include "leveldb/table.h"
#include "leveldb/table_builder.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

// Says where and how the run tables of one store are kept. It outlives them.
struct RunTablePlace {
  // A file ends when it has max_file_size bytes.
  leveldb::Options options;
  std::string directory;
  std::function<Status(const leveldb::Status&)> to_status;
};

// It never changes, so any thread may read it. It stays readable after its files are removed.
class RunTable {
 public:
  struct Part {
    std::string path;
    std::string last_key;
    // The part has the bytes from `begin` to `end` of all parts together.
    uint64_t begin = 0, end = 0;
    std::unique_ptr<leveldb::RandomAccessFile> file;
    std::unique_ptr<leveldb::Table> table;
  };

  RunTable(std::string key, std::vector<Part> parts)
      : key_(std::move(key)), parts_(std::move(parts)) {}
  // `list` is the value of `key`. Returns DataLoss if it is malformed, or a file is damaged or
  // missing.
  static StatusOr<std::unique_ptr<RunTable>> Open(const RunTablePlace& place, std::string key,
                                                  std::string_view list);

  const std::string& key() const { return key_; }
  const std::vector<Part>& parts() const { return parts_; }
  std::string EncodeList() const;

  // These two take the key of a block or of a piece of the filter.
  leveldb::Status Get(const leveldb::ReadOptions& options, std::string_view key,
                      std::string* value) const;
  // Begins the read that Get would do. Call it under OnlyHintReads.
  void Prefetch(std::string_view key) const;

  // These two take any key. The filter counts as blocks that follow all others.
  // Returns the part with the first value at or after `key`, or null if there is none.
  const Part* PartFrom(std::string_view key) const;
  uint64_t BytesBefore(std::string_view key) const;

 private:
  const std::string key_;
  const std::vector<Part> parts_;
};

// Returns nothing if `name` is not that of a run table's file.
std::optional<std::string> RunTableKeyOfFile(std::string_view name);

inline bool MayBeInRunTable(std::string_view key) {
  return key.size() > kRunPrefixBytes && (key.front() == kBlockKind || key.front() == kFilterKind);
}
// Returns the table of the run that the key of a block or filter names, or null.
const RunTable* FindRunTable(const RunTables& tables, std::string_view key);
// Returns the part with the first value at or after `key` in the run of that key, or null.
const RunTable::Part* PartFrom(const RunTables& tables, std::string_view key);
uint64_t BytesInRunTables(const RunTables& tables, std::string_view begin, std::string_view end);

// One thread at a time uses it, which may be a worker.
class RunTableWriter {
 public:
  RunTableWriter(const RunTablePlace& place, std::string key)
      : place_(place), key_(std::move(key)) {}
  // Removes the files unless Take was called.
  ~RunTableWriter();

  // The first error is final, and status() returns it.
  void Put(std::string_view key, std::string_view value);
  Status status() const { return place_.to_status(status_); }
  // Ends the last file, after which all values are durable. Nothing may be put afterwards.
  Status Seal();
  bool sealed() const { return sealed_; }
  // Seals the table and returns it. The store calls this once.
  StatusOr<std::unique_ptr<RunTable>> Take();

 private:
  leveldb::Status BeginPart();
  leveldb::Status EndPart();

  const RunTablePlace& place_;
  const std::string key_;
  std::vector<RunTable::Part> parts_;
  // These write the last part, and are null between two parts.
  std::unique_ptr<leveldb::WritableFile> file_;
  std::unique_ptr<leveldb::TableBuilder> builder_;
  leveldb::Status status_;
  bool sealed_ = false;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_RUN_TABLE_H_
