#include "sparql/exec/delivered_rows.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

// The table of Restart takes up to so many times the memory of the rows.
constexpr size_t kRestartMemoryFactor = 8;

void CopyDeliveredRow(const Batch& batch, size_t row, std::vector<TermId>* key) {
  for (size_t c = 0; c < batch.columns.size(); ++c) (*key)[c] = batch.columns[c][row];
}

}  // namespace

Status DeliveredRows::Restart() {
  // Rows without columns have one unbound cell as their key.
  std::vector<TermId> key(std::max<size_t>(1, width_));
  KeySet& earlier = earlier_.emplace(context_, key.size());
  owed_.clear();
  owed_rows_ = 0;
  for (const Batch& batch : batches_) {
    for (size_t row = 0; row < batch.rows; ++row) {
      CopyDeliveredRow(batch, row, &key);
      QR_ASSIGN_OR_RETURN(const KeySet::Place place, earlier.Insert(key.data()));
      if (place.added) owed_.push_back(0);
      ++owed_[place.number];
    }
    owed_rows_ += batch.rows;
  }
  return owed_charge_.Set(owed_.capacity() * sizeof(uint32_t));
}

void DeliveredRows::DropOwed(Batch* batch) {
  if (!earlier_ || owed_rows_ == 0) return;
  const KeySet& earlier = *earlier_;
  std::vector<TermId> key(std::max<size_t>(1, width_));
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < batch->rows; ++row) {
    CopyDeliveredRow(*batch, row, &key);
    const uint32_t number = earlier.NumberOf(key.data());
    if (number == kNoRow || owed_[number] == 0) {
      kept.push_back(row);
    } else {
      --owed_[number];
      --owed_rows_;
    }
  }
  batch->Keep(kept);
}

void DeliveredRows::Deliver(Batch* batch) {
  DropOwed(batch);
  if (!complete_ || batch->rows == 0) return;
  const size_t bytes = charge_.bytes() + batch->bytes() + (width_ + 1) * sizeof(Batch);
  complete_ = bytes <= bytes_max_ && context_->HasRoomFor(kRestartMemoryFactor * bytes) &&
              charge_.Set(bytes).ok();
  if (complete_) return batches_.push_back(*batch);
  batches_.clear();
  charge_.Set(0).IgnoreError();
}

}  // namespace quadraft::sparql
