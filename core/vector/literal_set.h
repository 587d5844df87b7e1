// The literals of a corpus as a set, which also remembers the members that a search has met.
#ifndef QUADRAFT_CORE_VECTOR_LITERAL_SET_H_
#define QUADRAFT_CORE_VECTOR_LITERAL_SET_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/base/ids.h"

namespace quadraft::vectors {

// The ids of a predicate's literals mostly lie close together, so 64 neighbours share one entry of
// the hash table. That keeps the table in the processor's cache.
class LiteralSet {
 public:
  explicit LiteralSet(std::vector<TermId> literals) : literals_(std::move(literals)) {
    for (const TermId id : literals_) words_[WordOf(id)] |= BitOf(id);
  }

  // Returns true if `id` is a member that has not been taken before.
  bool Take(TermId id) {
    const auto word = words_.find(WordOf(id));
    if (word == words_.end() || (word->second & BitOf(id)) == 0) return false;
    word->second &= ~BitOf(id);
    ++taken_;
    return true;
  }

  // Returns the members that have not been taken, in their original order.
  std::vector<TermId> Rest() const {
    std::vector<TermId> rest;
    for (size_t i = 0; rest.size() + taken_ < literals_.size(); ++i) {
      const TermId id = literals_[i];
      if ((words_.at(WordOf(id)) & BitOf(id)) != 0) rest.push_back(id);
    }
    return rest;
  }

  size_t bytes() const {
    return literals_.size() * sizeof(TermId) + words_.capacity() * 2 * sizeof(uint64_t);
  }

 private:
  static uint64_t WordOf(TermId id) { return id.value() / 64; }
  static uint64_t BitOf(TermId id) { return uint64_t{1} << (id.value() % 64); }

  const std::vector<TermId> literals_;
  absl::flat_hash_map<uint64_t, uint64_t> words_;
  size_t taken_ = 0;
};

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_LITERAL_SET_H_
