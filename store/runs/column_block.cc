#include "store/runs/column_block.h"

#include <algorithm>

#include "store/read/id_vectors.h"
#include "store/runs/orders.h"

namespace quadraft::store {
namespace {

// Appends the distances of a column's ids from `base`, and returns where they begin.
template <typename Offset>
uint32_t AppendOffsets(std::span<const Row* const> rows, size_t column, uint64_t base,
                       std::vector<Offset>* offsets) {
  const size_t first = offsets->size();
  offsets->reserve(first + rows.size());
  offsets->resize(first + rows.size());
  Offset* out = offsets->data() + first;
  for (const Row* row : rows) *out++ = static_cast<Offset>(row->ids[column] - base);
  return static_cast<uint32_t>(first);
}

// Appends the `kept` elements of a column, and returns where they begin.
template <typename Offset>
uint32_t AppendKept(const Offset* column, std::span<const uint16_t> kept,
                    std::vector<Offset>* offsets) {
  const size_t first = offsets->size();
  offsets->resize(first + kept.size());
  Offset* out = offsets->data() + first;
  for (const uint16_t row : kept) *out++ = column[row];
  return static_cast<uint32_t>(first);
}

}  // namespace

ColumnBlock::ColumnBlock(std::span<const Row> rows, uint64_t at, size_t depth) : depth_(depth) {
  std::vector<const Row*> kept;
  kept.reserve(rows.size());
  for (const Row& row : rows) {
    newest_ = std::max(newest_, row.at);
    if (row.at > at) continue;
    if (!kept.empty() && SameIds(kept.back()->ids, row.ids)) {
      kept.pop_back();
    } else {
      kept.push_back(&row);
    }
  }
  rows_ = kept.size();
  if (rows_ == 0) return;
  last_key_ = kept.back()->ids;
  // A column ascends if all columns before it are constant.
  bool ascends = true;
  for (size_t c = 0; c < depth; ++c) {
    uint64_t lowest = kept[0]->ids[c], highest = last_key_[c];
    for (size_t row = 0; !ascends && row < kept.size(); ++row) {
      lowest = std::min(lowest, kept[row]->ids[c]);
      highest = std::max(highest, kept[row]->ids[c]);
    }
    ascends = ascends && highest == lowest;
    if (highest == lowest) {
      columns_[c] = {lowest, 0, 0};
    } else if (highest - lowest <= UINT16_MAX) {
      columns_[c] = {lowest, AppendOffsets(kept, c, lowest, &short_offsets_), sizeof(uint16_t)};
    } else if (highest - lowest <= UINT32_MAX) {
      columns_[c] = {lowest, AppendOffsets(kept, c, lowest, &long_offsets_), sizeof(uint32_t)};
    } else {
      columns_[c] = {0, AppendOffsets(kept, c, 0, &whole_ids_), sizeof(TermId)};
    }
  }
}

ColumnBlock::ColumnBlock(const ColumnBlock& whole, std::span<const uint16_t> kept)
    : rows_(kept.size()), newest_(whole.newest_), columns_(whole.columns_) {
  for (Column& column : columns_) {
    if (column.width == sizeof(uint16_t)) {
      column.first = AppendKept(&whole.short_offsets_[column.first], kept, &short_offsets_);
    } else if (column.width == sizeof(uint32_t)) {
      column.first = AppendKept(&whole.long_offsets_[column.first], kept, &long_offsets_);
    } else if (column.width == sizeof(TermId)) {
      column.first = AppendKept(&whole.whole_ids_[column.first], kept, &whole_ids_);
    }
  }
}

size_t ColumnBlock::bytes() const {
  return sizeof(*this) + short_offsets_.capacity() * sizeof(uint16_t) +
         long_offsets_.capacity() * sizeof(uint32_t) + whole_ids_.capacity() * sizeof(TermId);
}

size_t ColumnBlock::LowerBound(size_t first, size_t end, const KeyIds& key) const {
  const auto is_below = [&](size_t row) {
    for (size_t c = 0; c < key.size(); ++c) {
      if (const uint64_t id = At(c, row); id != key[c]) return id < key[c];
    }
    return false;
  };
  if (first == end || !is_below(first)) return first;
  if (is_below(end - 1)) return end;
  while (first < end) {
    const size_t middle = (first + end) / 2;
    if (is_below(middle)) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return first;
}

void ColumnBlock::Copy(size_t column, size_t first, size_t count, TermId* out) const {
  const Column& it = columns_[column];
  const size_t from = it.first + first;
  switch (it.width) {
    case 0:
      std::fill_n(out, count, TermId(it.base));
      break;
    case sizeof(uint16_t):
      FastestIdKernels().widen16({short_offsets_.data() + from, count}, it.base, out);
      break;
    case sizeof(uint32_t):
      FastestIdKernels().widen32({long_offsets_.data() + from, count}, it.base, out);
      break;
    default:
      std::copy_n(whole_ids_.data() + from, count, out);
  }
}

}  // namespace quadraft::store
