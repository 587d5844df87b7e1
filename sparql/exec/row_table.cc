#include "sparql/exec/row_table.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>

#include "core/base/mutant.h"
#include "sparql/exec/shared_work.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {

namespace {

constexpr size_t kRowsPerCheck = 1u << 16;  // Between looks at the deadline in loops over rows.
constexpr size_t kSlotsMin = 64;
// Keys are addressed directly if they span at most so many ids for each row. A bitmap has at most so
// many bits for each.
constexpr uint64_t kDirectIdsPerRow = 8, kBitmapBitsPerRow = 64;
// A table believes an estimate once it has this part of the rows, and allows for some more.
constexpr double kExpectedGrowthMax = 16, kExpectedRowsMargin = 1.1;
constexpr int kDirectShift = 32;
constexpr size_t kPrefetchedKeys = 8;

size_t BucketsFor(size_t rows) { return std::max<size_t>(2, std::bit_ceil(rows + rows / 2)); }

}  // namespace

Status RowTable::Recharge() {
  size_t bytes = 0;
  for (const auto& column : columns_) bytes += column.capacity() * sizeof(TermId);
  return charge_.Set(bytes);
}

size_t RowTable::BytesToAppend(size_t rows) const {
  size_t bytes = 0;
  for (const auto& column : columns_) {
    const size_t needed = column.size() + rows, capacity = column.capacity();
    if (needed > capacity) bytes += (std::max(needed, 2 * capacity) - capacity) * sizeof(TermId);
  }
  return bytes;
}

void RowTable::Clear() {
  for (auto& column : columns_) std::vector<TermId>().swap(column);
  rows_ = 0;
  charge_.Set(0).IgnoreError();  // Giving back cannot fail.
}

void RowTable::ReserveExpected() {
  const auto rows = static_cast<size_t>(std::min<double>(std::exchange(expected_rows_, 0) * kExpectedRowsMargin, kNoRow));
  const size_t bytes = rows * columns_.size() * sizeof(TermId);
  if (bytes <= charge_.bytes() || !context_->HasRoomFor(bytes) || context_->ShouldSpill(bytes, bytes) || !charge_.Set(bytes).ok()) return;
  for (auto& column : columns_) column.reserve(rows);
}

Status RowTable::Append(const Batch& batch) {
  if (expected_rows_ > 0 && static_cast<double>(rows_) * kExpectedGrowthMax >= expected_rows_) ReserveExpected();
  if (rows_ + batch.rows >= kNoRow) return ResourceExhausted("an intermediate result of 2^32 rows");
  for (size_t i = 0; i < columns_.size(); ++i) {
    // Asked for before it is taken: doubling is what can overrun the budget.
    const size_t needed = columns_[i].size() + batch.rows;
    if (needed > columns_[i].capacity()) {
      const size_t capacity = std::max(needed, columns_[i].capacity() * 2);
      QR_RETURN_IF_ERROR(charge_.Add((capacity - columns_[i].capacity()) * sizeof(TermId)));
      columns_[i].reserve(capacity);
    }
    columns_[i].insert(columns_[i].end(), batch.columns[i].begin(), batch.columns[i].end());
  }
  rows_ += batch.rows;
  return OkStatus();
}

Status RowTable::Rearrange(const std::vector<uint32_t>& order) {
  // Each thread takes whole columns, and needs room for one more.
  size_t threads = std::min(ThreadsFor(context_->limits(), order.size()), columns_.size());
  const size_t spare_bytes = threads * order.size() * sizeof(TermId);
  MemoryCharge spare(context_);
  if (threads > 1 && !(context_->HasRoomFor(spare_bytes) && spare.Set(spare_bytes).ok())) threads = 1;
  QR_RETURN_IF_ERROR(RunTasks(context_->limits(), threads, [&](size_t thread) {
    std::vector<TermId> moved;
    for (size_t c = thread; c < columns_.size(); c += threads) {
      std::vector<TermId>& column = columns_[c];
      moved.resize(order.size());
      for (size_t first = 0; first < order.size(); first += kRowsPerCheck) {
        QR_RETURN_IF_ERROR(context_->CheckInterrupted());
        for (size_t i = first, end = std::min(order.size(), first + kRowsPerCheck); i < end; ++i) moved[i] = column[order[i]];
      }
      column.assign(moved.begin(), moved.end());
    }
    return OkStatus();
  }));
  rows_ = order.size();
  return Recharge();
}

void JoinIndex::Hash(const Batch& probe, const std::vector<size_t>& columns,
                     std::vector<uint64_t>* hashes) {
  hashes->assign(probe.rows, 0);
  for (const size_t column : columns) {
    const TermId* ids = probe.columns[column].data();
    for (size_t row = 0; row < probe.rows; ++row)
      (*hashes)[row] = HashStep((*hashes)[row], ids[row]);
  }
}

void JoinIndex::Prefetch(const std::vector<uint64_t>& hashes) const {
  if (next_.empty() || key_columns_.empty()) return;
  const TermId* keys = table_->column(key_columns_[0]).data();
  for (const uint64_t hash : hashes) {
    const uint32_t row = First(hash);
    if (row == kNoRow) continue;
    __builtin_prefetch(keys + row);
    __builtin_prefetch(next_.data() + (row - begin_));
  }
}

size_t JoinIndex::BytesFor(size_t rows) { return (BucketsFor(rows) + rows) * sizeof(uint32_t); }

void JoinIndex::Clear() {
  std::vector<uint64_t>().swap(present_);
  links_.reset();
  heads_ = next_ = {};
  charge_.Set(0).IgnoreError();  // Giving back cannot fail.
}

Status JoinIndex::Build(const RowTable* table, std::vector<size_t> key_columns, size_t begin, size_t end) {
  table_ = table;
  key_columns_ = std::move(key_columns);
  begin_ = begin;
  direct_ = unique_ = false;
  present_.clear();
  const size_t buckets = BucketsFor(end - begin);
  QR_RETURN_IF_ERROR(charge_.Set(BytesFor(end - begin)));
  shift_ = 64 - std::countr_zero(buckets);
  return Link(buckets, end);
}

Status JoinIndex::Link(size_t buckets, size_t end) {
  const size_t rows = end - begin_;
  links_.reset();
  links_ = std::make_unique_for_overwrite<uint32_t[]>(buckets + rows);
  heads_ = {links_.get(), buckets};
  next_ = {links_.get() + buckets, rows};
  const size_t parts = std::min({ThreadsFor(context_->limits(), rows), kKeyRangesMax, buckets});
  std::atomic<bool> unique = direct_;
  QR_RETURN_IF_ERROR(RunTasks(context_->limits(), parts, [&](size_t part) -> Status {
    QR_ASSIGN_OR_RETURN(const bool single, LinkBuckets(part * buckets / parts, (part + 1) * buckets / parts - 1, end));
    if (!single) unique = false;
    return OkStatus();
  }));
  unique_ = unique;
  return OkStatus();
}

StatusOr<bool> JoinIndex::LinkBuckets(size_t first, size_t last, size_t end) {
  uint32_t* const heads = heads_.data();
  std::fill(heads + first, heads + last + 1, kNoRow);
  // A row's place is its bucket plus `base`. The keys of a direct index are their own places.
  const uint64_t base = direct_ ? lowest_ : 0;
  std::vector<TermId> hashed(direct_ ? 0 : std::min(kBatchRows, end - begin_));
  std::array<uint32_t, kBatchRows> picked;
  uint32_t followers = kNoRow;
  // Backwards, so that each chain runs forwards.
  for (size_t row = end; row > begin_;) {
    if ((end - row) % kRowsPerCheck == 0) QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    const size_t rows = std::min(kBatchRows, row - begin_);
    row -= rows;
    for (size_t key = 0; !direct_ && key < key_columns_.size(); ++key) {
      const TermId* const ids = key_column(key).data() + row;
      const int shift = key + 1 == key_columns_.size() ? shift_ : 0;
      for (size_t i = 0; i < rows; ++i) hashed[i] = TermId(HashStep(key == 0 ? 0 : hashed[i].value(), ids[i]) >> shift);
    }
    const TermId* const places = direct_ ? key_column(0).data() + row : hashed.data();
    uint32_t* const next = next_.data() + (row - begin_);
    const auto link = [&](size_t i) { followers &= next[i] = std::exchange(heads[places[i].value() - base], static_cast<uint32_t>(row + i)); };
    if (last - first + 1 == heads_.size()) {
      for (size_t i = rows; i-- > 0;) link(i);
      continue;
    }
    const size_t count = store::FastestIdKernels().select_range({places, rows}, TermId(base + first), TermId(base + last), picked.data());
    for (size_t i = count; i-- > 0;) link(picked[i]);
  }
  return followers == kNoRow;
}

Status JoinIndex::BuildToLocate(const RowTable* table, std::vector<size_t> key_columns) {
  const size_t rows = table->rows();
  if (key_columns.size() != 1 || rows == 0 || !context_->limits().fast_paths.dense_keys) return Build(table, std::move(key_columns));
  const std::vector<TermId>& keys = table->column(key_columns[0]);
  const store::IdBounds bounds = store::FastestIdKernels().bounds(keys);
  const uint64_t lowest = lowest_ = bounds.lowest.value(), span = bounds.highest.value() - lowest + 1;
  const size_t direct_bytes = (span + 1 + rows) * sizeof(uint32_t);
  if (span > std::min<uint64_t>(kDirectIdsPerRow * rows, kNoRow - 1) || !context_->HasRoomFor(direct_bytes)) {
    QR_RETURN_IF_ERROR(Build(table, std::move(key_columns)));
    const size_t words = std::bit_ceil(std::min(span, kBitmapBitsPerRow * rows) / 64 + 1);
    if (!context_->HasRoomFor(words * sizeof(uint64_t))) return OkStatus();
    QR_RETURN_IF_ERROR(charge_.Add(words * sizeof(uint64_t)));
    present_.assign(words, 0);
    for (const TermId key : keys) present_[(key.value() - lowest) / 64 & (words - 1)] |= uint64_t{1} << (key.value() - lowest) % 64;
    // There are more buckets than rows.
    absent_hash_ = static_cast<uint64_t>(std::find(heads_.begin(), heads_.end(), kNoRow) - heads_.begin()) << shift_;
    return OkStatus();
  }
  table_ = table;
  key_columns_ = std::move(key_columns);
  begin_ = 0;
  present_.clear();
  QR_RETURN_IF_ERROR(charge_.Set(direct_bytes));
  shift_ = kDirectShift;
  direct_ = true;
  return Link(span + 1, rows);
}

void JoinIndex::Locate(const Batch& probe, const std::vector<size_t>& columns, std::vector<uint64_t>* hashes) const {
  if (!direct_ && present_.empty()) {
    Hash(probe, columns, hashes);
    return Prefetch(*hashes);
  }
  hashes->resize(probe.rows);
  const TermId* const ids = probe.columns[columns[0]].data();
  uint64_t* const out = hashes->data();
  const uint64_t lowest = lowest_;
  if (direct_) {
    const uint64_t empty = heads_.size() - 1;
    for (size_t row = 0, rows = probe.rows; row < rows; ++row) out[row] = std::min(ids[row].value() - lowest, empty) << kDirectShift;
    return;
  }
  const uint64_t* const present = present_.data();
  const uint64_t mask = present_.size() - 1, absent = absent_hash_;
  for (size_t row = 0, rows = probe.rows; row < rows; ++row) {
    const uint64_t bit = ids[row].value() - lowest;
    const uint64_t found = 0 - (present[bit / 64 & mask] >> bit % 64 & 1);
    out[row] = (HashStep(0, ids[row]) & found) | (absent & ~found);
  }
  // A smaller table stays in the processor's caches.
  constexpr size_t kPrefetchedRowsMin = 1u << 17;
  if (next_.size() >= kPrefetchedRowsMin) Prefetch(*hashes);
}

size_t KeySet::BytesToGrow(size_t keys) const {
  return BytesFor(std::max({kSlotsMin, slots_.size() * 2, std::bit_ceil(2 * (count_ + keys))})) - charge_.bytes();
}

Status KeySet::Grow() {
  const size_t slots = std::max(kSlotsMin, slots_.size() * 2);
  QR_RETURN_IF_ERROR(charge_.Set(BytesFor(slots)));
  slots_.assign(slots, kNoRow);
  keys_.reserve(slots / 2 * width_);
  for (size_t number = 0; number < count_; ++number) {
    if (number % kRowsPerCheck == 0) QR_RETURN_IF_ERROR(context_->CheckInterrupted());
    size_t at = HashOf(key(number)) & (slots - 1);
    while (slots_[at] != kNoRow) at = (at + 1) & (slots - 1);
    slots_[at] = static_cast<uint32_t>(number);
  }
  return OkStatus();
}

uint32_t KeySet::NumberOf(const TermId* wanted) const {
  if (slots_.empty()) return kNoRow;
  const size_t mask = slots_.size() - 1;
  for (size_t at = HashOf(wanted) & mask; slots_[at] != kNoRow; at = (at + 1) & mask) {
    if (std::equal(wanted, wanted + width_, key(slots_[at]))) return slots_[at];
  }
  return kNoRow;
}

Status KeySet::InsertColumns(std::span<const TermId* const> columns, size_t rows, std::vector<uint32_t>* numbers) {
  std::array<uint64_t, kBatchRows + kPrefetchedKeys> hashes;
  std::fill_n(hashes.begin(), rows + kPrefetchedKeys, 0);
  for (const TermId* const ids : columns) {
    for (size_t row = 0; row < rows; ++row) hashes[row] = HashStep(hashes[row], ids[row]);
  }
  numbers->resize(rows);
  if (count_ + rows >= kNoRow) return ResourceExhausted("2^32 distinct rows");
  const auto is_key = [&](uint32_t number, size_t row) -> bool {
    const TermId* const known = key(number);
    for (size_t c = 0; c < columns.size(); ++c) {
      if (known[c] != columns[c][row]) return QR_MUTANT("distinct-by-hash-alone");
    }
    return true;
  };
  for (size_t row = 0; row < rows; ++row) {
    if (2 * (count_ + 1) > slots_.size()) QR_RETURN_IF_ERROR(Grow());
    const size_t mask = slots_.size() - 1;
    __builtin_prefetch(&slots_[hashes[row + kPrefetchedKeys] & mask]);
    size_t at = hashes[row] & mask;
    while (slots_[at] != kNoRow && !is_key(slots_[at], row)) at = (at + 1) & mask;
    if (slots_[at] == kNoRow) {
      slots_[at] = static_cast<uint32_t>(count_++);
      for (const TermId* const ids : columns) keys_.push_back(ids[row]);
    }
    (*numbers)[row] = slots_[at];
  }
  return OkStatus();
}

StatusOr<KeySet::Place> KeySet::Insert(const TermId* wanted) {
  if (2 * (count_ + 1) > slots_.size()) QR_RETURN_IF_ERROR(Grow());
  const size_t mask = slots_.size() - 1;
  size_t at = HashOf(wanted) & mask;
  while (slots_[at] != kNoRow) {
    if (QR_MUTANT("distinct-by-hash-alone") ||
        std::equal(wanted, wanted + width_, key(slots_[at]))) {
      return Place{slots_[at], false};
    }
    at = (at + 1) & mask;
  }
  if (count_ + 1 >= kNoRow) return ResourceExhausted("2^32 distinct rows");
  slots_[at] = static_cast<uint32_t>(count_);
  keys_.insert(keys_.end(), wanted, wanted + width_);
  return Place{static_cast<uint32_t>(count_++), true};
}

}  // namespace quadraft::sparql
