// The read set of a transaction: patterns that cover every quad that its reads depended on.
//
// The set has a bound. Beyond it, the patterns lose their objects, then their subjects, and at last
// become the whole dataset. A wider set may cause a needless conflict, but never hides one.
#ifndef QUADRAFT_NODE_INTERACTIVE_RECORDED_READS_H_
#define QUADRAFT_NODE_INTERACTIVE_RECORDED_READS_H_

#include <cstddef>
#include <set>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/write_set.h"

namespace quadraft::node {

class RecordedReads {
 public:
  static constexpr size_t kPatternsMax = 4096;
  // The bound on the text of all terms.
  static constexpr size_t kBytesMax = 1u << 20;

  void Add(std::vector<txn::ReadPattern> patterns);
  const std::vector<txn::ReadPattern>& patterns() const { return patterns_; }
  size_t memory_bytes() const {
    return bytes_ + patterns_.size() * (sizeof(txn::ReadPattern) + sizeof(Hash128));
  }

 private:
  void Insert(txn::ReadPattern pattern);

  std::vector<txn::ReadPattern> patterns_;
  std::set<Hash128> fingerprints_;
  size_t bytes_ = 0;
  // How often the set has been widened.
  int widenings_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_RECORDED_READS_H_
