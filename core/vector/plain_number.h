// Reads a number of the usual form, such as -0.012345678, without a branch for each digit. Parsing
// is most of the work of building an index, of scanning, and of probing.
#ifndef QUADRAFT_CORE_VECTOR_PLAIN_NUMBER_H_
#define QUADRAFT_CORE_VECTOR_PLAIN_NUMBER_H_

#include <array>
#include <bit>
#include <cstdint>
#include <string_view>

#include "core/base/bytes.h"

namespace quadraft::vectors {

// Returns how many of the eight bytes at `text` are leading digits, and sets *value to their value.
inline size_t ReadEightDigits(const char* text, uint64_t* value) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  uint64_t digits = LoadFixed<uint64_t>(text) ^ (kOnes * '0');
  const uint64_t others = (digits | (digits + kOnes * (0x80 - 10))) & (kOnes * 0x80);
  const size_t count = static_cast<size_t>(std::countr_zero(others)) / 8;
  // The shift drops what follows the digits. It has two halves, because it may be one of 64 bits.
  digits = digits << (32 - 4 * count) << (32 - 4 * count);
  digits = (digits * 10 + (digits >> 8)) & 0x00ff00ff00ff00ff;
  digits = (digits * 100 + (digits >> 16)) & 0x0000ffff0000ffff;
  *value = (digits * 10000 + (digits >> 32)) & 0xffffffff;
  return count;
}

// Reads an optional minus, one digit, a point and up to 18 digits from the front of `text`, and
// returns their length. *number is then what std::from_chars gives. Returns zero for every other
// form, near the end of `text`, and in the rare case that it cannot be sure of the rounding.
inline size_t ReadPlainNumber(std::string_view text, float* number) {
  constexpr size_t kFractionDigitsMax = 18, kBytesRead = 27;
  static constexpr std::array<uint64_t, kFractionDigitsMax + 1> kPowersOfTen = [] {
    std::array<uint64_t, kFractionDigitsMax + 1> powers{1};
    for (size_t i = 1; i < powers.size(); ++i) powers[i] = 10 * powers[i - 1];
    return powers;
  }();
  if (text.size() < kBytesRead) return 0;
  const auto minus = static_cast<size_t>(text[0] == '-');
  uint64_t digits = static_cast<uint8_t>(text[minus] - '0');
  if (digits > 9 || text[minus + 1] != '.') return 0;
  const char* const fraction = text.data() + minus + 2;
  size_t places = 0;
  const auto take = [&](size_t begin) {
    uint64_t value = 0;
    const size_t count = ReadEightDigits(fraction + begin, &value);
    // A group counts only if all before it were full.
    const uint64_t counts = places == begin ? ~uint64_t{0} : 0;
    digits = digits * kPowersOfTen[count & counts] + (value & counts);
    places += count & counts;
  };
  take(0);
  take(8);
  if (places == 16) take(16);
  if (places > kFractionDigitsMax || (fraction[places] | 0x20) == 'e') return 0;

  // The quotient is off by at most two units in its last place. That changes the nearest float
  // only if the 29 bits that a float lacks are about half of their range.
  const double quotient = static_cast<double>(digits) / static_cast<double>(kPowersOfTen[places]);
  constexpr uint64_t kHalf = uint64_t{1} << 28, kDoubt = 4;
  if ((std::bit_cast<uint64_t>(quotient) + kHalf + kDoubt) % (2 * kHalf) <= 2 * kDoubt) return 0;
  const auto sign = static_cast<uint32_t>(minus << 31);
  *number = std::bit_cast<float>(std::bit_cast<uint32_t>(static_cast<float>(quotient)) | sign);
  return minus + 2 + places;
}

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_PLAIN_NUMBER_H_
