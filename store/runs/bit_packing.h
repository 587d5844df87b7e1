// Streams of small numbers, bit-packed in groups of 128 with exceptions (store/FORMAT.md, section
// 2). This is patched frame of reference: Zukowski and others, "Super-scalar RAM-CPU cache
// compression", ICDE 2006.
#ifndef QUADRAFT_STORE_RUNS_BIT_PACKING_H_
#define QUADRAFT_STORE_RUNS_BIT_PACKING_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace quadraft::store {

// Appends `numbers` to `out`. The reader must know their count.
void PackNumbers(std::span<const uint64_t> numbers, std::string* out);

// Fills `numbers` from the front of `in`. Returns false if the bytes are malformed.
[[nodiscard]] bool UnpackNumbers(std::string_view* in, std::span<uint64_t> numbers);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_BIT_PACKING_H_
