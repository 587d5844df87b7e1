// Builds the encoding of a write set (write_set.h) from terms that are added one at a time.
//
//   WriteSetBuilder builder;
//   builder.Insert(builder.AddTerms(quad));
//   std::string payload = builder.Encode();
//
// The builder keeps each distinct term once, as it stands in the encoding, and each quad as four
// numbers. Terms are numbered in the order of their first use, so equal input gives equal bytes.
#ifndef QUADRAFT_CORE_TXN_WRITE_SET_BUILDER_H_
#define QUADRAFT_CORE_TXN_WRITE_SET_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/rdf/term.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

class WriteSetBuilder {
 public:
  using Numbers = WriteSetParts::Numbers;

  // These return the numbers of the terms, and add those that are new. The caller must use every
  // added term in a quad.
  Numbers AddTerms(const rdf::Quad& quad);
  // `encoded` is the output of rdf::EncodeTerm, and must not point into this builder.
  uint32_t AddEncodedTerm(std::string_view encoded);
  // Adds the term that has `number` in `other`, without hashing it again.
  uint32_t AddTermOf(const WriteSetBuilder& other, uint32_t number);

  void Insert(const Numbers& quad) { inserts_.push_back(quad); }
  void Delete(const Numbers& quad) { deletes_.push_back(quad); }

  size_t term_count() const { return terms_.size(); }
  // The view is valid until the next term is added.
  std::string_view term(uint32_t number) const {
    return {table_.data() + terms_[number].offset, terms_[number].size};
  }
  const std::vector<Numbers>& inserts() const { return inserts_; }
  // Returns an upper bound on the size of the encoding.
  size_t encoded_bytes_max() const;
  // Returns the size of the memory that the builder holds.
  size_t memory_bytes() const;

  std::string Encode() const;
  // Empties the builder and keeps its memory.
  void Clear();

 private:
  struct Entry {
    // The position of the term's bytes in `table_`.
    size_t offset = 0;
    uint32_t size = 0;
    uint32_t hash = 0;
  };

  uint32_t AddTerm(const rdf::Term& term, size_t position);
  uint32_t AddHashed(std::string_view encoded, uint32_t hash);
  void Grow();

  // The terms with their lengths, as they stand in the encoding.
  std::string table_;
  std::vector<Entry> terms_;
  // A hash table with linear probing. A slot holds a term's number plus one, or zero.
  std::vector<uint32_t> slots_;
  std::vector<Numbers> deletes_, inserts_;
  // The last result of AddTerms. Neighbouring quads share most of their terms.
  Numbers last_{};
  std::string scratch_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_WRITE_SET_BUILDER_H_
