// A block of terms in a dense store: the encoded terms of kPackedTermsPerBlock consecutive sequence
// numbers, front-coded and compressed with Zstandard (store/FORMAT.md, section 2). The last block
// of a dictionary may have fewer. An empty term stands for a number that was skipped or forgotten.
#ifndef QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_
#define QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "store/dictionary/term_block.h"

namespace quadraft::store {

inline constexpr uint64_t kPackedTermsPerBlock = 64;

// Takes 1 to kPackedTermsPerBlock terms.
std::string EncodePackedTerms(std::span<const std::string_view> terms);

// Replaces the contents of *block, which must not be moved afterwards. Returns DataLoss if the
// bytes are malformed.
Status DecodePackedTerms(std::string_view bytes, TermBlock* block);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_
