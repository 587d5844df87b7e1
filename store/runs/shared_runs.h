// Runs that several spaces read. A split or a merge of shards (store/state/state_cut.h) gives the
// new spaces *shares* of the old spaces' runs. A share names a *whole* run, whose keys stay where
// they are, and a range of buckets. It reads as a run with only the rows whose subjects lie in that
// range. RunStore soon rewrites its shares as an ordinary run.
//
// A share has a key 'u' in its own space, like any run. The key 'o' of the whole run lists its
// shares, which are called its holders (store/FORMAT.md).
//
// Invariants:
// 1. The key 'u' of a share and its item in the key 'o' come and go in one batch.
// 2. A run is *named* while it has a key 'u' or a key 'o'. Only a named run gets new holders.
// 3. The sweeper deletes the blocks, fences and filter of a run only when it is not named.
// 4. The batch that takes a name away leaves a marker that covers the whole run. So the last of
//    these batches has the run swept, whichever that is.
// 5. A space never reuses the number of a run that had holders (key 'k').
#ifndef QUADRAFT_STORE_RUNS_SHARED_RUNS_H_
#define QUADRAFT_STORE_RUNS_SHARED_RUNS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"
#include "store/runs/run.h"

namespace quadraft::store {

struct RunName {
  SpaceId space = 0;
  RunId run = 0;
  friend auto operator<=>(const RunName&, const RunName&) = default;
};

// The value of a share's key 'u'.
struct ShareMeta {
  RunName whole;
  BucketRange buckets;
  // An estimate of the rows in the range. It is above zero.
  uint64_t rows = 0;
  // The value that the whole run's own key 'u' has or had.
  std::string whole_meta;
};
// Returns whether the value of a key 'u' has the format of a share.
bool IsShareMeta(std::string_view bytes);
std::string EncodeShareMeta(const ShareMeta& meta);
// Returns DataLoss if the bytes are malformed. It does not examine `whole_meta`.
StatusOr<ShareMeta> DecodeShareMeta(std::string_view bytes);

// The value of a key 'o': at least one holder, in ascending order.
std::string EncodeHolders(const std::vector<RunName>& holders);
// Returns DataLoss if the bytes are malformed.
StatusOr<std::vector<RunName>> DecodeHolders(std::string_view bytes);
// Returns no holders for a run without a key 'o'.
StatusOr<std::vector<RunName>> ReadHolders(const KvStore& kv, RunName whole);
StatusOr<bool> IsNamed(const KvStore& kv, RunName run);

// Returns the lowest number that a new run of `space` may get as far as its key 'k' is concerned.
StatusOr<RunId> ReadNextRun(const KvStore& kv, SpaceId space);
void PutNextRun(SpaceId space, RunId next, KvBatch* batch);

// Adds shares to a batch and removes them. The batch must be written before any other change of
// shares, because the holders are read from the store once.
class ShareChanges {
 public:
  ShareChanges(const KvStore& kv, KvBatch* batch) : kv_(kv), batch_(*batch) {}

  Status Add(RunName share, const ShareMeta& meta);
  // The caller must add a marker for `whole` to the same batch.
  Status Remove(RunName share, RunName whole);

 private:
  Status SetHeld(RunName whole, RunName share, bool held);

  const KvStore& kv_;
  KvBatch& batch_;
  std::map<RunName, std::vector<RunName>> holders_;
};

// Makes the shares of one store readable. All shares of a run use one copy of its fences and its
// filter, and the same blocks in the cache. Use this class on the loop only.
class SharedRuns {
 public:
  explicit SharedRuns(BucketFunction bucket_of) : bucket_of_(std::move(bucket_of)) {}
  // The shares of the new object have other buckets, and use the runs that `others` has in memory.
  SharedRuns(BucketFunction bucket_of, const SharedRuns& others)
      : bucket_of_(std::move(bucket_of)), loaded_(others.loaded_) {}

  // Lets Load use the run that `run` is or shares, for as long as that stays in memory.
  void Remember(const StoredRun& run);
  // Returns the share whose key 'u' has the value `meta`. Returns DataLoss if that or a key of the
  // whole run is missing or malformed.
  StatusOr<std::shared_ptr<const StoredRun>> Load(const KvStore& kv, RunName share,
                                                  std::string_view meta, const RunShape& shape);
  // Returns a share of the run that `run` is or shares. It exists only in memory, and reads its
  // blocks from `snapshot` unless `run` has a snapshot of its own.
  std::shared_ptr<const StoredRun> InSnapshot(const StoredRun& run, BucketRange buckets,
                                              uint64_t rows,
                                              std::shared_ptr<const KvSnapshot> snapshot) const;

 private:
  const BucketFunction bucket_of_;
  using Loaded = std::map<RunName, std::weak_ptr<const StoredRun>>;
  const std::shared_ptr<Loaded> loaded_ = std::make_shared<Loaded>();
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_SHARED_RUNS_H_
