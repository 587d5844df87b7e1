// The run tables of one store, which follow the keys that list their files (run_table.h). Only
// KvStore uses this class, and calls everything but current() on the loop.
#ifndef QUADRAFT_STORE_KV_RUN_TABLE_SET_H_
#define QUADRAFT_STORE_KV_RUN_TABLE_SET_H_

#include <memory>
#include <mutex>  // lint: allow determinism: workers read tables too, and no event waits on it
#include <span>
#include <string>
#include <vector>

#include "core/env/executor.h"
#include "store/kv/run_table.h"

namespace quadraft::store {

struct RunTableChange {
  RunTables added, removed;
};

class RunTableSet {
 public:
  RunTableSet(Executor& executor, RunTablePlace place);
  // Nobody else may hold a table any more.
  ~RunTableSet();

  // Opens the tables whose files `kv` lists, and removes all other such files. A table that has
  // lost all its files is noticed when its run is loaded.
  Status Open(const KvStore& kv);
  std::shared_ptr<const RunTables> current() const;

  void Allow() { allowed_ = true; }
  // Returns null before Allow, unless the store was opened with a table.
  std::shared_ptr<RunTableWriter> NewWriter(std::string key) const;

  // Seals the `added` tables and puts their lists into `batch`, which deletes the keys `deleted`.
  StatusOr<RunTableChange> Prepare(std::span<const std::shared_ptr<RunTableWriter>> added,
                                   std::span<const std::string> deleted, KvBatch* batch) const;
  // Call this once that batch is written, and durable if it removes a table.
  Status Commit(RunTableChange change);

 private:
  class Closer;
  std::shared_ptr<const RunTable> Share(std::unique_ptr<RunTable> table) const;

  const RunTablePlace place_;
  const std::shared_ptr<Closer> closer_;
  bool allowed_ = false;
  // It guards the pointer below.
  mutable std::mutex mutex_;
  std::shared_ptr<const RunTables> tables_ = std::make_shared<const RunTables>();
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_RUN_TABLE_SET_H_
