#include "core/vector/dot_products.h"

#include <algorithm>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace quadraft::vectors {
namespace {

int32_t DotOfRange(const int16_t* wide, const char* row, size_t count) {
  int32_t sum = 0;
  for (size_t i = 0; i < count; ++i) sum += wide[i] * static_cast<int8_t>(row[i]);
  return sum;
}

#if defined(__x86_64__)

constexpr size_t kRowsAtOnce = 4;
constexpr size_t kComponentsAtOnce = 16;
// An exact search waits for memory, so it fetches the rows that lie this far ahead.
constexpr size_t kRowsAhead = 8;

__attribute__((target("avx2"))) inline __m256i AddProducts(__m256i sums, __m256i wide,
                                                           const char* row) {
  const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(row));
  return _mm256_add_epi32(sums, _mm256_madd_epi16(wide, _mm256_cvtepi8_epi16(bytes)));
}

// Takes the first `count` components of four rows, where `count` is a multiple of 16. Each step
// also fetches one cache line of the four rows `ahead`.
__attribute__((target("avx2"))) void FourDotProducts(const int16_t* wide, size_t count,
                                                     const char* const* rows,
                                                     const char* const* ahead, int32_t* products) {
  __m256i a = _mm256_setzero_si256(), b = a, c = a, d = a;
  for (size_t i = 0; i < count; i += kComponentsAtOnce) {
    const __m256i part = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(wide + i));
    __builtin_prefetch(ahead[i / kComponentsAtOnce % kRowsAtOnce] + (i & ~size_t{63}));
    a = AddProducts(a, part, rows[0] + i);
    b = AddProducts(b, part, rows[1] + i);
    c = AddProducts(c, part, rows[2] + i);
    d = AddProducts(d, part, rows[3] + i);
  }
  const __m256i halves = _mm256_hadd_epi32(_mm256_hadd_epi32(a, b), _mm256_hadd_epi32(c, d));
  _mm_storeu_si128(
      reinterpret_cast<__m128i*>(products),
      _mm_add_epi32(_mm256_castsi256_si128(halves), _mm256_extracti128_si256(halves, 1)));
}

void Avx2DotProducts(std::span<const int16_t> wide, std::span<const char* const> rows,
                     int32_t* products) {
  const size_t rest = wide.size() % kComponentsAtOnce, whole = wide.size() - rest;
  size_t row = 0;
  for (; row + kRowsAtOnce <= rows.size(); row += kRowsAtOnce) {
    const size_t ahead = std::min(row + kRowsAhead, rows.size() - kRowsAtOnce);
    FourDotProducts(wide.data(), whole, &rows[row], &rows[ahead], products + row);
    for (size_t i = row; rest > 0 && i < row + kRowsAtOnce; ++i)
      products[i] += DotOfRange(wide.data() + whole, rows[i] + whole, rest);
  }
  PortableDotProducts(wide, rows.subspan(row), products + row);
}

#endif

}  // namespace

void PortableDotProducts(std::span<const int16_t> wide, std::span<const char* const> rows,
                         int32_t* products) {
  // At -O2, GCC uses vector instructions only for a loop of a fixed length.
  constexpr size_t kBlock = 64;
  for (const char* const row : rows) {
    int32_t sum = 0;
    size_t i = 0;
    for (; i + kBlock <= wide.size(); i += kBlock) sum += DotOfRange(&wide[i], row + i, kBlock);
    *products++ = sum + DotOfRange(wide.data() + i, row + i, wide.size() - i);
  }
}

void DotProducts(std::span<const int16_t> wide, std::span<const char* const> rows,
                 int32_t* products) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) {
    Avx2DotProducts(wide, rows, products);
    return;
  }
#endif
  PortableDotProducts(wide, rows, products);
}

}  // namespace quadraft::vectors
