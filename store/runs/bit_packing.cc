#include "store/runs/bit_packing.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include "core/base/bytes.h"

namespace quadraft::store {
namespace {

constexpr size_t kGroupNumbers = 128;
// With this width a number lies within eight bytes, wherever it begins.
constexpr size_t kPackedWidthMax = 56;
constexpr size_t kGroupBytesMax = kGroupNumbers * kPackedWidthMax / 8;
constexpr uint8_t kWidthMask = 0x3f, kHasBase = 0x40, kHasExceptions = 0x80;

size_t WidthOf(uint64_t number) { return static_cast<size_t>(std::bit_width(number)); }

// An exception costs its position and a varint of the bits that do not fit.
size_t CheapestWidth(std::span<const uint64_t> numbers, uint64_t base, size_t widest) {
  // Neighbours mostly have one width, and an increment would wait for the one before it.
  std::array<std::array<uint8_t, 65>, 4> with_width{};
  for (size_t i = 0; i < numbers.size(); ++i) {
    const uint64_t number = numbers[i] - base;
    ++with_width[i % with_width.size()][WidthOf(number | 1) - static_cast<size_t>(number == 0)];
  }
  size_t best = 0, best_bits = SIZE_MAX, exceptions = 0, excess_bits = 0;
  for (size_t width = widest + 1; width-- > 0;) {
    const size_t bits = numbers.size() * width + exceptions * 12 + excess_bits * 8 / 7;
    if (width <= kPackedWidthMax && bits < best_bits) {
      best = width;
      best_bits = bits;
    }
    for (const auto& part : with_width) exceptions += part[width];
    excess_bits += exceptions;
  }
  return best;
}

void PackLowBits(std::span<const uint64_t> numbers, uint64_t base, size_t width, std::string* out) {
  std::array<char, kGroupBytesMax + sizeof(uint64_t)> bytes;
  const uint64_t mask = (uint64_t{1} << width) - 1;
  char* at = bytes.data();
  uint64_t word = 0;
  size_t filled = 0;
  for (const uint64_t number : numbers) {
    word |= ((number - base) & mask) << filled;
    filled += width;
    std::memcpy(at, &word, sizeof(word));
    at += filled / 8;
    word >>= filled & ~size_t{7};
    filled %= 8;
  }
  out->append(bytes.data(), (numbers.size() * width + 7) / 8);
}

void PackGroup(std::span<const uint64_t> numbers, std::string* out) {
  uint64_t base = numbers[0], highest = base, differing = 0;
  // Many groups are constant, which this loop finds with vector instructions.
  for (const uint64_t number : numbers) differing |= number ^ base;
  for (const uint64_t number : numbers.first(differing == 0 ? 0 : numbers.size())) {
    base = std::min(base, number);
    highest = std::max(highest, number);
  }
  const size_t widest = WidthOf(highest - base);
  const size_t width = widest == 0 ? 0 : CheapestWidth(numbers, base, widest);
  out->push_back(static_cast<char>(width | (base != 0 ? kHasBase : 0) |
                                   (width < widest ? kHasExceptions : 0)));
  if (base != 0) PutVarint(out, base);
  if (width > 0) PackLowBits(numbers, base, width, out);
  if (width == widest) return;
  const size_t count_at = out->size();
  out->push_back(0);
  uint8_t count = 0;
  for (size_t i = 0; i < numbers.size(); ++i) {
    const uint64_t high = (numbers[i] - base) >> width;
    if (high == 0) continue;
    out->push_back(static_cast<char>(i));
    PutVarint(out, high);
    ++count;
  }
  (*out)[count_at] = static_cast<char>(count);
}

bool UnpackGroup(std::string_view* in, std::span<uint64_t> numbers) {
  uint8_t head = 0;
  uint64_t base = 0;
  if (!GetFixed(in, &head) || ((head & kHasBase) != 0 && !GetVarint(in, &base))) return false;
  const size_t width = head & kWidthMask, size = (numbers.size() * width + 7) / 8;
  if (width > kPackedWidthMax || in->size() < size) return false;
  if (width == 0) {
    std::ranges::fill(numbers, base);
  } else {
    // The copy has room for a load of eight bytes at the last number.
    std::array<char, kGroupBytesMax + sizeof(uint64_t)> bytes;
    std::memcpy(bytes.data(), in->data(), size);
    std::memset(bytes.data() + size, 0, sizeof(uint64_t));
    const uint64_t mask = (uint64_t{1} << width) - 1;
    for (size_t i = 0, bit = 0; i < numbers.size(); ++i, bit += width)
      numbers[i] = base + ((LoadFixed<uint64_t>(bytes.data() + bit / 8) >> (bit % 8)) & mask);
  }
  in->remove_prefix(size);
  uint8_t exceptions = 0;
  if ((head & kHasExceptions) != 0 && !GetFixed(in, &exceptions)) return false;
  for (; exceptions > 0; --exceptions) {
    uint8_t position = 0;
    uint64_t high = 0;
    if (!GetFixed(in, &position) || position >= numbers.size() || !GetVarint(in, &high))
      return false;
    numbers[position] += high << width;
  }
  return true;
}

}  // namespace

void PackNumbers(std::span<const uint64_t> numbers, std::string* out) {
  for (size_t at = 0; at < numbers.size(); at += kGroupNumbers)
    PackGroup(numbers.subspan(at, std::min(kGroupNumbers, numbers.size() - at)), out);
}

bool UnpackNumbers(std::string_view* in, std::span<uint64_t> numbers) {
  for (size_t at = 0; at < numbers.size(); at += kGroupNumbers) {
    if (!UnpackGroup(in, numbers.subspan(at, std::min(kGroupNumbers, numbers.size() - at))))
      return false;
  }
  return true;
}

}  // namespace quadraft::store
