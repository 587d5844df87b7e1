// Writes the rows of a batch into pages (row_page.h).
//
//   WideBatches batches(solutions);
//   RowEncoder encoder(&solutions->context(), &batch, columns);
//   QR_RETURN_IF_ERROR(batches.Next(&batch));
//   encoder.Reset();
//   for (size_t row = 0; row < batch.rows; ++row) QR_RETURN_IF_ERROR(encoder.AddRow(row, &page));
//
// Most of the cost of a text is that of finding its block in the dictionary. The encoder therefore
// reads each distinct term of a column once, and block by block, which pays most in a wide batch.
#ifndef QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_
#define QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sparql/exec/solutions.h"
#include "sparql/fragment/numbering.h"
#include "sparql/fragment/row_page.h"

namespace quadraft::sparql {

// A wide batch ends once it has this many cells.
inline constexpr size_t kWideBatchCells = 32u << 10;

// Concatenates the batches of a query, unless memory is short.
class WideBatches {
 public:
  // `solutions` must outlive the object.
  explicit WideBatches(Solutions* solutions) : solutions_(solutions) {}

  // Replaces *batch by the next rows, or by none at the end. It reads no further batch of the
  // query once it has `enough_rows`.
  Status Next(Batch* batch, uint64_t enough_rows = UINT64_MAX);

 private:
  Solutions* const solutions_;
  Batch part_;
  bool ended_ = false;
};

class RowEncoder {
 public:
  // `context` and `batch` must outlive the encoder. Rows should be encoded in ascending order.
  RowEncoder(ExecContext* context, const Batch* batch, size_t columns)
      : context_(context), batch_(batch), windows_(columns) {}

  // Call this whenever the batch has changed.
  void Reset() {
    for (Window& window : windows_) window.numbers.clear();
  }

  Status AddRow(size_t row, RowPageWriter* page);

  // Sets encoded() to the term of a bound cell. It is valid until the next Encode or AddRow.
  Status Encode(size_t column, size_t row);
  std::string_view encoded() const { return encoded_; }

 private:
  // A window has the texts of consecutive rows of one column, except for inline and local ids.
  struct Window {
    struct Extent {
      uint32_t offset = 0, size = 0;
    };

    size_t first_row = 0;
    // This shrinks when the texts are long, and grows again when they are short.
    size_t rows_max = 2 * kWideBatchCells;
    // The dictionary's terms are left out until one is needed, since pages may take their ids.
    bool has_dictionary_terms = false;
    // Each row has an index into `extents`, which lie in `text`.
    std::vector<uint32_t> numbers;
    std::vector<Extent> extents;
    std::string text;
  };

  // Makes the column's window begin at `row`.
  Status MoveWindow(size_t column, size_t row);
  // Returns false if the texts take more than `bytes_max` and one more term.
  StatusOr<bool> FillWindow(std::span<const TermId> ids, size_t bytes_max, Window* window);

  ExecContext* const context_;
  const Batch* const batch_;
  std::vector<Window> windows_;
  Numbering<TermId> distinct_;
  // This is the text of the last inline or local id.
  std::string computed_;
  TermId computed_id_;
  std::string_view encoded_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_
