// Says how a store keeps its ids, terms and rows (store/FORMAT.md, section 2).
#ifndef QUADRAFT_STORE_KV_LAYOUT_H_
#define QUADRAFT_STORE_KV_LAYOUT_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

enum class Layout : uint8_t {
  // The ids of IRIs and blank nodes contain their bucket. Released programs open such a store.
  kBucketed,
  // An id is a tag and a sequence number, rows are bit-packed, and terms are compressed.
  kDense,
};

// A store that has never been opened with a dictionary counts as bucketed.
StatusOr<Layout> ReadLayout(const KvStore& kv);

// Returns the value of NextTermKey() that makes a store dense. Its dictionary then holds the
// sequence numbers below `next_sequence`.
std::string EncodeDenseExtent(uint64_t next_sequence);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_KV_LAYOUT_H_
