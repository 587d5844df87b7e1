#include "store/runs/radix_sort.h"

#include <array>
#include <bit>
#include <numeric>
#include <utility>

namespace quadraft::store {

std::vector<uint32_t> RowNumbers(size_t count) {
  std::vector<uint32_t> numbers(count);
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

void StableSortByKey(std::span<const uint64_t> keys, std::vector<uint32_t>* order) {
  constexpr uint64_t kDigitMask = (1u << 11) - 1;
  if (order->empty()) return;
  uint64_t differing = 0, last = keys[order->front()];
  bool sorted = true;
  for (const uint32_t row : *order) {
    differing |= keys[row] ^ last;
    sorted &= last <= keys[row];
    last = keys[row];
  }
  if (sorted) return;
  std::vector<uint32_t> next(order->size());
  while (differing != 0) {
    const int shift = std::countr_zero(differing);
    differing &= ~(kDigitMask << shift);
    std::array<uint32_t, kDigitMask + 1> starts{};
    for (const uint32_t row : *order) ++starts[(keys[row] >> shift) & kDigitMask];
    uint32_t sum = 0;
    for (uint32_t& start : starts) sum += std::exchange(start, sum);
    for (const uint32_t row : *order) next[starts[(keys[row] >> shift) & kDigitMask]++] = row;
    order->swap(next);
  }
}

}  // namespace quadraft::store
