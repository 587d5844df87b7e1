// Compares the rows of pages (row_page.h) as ORDER BY does.
#ifndef QUADRAFT_SPARQL_FRAGMENT_PAGE_ORDER_H_
#define QUADRAFT_SPARQL_FRAGMENT_PAGE_ORDER_H_

#include <compare>
#include <span>
#include <vector>

#include "sparql/fragment/row_page.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {

struct MergeKey {
  size_t column = 0;
  bool descending = false;
};

// The values of one row's sort keys.
class RowKeys {
 public:
  // The object must have read the row before, unless this is the first of its page.
  Status Read(std::span<const MergeKey> keys, const RowPage& page, size_t row) {
    values_.resize(keys.size());
    for (size_t key = 0; key < keys.size(); ++key) {
      const TermId cell = page.cell(row, keys[key].column);
      if (row > 0 && cell == page.cell(row - 1, keys[key].column)) continue;
      rdf::TermView term;
      if (cell != store::kNoTerm) QR_RETURN_IF_ERROR(page.Read(cell, &inline_term_, &term));
      values_[key] = cell == store::kNoTerm ? Value::Error() : ValueFromTerm(term.ToTerm());
    }
    return OkStatus();
  }

  std::strong_ordering Compare(std::span<const MergeKey> keys, const RowKeys& other) const {
    for (size_t key = 0; key < keys.size(); ++key) {
      const Value &own = values_[key], &others = other.values_[key];
      const auto order =
          keys[key].descending ? OrderCompare(others, own) : OrderCompare(own, others);
      if (std::is_neq(order)) return order;
    }
    return std::strong_ordering::equal;
  }

 private:
  std::vector<Value> values_;
  rdf::Term inline_term_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_PAGE_ORDER_H_
