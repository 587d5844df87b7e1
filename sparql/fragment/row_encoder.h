// Writes the rows of a batch into pages (row_page.h), and reads only the texts that those lack.
#ifndef QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_
#define QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_

#include <deque>
#include <string>
#include <string_view>

#include "sparql/exec/term_column.h"
#include "sparql/fragment/row_page.h"

namespace quadraft::sparql {

class RowEncoder {
 public:
  // `context` and `batch` must outlive the encoder.
  RowEncoder(ExecContext* context, const Batch* batch, size_t columns) : batch_(batch) {
    while (terms_.size() < columns) terms_.emplace_back(context, columns);
  }

  // Call this whenever the batch has changed.
  void Reset() {
    for (size_t column = 0; column < terms_.size(); ++column)
      terms_[column].Reset(batch_->columns[column]);
  }

  Status AddRow(size_t row, RowPageWriter* page) {
    for (size_t column = 0; column < terms_.size(); ++column) {
      if (page->TryAdd(column, batch_->columns[column][row])) continue;
      QR_RETURN_IF_ERROR(Encode(column, row));
      page->AddTerm(column, encoded_);
    }
    page->EndRow();
    return OkStatus();
  }

  // Sets encoded() to the term of a bound cell.
  Status Encode(size_t column, size_t row) {
    const TermId id = batch_->columns[column][row];
    if (id == encoded_id_) return OkStatus();
    rdf::TermView term;
    QR_RETURN_IF_ERROR(terms_[column].Read(row, &term));
    term_.kind = term.kind;
    term_.value = term.value;
    term_.datatype = term.datatype;
    term_.language = term.language;
    encoded_.clear();
    rdf::AppendTerm(&encoded_, term_);
    encoded_id_ = id;
    return OkStatus();
  }
  std::string_view encoded() const { return encoded_; }

 private:
  const Batch* const batch_;
  std::deque<TermColumn> terms_;
  // These two keep their buffers from cell to cell.
  rdf::Term term_;
  std::string encoded_;
  TermId encoded_id_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_ROW_ENCODER_H_
