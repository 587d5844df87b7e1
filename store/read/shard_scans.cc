#include "store/read/shard_scans.h"

#include <algorithm>
#include <array>
#include <bit>
#include <span>
#include <utility>

#include "store/read/id_vectors.h"

namespace quadraft::store {
namespace {

class ConcatenatedScan : public QuadScan {
 public:
  explicit ConcatenatedScan(std::vector<std::unique_ptr<QuadScan>> scans)
      : scans_(std::move(scans)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    for (; current_ < scans_.size(); ++current_) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scans_[current_]->Next(batch));
      if (rows > 0) return rows;
    }
    return size_t{0};
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    for (size_t i = current_; i < scans_.size(); ++i) QR_RETURN_IF_ERROR(scans_[i]->SeekTo(key));
    return OkStatus();
  }

 private:
  const std::vector<std::unique_ptr<QuadScan>> scans_;
  size_t current_ = 0;
};

// Finds the place of each key in the stable order of several ascending lists of keys. The keys of
// neighbouring rows mostly lie close together, so a bitmap gives their ranks without comparisons.
class KeyPlaces {
 public:
  using Lists = std::span<const std::span<const TermId>>;

  // No list is empty. The result has the places of one list after the other.
  std::span<const uint32_t> Find(Lists lists) {
    size_t rows = 0;
    uint64_t lowest = UINT64_MAX, highest = 0;
    for (const std::span<const TermId> keys : lists) {
      rows += keys.size();
      lowest = std::min(lowest, keys.front().value());
      highest = std::max(highest, keys.back().value());
    }
    places_.resize(rows);
    if (highest - lowest > kBitsPerKeyMax * rows) {
      Sort(lists);
    } else if (highest - lowest < rows) {
      // The distances of such dense keys serve as their ranks.
      uint32_t* place = places_.data();
      for (const std::span<const TermId> keys : lists) {
        for (const TermId key : keys) *place++ = static_cast<uint32_t>(key.value() - lowest);
      }
      SpreadEqualRanks(highest - lowest + 1);
    } else if (const size_t distinct = Rank(lists, lowest, highest); distinct < rows) {
      SpreadEqualRanks(distinct);
    }
    return places_;
  }

 private:
  static constexpr uint64_t kBitsPerKeyMax = 128;
  // The baseline of x86-64 has no instruction for this.
  static constexpr auto kBitsInByte = [] {
    std::array<uint8_t, 256> counts{};
    for (unsigned byte = 0; byte < counts.size(); ++byte)
      counts[byte] = static_cast<uint8_t>(std::popcount(byte));
    return counts;
  }();

  void Sort(Lists lists) {
    keys_.clear();
    for (const std::span<const TermId> keys : lists)
      keys_.insert(keys_.end(), keys.begin(), keys.end());
    OrderByIds(keys_, &numbers_, [] { return true; });
    for (size_t i = 0; i < numbers_.size(); ++i) places_[numbers_[i]] = static_cast<uint32_t>(i);
  }

  // Sets each place to the number of distinct lower keys, and returns the number of all.
  size_t Rank(Lists lists, uint64_t lowest, uint64_t highest) {
    // The low byte of a cell has the bits of eight keys, and the rest counts the bits before them.
    numbers_.assign((highest - lowest) / 8 + 1, 0);
    uint32_t* const cells = numbers_.data();
    for (const std::span<const TermId> keys : lists) {
      for (const TermId key : keys)
        cells[(key.value() - lowest) / 8] |= 1u << (key.value() - lowest) % 8;
    }
    uint32_t distinct = 0;
    for (uint32_t& cell : numbers_)
      distinct += kBitsInByte[std::exchange(cell, cell | distinct << 8)];
    uint32_t* place = places_.data();
    for (const std::span<const TermId> keys : lists) {
      for (const TermId key : keys) {
        const uint64_t bit = key.value() - lowest;
        *place++ = (cells[bit / 8] >> 8) + kBitsInByte[cells[bit / 8] & ((1u << bit % 8) - 1)];
      }
    }
    return distinct;
  }

  void SpreadEqualRanks(size_t distinct) {
    numbers_.assign(distinct, 0);
    for (const uint32_t rank : places_) ++numbers_[rank];
    uint32_t before = 0;
    for (uint32_t& number : numbers_) before += std::exchange(number, before);
    for (uint32_t& place : places_) place = numbers_[place]++;
  }

  std::vector<uint32_t> places_, numbers_;
  std::vector<TermId> keys_;
};

// The subjects of shards alternate row by row, so a heap would work for each row. This scan takes
// all rows up to the lowest key that ends a batch, and moves each straight to its place.
class FirstColumnMerge : public QuadScan {
 public:
  explicit FirstColumnMerge(std::vector<std::unique_ptr<QuadScan>> scans) {
    for (auto& scan : scans) inputs_.push_back({.scan = std::move(scan)});
  }

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    if (next_ == rows_) {
      QR_RETURN_IF_ERROR(TakeNextKeys());
      // A frequent key fills whole batches, which need not be touched.
      if (Input* const whole = BatchOfLowestKey()) {
        batch->columns.swap(whole->batch.columns);
        return whole->row = whole->rows;
      }
      SortTakenRows();
    }
    const size_t rows = std::min(kBatchRows, rows_ - next_);
    batch->columns.resize(taken_.columns.size());
    for (size_t c = 0; c < taken_.columns.size(); ++c) {
      const std::vector<TermId>& from = taken_.columns[c];
      batch->columns[c].clear();
      if (!from.empty()) batch->columns[c].assign(from.data() + next_, from.data() + next_ + rows);
    }
    next_ += rows;
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    if (next_ < rows_) next_ = GallopTo(taken_.columns[0].data(), next_, rows_, key[0]);
    for (Input& input : inputs_) {
      if (input.row < input.rows)
        input.row = GallopTo(input.batch.columns[0].data(), input.row, input.rows, key[0]);
      if (input.row == input.rows) QR_RETURN_IF_ERROR(input.scan->SeekTo(key));
    }
    return OkStatus();
  }

 private:
  struct Input {
    std::unique_ptr<QuadScan> scan;
    ColumnBatch batch;
    size_t row = 0, rows = 0;
    size_t end = 0;  // The rows from `row` up to this one are merged next.
  };

  Status TakeNextKeys() {
    TermId last(UINT64_MAX - 1);
    for (Input& input : inputs_) {
      if (input.row == input.rows) {
        input.row = 0;
        QR_ASSIGN_OR_RETURN(input.rows, input.scan->Next(&input.batch));
        taken_.columns.resize(input.batch.columns.size());
      }
      if (input.rows > 0) last = std::min(last, input.batch.columns[0].back());
    }
    std::erase_if(inputs_, [](const Input& input) { return input.rows == 0; });
    lists_.clear();
    for (Input& input : inputs_) {
      const TermId* const keys = input.batch.columns[0].data();
      input.end = GallopTo(keys, input.row, input.rows, last.Next());
      if (input.end > input.row) lists_.emplace_back(keys + input.row, keys + input.end);
    }
    return OkStatus();
  }

  // Returns an input whose whole batch may come before all other rows, or null.
  Input* BatchOfLowestKey() {
    TermId lowest(UINT64_MAX);
    for (const std::span<const TermId> keys : lists_) lowest = std::min(lowest, keys.front());
    for (Input& input : inputs_) {
      if (input.row == 0 && input.batch.columns[0].back() == lowest) return &input;
    }
    return nullptr;
  }

  void SortTakenRows() {
    next_ = rows_ = 0;
    if (lists_.empty()) return;
    std::span<const uint32_t> places = places_.Find(lists_);
    rows_ = places.size();
    for (Input& input : inputs_) {
      const size_t rows = input.end - input.row;
      for (size_t c = 0; c < taken_.columns.size(); ++c) {
        if (input.batch.columns[c].empty()) continue;
        if (taken_.columns[c].size() < rows_) taken_.columns[c].resize(rows_);
        const TermId* const from = input.batch.columns[c].data() + input.row;
        TermId* const to = taken_.columns[c].data();
        for (size_t i = 0; i < rows; ++i) to[places[i]] = from[i];
      }
      places = places.subspan(rows);
      input.row = input.end;
    }
  }

  std::vector<Input> inputs_;  // An input is removed at its end.
  std::vector<std::span<const TermId>> lists_;
  KeyPlaces places_;
  // It has rows_ sorted rows, of which next_ were returned.
  ColumnBatch taken_;
  size_t rows_ = 0, next_ = 0;
};

}  // namespace

std::unique_ptr<QuadScan> ConcatenateScans(std::vector<std::unique_ptr<QuadScan>> scans) {
  return std::make_unique<ConcatenatedScan>(std::move(scans));
}

std::unique_ptr<QuadScan> MergeByFirstColumn(std::vector<std::unique_ptr<QuadScan>> scans) {
  return std::make_unique<FirstColumnMerge>(std::move(scans));
}

}  // namespace quadraft::store
