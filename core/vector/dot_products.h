// The inner loop of searches and of k-means: the integer dot products of one vector of 16-bit
// components with many vectors of 8-bit components. The results are exact, so they do not depend
// on the instructions that compute them.
#ifndef QUADRAFT_CORE_VECTOR_DOT_PRODUCTS_H_
#define QUADRAFT_CORE_VECTOR_DOT_PRODUCTS_H_

#include <cstdint>
#include <span>

namespace quadraft::vectors {

// Sets products[i] to the dot product of `wide` and the wide.size() signed bytes at rows[i]. The
// magnitudes of `wide` must sum to less than 2^24, so that no sum overflows. It uses AVX2 if the
// processor has it.
void DotProducts(std::span<const int16_t> wide, std::span<const char* const> rows,
                 int32_t* products);

// This is the form that DotProducts uses on all other processors.
void PortableDotProducts(std::span<const int16_t> wide, std::span<const char* const> rows,
                         int32_t* products);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_DOT_PRODUCTS_H_
