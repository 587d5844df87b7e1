// Has LevelDB rewrite its tables without the values that were deleted or overwritten.
//
//   TableMerger merger(kv);
//   merger.RewriteAll([](Status status) { ... });
//
// DB::CompactRange cannot do this: it blocks until background work has run, which in the simulator
// only the calling thread can do, and it leaves the lowest level alone. So the merger provokes one
// of LevelDB's own bounded merges at a time (KvStore::ProvokeMerge, docs/adr/0016). A job has these
// steps, while the store stays in use:
//
// 1. Flush the memtable. All tables that exist then, and those made from them, are called old.
// 2. Wait for the snapshots that exist then. Merges that begin later drop what was dead before.
// 3. Merge old tables that overlap, from the top down, so that all versions of a key meet.
// 4. Rewrite each old table that no such merge has written, by writing one of its keys again.
// 5. RewriteAll then waits until the replaced files are gone, and scrubs the manifest.
//
// It is used on the loop, and LevelDB's worker does the merges. Its destructor abandons the job
// without calling `done`. `kv` outlives it.
#ifndef QUADRAFT_STORE_KV_TABLE_MERGER_H_
#define QUADRAFT_STORE_KV_TABLE_MERGER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

struct KeyRange {
  std::string begin, end;  // It does not include `end`.
};

class TableMerger {
 public:
  // It runs on the loop, later, and may destroy the merger. Unavailable: LevelDB made no progress
  // for ten minutes. ResourceExhausted: the disk was full for that long. Other errors are the
  // store's. The wait for old snapshots has no limit.
  using Done = absl::AnyInvocable<void(Status)>;

  explicit TableMerger(KvStore& kv) : kv_(kv) {}

  // After OK, no file of the store holds a value that was deleted or overwritten before this call.
  // The merger must not be busy.
  void RewriteAll(Done done);
  // Does steps 1 to 4 for the tables that reach into `ranges`, which are sorted and disjoint.
  void Merge(std::vector<KeyRange> ranges, Done done);
  bool busy() const { return job_ != nullptr; }

 private:
  class Job;
  KvStore& kv_;
  std::shared_ptr<Job> job_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_TABLE_MERGER_H_
