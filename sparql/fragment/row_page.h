// Rows of terms on their way between nodes, whose dictionaries differ.
//
// A page is its number of rows, followed by the cells row by row. A cell begins with a varint:
//
//   0      unbound
//   1      an inline id (store/read/term_id.h), XORed with the column's previous one
//   2      a new term: how many bytes it shares with the column's previous one, and the rest
//   3 + n  the term that was new n terms ago
//
// Between the sites of a join, a cell of kind 1 may also have an id of the sender's dictionary. The
// page then ends with eight bytes that name that dictionary (docs/adr/0066-ids-on-the-wire.md).
#ifndef QUADRAFT_SPARQL_FRAGMENT_ROW_PAGE_H_
#define QUADRAFT_SPARQL_FRAGMENT_ROW_PAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/rdf/term_view.h"
#include "sparql/fragment/numbering.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

inline constexpr size_t kPageRowsMax = size_t{1} << 17;

// Returns true if the id means the same term on every node.
constexpr bool IsPortableId(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  return id == store::kDefaultGraphId ||
         (tag >= store::IdTag::kInteger && tag <= store::IdTag::kDate);
}

class RowPageWriter {
 public:
  explicit RowPageWriter(size_t columns) : previous_(columns) {}

  // Makes later cells of the marked columns take the ids of the sender's dictionary, whose
  // incarnation is given, in place of their terms.
  void SendIdsOf(uint64_t dictionary, const std::vector<bool>& columns);

  // Adds the next cell, unless the page lacks its term. Then it returns false, and the caller must
  // call AddTerm with the encoded term (rdf::AppendTerm).
  bool TryAdd(size_t column, TermId id);
  void AddTerm(size_t column, std::string_view encoded);
  void EndRow() { ++rows_; }
  // Makes a later TryAdd of this id faster.
  void Prefetch(TermId id) const { numbers_.PrefetchSlot(id); }

  size_t rows() const { return rows_; }
  // Returns true if the page has reached `bytes`, or would take much more than that when decoded.
  bool IsFull(size_t bytes) const;
  std::string Finish() const;

 private:
  struct Previous {
    uint64_t id = 0;
    std::string term;
    // These are the column's last id that is not portable, and its number.
    TermId numbered;
    uint32_t number = 0;
    bool takes_ids = false;
  };

  // Returns the end of the cells, behind which there is room for `bytes` more.
  char* RoomFor(size_t bytes);

  std::vector<Previous> previous_;
  Numbering<TermId> numbers_;
  // The first `cell_bytes_` of this buffer are in use.
  std::string cells_;
  size_t rows_ = 0, cell_bytes_ = 0, term_bytes_ = 0;
  uint64_t dictionary_ = 0;
  bool has_ids_ = false;
};

class RowPage {
 public:
  // Returns DataLoss for anything that a RowPageWriter with so many columns does not write.
  static StatusOr<RowPage> Decode(std::string_view bytes, size_t columns);
  // This also accepts ids of the sender's dictionary, which `cell` returns and Read must not get.
  static StatusOr<RowPage> DecodeWithIds(std::string_view bytes, size_t columns);

  // Returns the incarnation of the sender's dictionary, if the page has any of its ids.
  std::optional<uint64_t> dictionary() const { return dictionary_; }
  size_t rows() const { return rows_; }
  // Returns kNoTerm, a portable id, or an id with the tag kLocal and the number of a term.
  TermId cell(size_t row, size_t column) const { return cells_[row * columns_ + column]; }
  size_t term_count() const { return offsets_.size() - 1; }
  std::string_view encoded_term(size_t number) const {
    return std::string_view(text_).substr(offsets_[number],
                                          offsets_[number + 1] - offsets_[number]);
  }
  // Sets *term to that of a bound cell. It lies in the page, or else in *scratch.
  Status Read(TermId cell, rdf::Term* scratch, rdf::TermView* term) const;

 private:
  size_t rows_ = 0, columns_ = 0;
  std::vector<TermId> cells_;
  std::string text_;
  std::vector<size_t> offsets_ = {0};
  std::optional<uint64_t> dictionary_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_ROW_PAGE_H_
