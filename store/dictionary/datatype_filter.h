// A Bloom filter of the datatypes that the dictionary's literals have. An erasure uses it to learn,
// without reading them, that no literal has the erased IRI as its datatype.
//
// The filter names the sequence numbers that it covers, and says nothing about other terms. It
// therefore stays valid if terms are stored without it.
#ifndef QUADRAFT_STORE_DICTIONARY_DATATYPE_FILTER_H_
#define QUADRAFT_STORE_DICTIONARY_DATATYPE_FILTER_H_

#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

class DatatypeFilter {
 public:
  // The filter of a store that has none covers nothing.
  static StatusOr<DatatypeFilter> Read(const KvSnapshot& snapshot);
  void PutInto(KvBatch* batch) const;

  // Takes an encoded term of any kind. If its number is not end(), the filter begins anew there.
  void Add(uint64_t sequence, std::string_view term);

  bool Covers(uint64_t sequence) const { return sequence >= begin_ && sequence < end_; }
  uint64_t end() const { return end_; }
  bool MayHave(std::string_view datatype) const;

 private:
  uint64_t begin_ = 0, end_ = 0;
  // With 50 datatypes, fewer than one in a hundred other IRIs pass.
  std::array<uint64_t, 16> words_{};
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_DATATYPE_FILTER_H_
