// A block of terms in a dense store: the encoded terms of kPackedTermsPerBlock consecutive sequence
// numbers, front-coded and compressed with Zstandard (store/FORMAT.md, section 2). The last block
// of a dictionary may have fewer. An empty term stands for a number that was skipped or forgotten.
#ifndef QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_
#define QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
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

// The form in which the cache keeps a block for reads at random places. It takes about a third of
// the memory of a TermBlock of IRIs, and one term can be read without decoding its neighbours.
struct ComparableTerms {
  // This is null if the terms are too long for the form.
  std::shared_ptr<const char[]> bytes;
  size_t size = 0;
};
ComparableTerms MakeComparable(std::span<const std::string_view> terms);
// Returns whether the term at `slot` equals `term`, or nothing if the block has no such slot.
std::optional<bool> HasTermAt(const char* comparable, size_t slot, std::string_view term);
// The cache has the TermBlock under the block's number, and this form under the returned key.
constexpr uint64_t KeyOfComparable(uint64_t block) { return ~block; }

// A block of terms in one of the cache's two forms. At most one of the pointers is set.
struct CachedTerms {
  std::shared_ptr<const TermBlock> decoded = nullptr;
  std::shared_ptr<const char> comparable = nullptr;

  size_t size() const {
    if (comparable != nullptr) return static_cast<uint8_t>(*comparable);
    return decoded == nullptr ? 0 : decoded->terms.size();
  }
  // `slot` is below size(). The term of a comparable block is assembled in *scratch.
  std::string_view At(size_t slot, std::string* scratch) const;
  bool Has(size_t slot, std::string_view term) const {
    if (slot >= size()) return false;
    return decoded != nullptr ? decoded->terms[slot] == term
                              : HasTermAt(comparable.get(), slot, term) == true;
  }
  // These prepare At and Has in a comparable block. The second reads what the first has fetched.
  void PrefetchSlot(size_t slot) const;
  void PrefetchTerm(size_t slot) const;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_PACKED_TERMS_H_
