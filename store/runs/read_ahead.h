// Fetches the stored blocks that one cursor misses in the cache. Once it misses many in a row, they
// are read in stretches and past LevelDB's cache, where they would only displace their own decoded
// form. No iterator stays open between calls, so a slow query keeps no table file alive.
//
//   if (const std::string* bytes = ahead.Find(run, snapshot, permutation, number)) Decode(*bytes);
#ifndef QUADRAFT_STORE_RUNS_READ_AHEAD_H_
#define QUADRAFT_STORE_RUNS_READ_AHEAD_H_

#include <string>
#include <vector>

#include "store/runs/run.h"

namespace quadraft::store {

class ReadAhead {
 public:
  // Returns the block's bytes, which are valid until the next call. Returns null if the caller has
  // to read the block by itself, which also reports any damage. All calls name the same whole run
  // and permutation.
  const std::string* Find(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                          size_t number);

 private:
  // The cursor has missed all blocks from the first of these up to the second.
  size_t missed_begin_ = 0, missed_end_ = 0;
  // This is the number of the first of blocks_.
  size_t first_ = 0;
  std::vector<std::string> blocks_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_READ_AHEAD_H_
