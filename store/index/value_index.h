// Lists some rows in the order of their objects' keys (docs/adr/0032-value-indexes.md). It holds
// only ids and row numbers, so no text of an erased term stays in it. A search reads the few keys
// that it compares from the dictionary.
//
//   KeyReader keys(&dictionary, &range);
//   QR_ASSIGN_OR_RETURN(const ValueIndex index, ValueIndex::Build(objects, &keys));
//   QR_ASSIGN_OR_RETURN(const std::span<const uint16_t> rows, index.RowsInRange(&keys));
//
// All methods fail with the errors of the dictionary and of TermRange::interrupted.
#ifndef QUADRAFT_STORE_INDEX_VALUE_INDEX_H_
#define QUADRAFT_STORE_INDEX_VALUE_INDEX_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "store/dictionary/dictionary.h"
#include "store/read/term_range.h"

namespace quadraft::store {

// Reads the keys of terms in the order of a range. It belongs to one thread.
class KeyReader {
 public:
  // Both arguments outlive the reader.
  KeyReader(const Dictionary* dictionary, const TermRange* range)
      : dictionary_(dictionary), range_(range) {}

  Status Read(std::span<const TermId> ids);
  // These three take an index into the ids that were read last.
  std::string_view key(size_t i) const {
    return {keys_.data() + offsets_[i], offsets_[i + 1] - offsets_[i]};
  }
  bool IsBelowRange(size_t i) const { return key(i) < range_->low; }
  bool IsAboveRange(size_t i) const { return range_->high && key(i) > *range_->high; }

 private:
  const Dictionary* const dictionary_;
  const TermRange* const range_;
  EncodedTerms terms_;
  std::string keys_;
  std::vector<uint32_t> offsets_;
};

// An index is immutable, so threads may share it.
class ValueIndex {
 public:
  static constexpr size_t kRowsMax = UINT16_MAX;

  // `objects` has the object of each row. Rows with kNoTerm are left out.
  static StatusOr<ValueIndex> Build(std::span<const TermId> objects, KeyReader* keys);

  // Returns the rows whose keys are in the reader's range, which has the order of Build's reader.
  StatusOr<std::span<const uint16_t>> RowsInRange(KeyReader* keys) const;
  size_t bytes() const;

 private:
  enum class Bound : uint8_t { kLow, kHigh };

  // Returns the first index of terms_, from `first` on, whose key lies behind the bound.
  StatusOr<size_t> Search(Bound bound, size_t first, KeyReader* keys) const;

  // This has one term for each distinct key, in ascending order of the keys.
  std::vector<TermId> terms_;
  // The key of terms_[i] belongs to the elements of rows_ from starts_[i] up to starts_[i + 1].
  std::vector<uint16_t> starts_, rows_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_VALUE_INDEX_H_
