// Remembers the estimates of views over several shards, for as long as their quads stay the same.
// Such a view asks each of its shards, which can take longer than a small query runs.
#ifndef QUADRAFT_NODE_TXN_VIEW_ESTIMATES_H_
#define QUADRAFT_NODE_TXN_VIEW_ESTIMATES_H_

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>  // lint: allow determinism: the workers of all queries share the cache
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "core/base/hash.h"
#include "store/read/read_view.h"

namespace quadraft::node {

class ViewEstimates : public std::enable_shared_from_this<ViewEstimates> {
 public:
  // A full cache empties itself.
  static constexpr size_t kEntriesMax = 8192;

  // Returns a view like `view`, which any thread may use. Views with one version must have equal
  // quads, and must hide no graph. Without a version, this returns `view` itself.
  std::shared_ptr<const store::ReadView> Remembering(std::shared_ptr<const store::ReadView> view,
                                                     const std::optional<Hash128>& version);

 private:
  class View;
  // This has the version, the question with its permutation, and the prefix.
  using Key = std::array<uint64_t, 7>;

  std::optional<uint64_t> Find(const Key& key) const;
  void Add(const Key& key, uint64_t estimate);

  mutable std::mutex mutex_;
  absl::flat_hash_map<Key, uint64_t> known_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_VIEW_ESTIMATES_H_
