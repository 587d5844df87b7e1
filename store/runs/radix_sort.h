// A stable radix sort of row numbers. It makes one pass for every eleven bits in which the keys
// differ, so dense ids take two or three passes.
#ifndef QUADRAFT_STORE_RUNS_RADIX_SORT_H_
#define QUADRAFT_STORE_RUNS_RADIX_SORT_H_

#include <cstdint>
#include <span>
#include <vector>

namespace quadraft::store {

// Returns 0 to count - 1.
std::vector<uint32_t> RowNumbers(size_t count);

// Sorts `order`, whose elements are indexes into `keys`, by their keys. Ties keep their order.
void StableSortByKey(std::span<const uint64_t> keys, std::vector<uint32_t>* order);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RADIX_SORT_H_
