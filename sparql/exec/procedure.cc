#include "sparql/exec/procedure.h"

#include <algorithm>

namespace quadraft::sparql {

Status ChargedRows::Reserve(size_t size) {
  if (size <= capacity_) return OkStatus();
  const size_t capacity = std::max(size, capacity_ + capacity_ / 2);
  QR_RETURN_IF_ERROR(charge_.Set(capacity * width() * sizeof(TermId)));
  for (std::vector<TermId>& column : columns_) column.reserve(capacity);
  capacity_ = capacity;
  return OkStatus();
}

Status ChargedRows::Append(const Batch& batch) {
  QR_RETURN_IF_ERROR(Reserve(size_ + batch.rows));
  for (size_t i = 0; i < width(); ++i)
    columns_[i].insert(columns_[i].end(), batch.columns[i].begin(), batch.columns[i].end());
  size_ += batch.rows;
  return OkStatus();
}

Status ChargedRows::Append(std::span<const TermId> row) {
  QR_RETURN_IF_ERROR(Reserve(size_ + 1));
  for (size_t i = 0; i < width(); ++i) columns_[i].push_back(row[i]);
  ++size_;
  return OkStatus();
}

void ChargedRows::Truncate(size_t size) {
  for (std::vector<TermId>& column : columns_) column.resize(size);
  size_ = size;
}

}  // namespace quadraft::sparql
