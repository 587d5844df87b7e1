// A Bloom filter over the keys of a join, which a shard applies to a column of its rows. About one
// in fifty other values passes too, and the join on the asking node discards those.
#ifndef QUADRAFT_SPARQL_FRAGMENT_KEY_FILTER_H_
#define QUADRAFT_SPARQL_FRAGMENT_KEY_FILTER_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"

namespace quadraft::sparql {

struct KeyFilter {
  static constexpr int kProbes = 5;
  static constexpr size_t kBytesMin = 8;

  // Returns an empty filter with eight bits for each key.
  static KeyFilter ForKeys(size_t column, size_t keys) {
    return {column, std::string(std::max(keys, kBytesMin), '\0')};
  }

  // A key is an encoded term (rdf::AppendTerm).
  void Add(std::string_view key) {
    const Hash128 hash = Fingerprint(key);
    for (int probe = 0; probe < kProbes; ++probe) {
      const uint64_t bit = BitOf(hash, probe);
      bits[bit / 8] = static_cast<char>(bits[bit / 8] | 1 << bit % 8);
    }
  }
  bool MayContain(std::string_view key) const {
    const Hash128 hash = Fingerprint(key);
    for (int probe = 0; probe < kProbes; ++probe) {
      const uint64_t bit = BitOf(hash, probe);
      if ((bits[bit / 8] & 1 << bit % 8) == 0) return false;
    }
    return true;
  }

  size_t column = 0;
  // This has at least kBytesMin bytes.
  std::string bits;

 private:
  // The low bits of `low` are a subject's bucket, and so are alike within a shard.
  uint64_t BitOf(const Hash128& hash, int probe) const {
    return (hash.high + probe * (hash.low >> 16)) % (8 * bits.size());
  }
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_KEY_FILTER_H_
