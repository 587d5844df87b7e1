#include "sparql/gather/gathered_quads.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "sparql/gather/id_patterns.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kBlockRows = 256;
// The part of the memory that the recent quads take if all permutations are sorted.
constexpr size_t kRecentShare = 8;

size_t RowsPerRun(const QueryLimits& limits) {
  const size_t bytes = std::min(limits.memory_bytes_max / kRecentShare, limits.spill_from_bytes);
  return std::max(kBlockRows, bytes / ((1 + store::kPermutationCount) * sizeof(IdQuad)));
}

IdQuad Permuted(const IdQuad& quad, store::Permutation permutation) {
  IdQuad row;
  for (size_t i = 0; i < row.size(); ++i) row[i] = quad[PositionOfColumn(permutation, i)];
  return row;
}

std::string_view BytesOfRows(const IdQuad* rows, size_t count) {
  return {reinterpret_cast<const char*>(rows), count * sizeof(IdQuad)};
}

}  // namespace

// Merges the recent rows with those of all runs.
class GatheredQuads::RunScan : public store::QuadScan {
 public:
  RunScan(const GatheredQuads& quads, const store::ScanSpec& spec)
      : pages_(quads.pages_), prefix_(spec.prefix.size()) {
    std::copy(spec.prefix.begin(), spec.prefix.end(), from_.begin());
    const auto order = static_cast<size_t>(spec.permutation);
    const std::vector<Row>& recent = quads.sorted_[order].rows;
    sources_.push_back({.rows = BytesOfRows(recent.data(), recent.size())});
    for (const Run& run : quads.runs_) {
      sources_.push_back({.next = run[order].data(), .end = run[order].data() + run[order].size()});
    }
  }

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    if (std::exchange(must_seek_, false)) QR_RETURN_IF_ERROR(SeekAll());
    batch->columns.resize(from_.size() - prefix_);
    for (auto& column : batch->columns) column.clear();
    size_t rows = 0;
    while (rows < store::kBatchRows && !sources_.empty()) {
      std::pop_heap(sources_.begin(), sources_.end(), &ComesLater);
      Source& source = sources_.back();
      const Row row = source.front();
      if (row != last_) {
        for (size_t i = prefix_; i < row.size(); ++i) batch->columns[i - prefix_].push_back(row[i]);
        last_ = row;
        ++rows;
      }
      source.rows.remove_prefix(sizeof(Row));
      if (source.rows.empty()) QR_RETURN_IF_ERROR(Seek(&source));
      if (IsOver(source)) {
        sources_.pop_back();
      } else {
        std::push_heap(sources_.begin(), sources_.end(), &ComesLater);
      }
    }
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    Row target = from_;
    for (size_t i = prefix_; i < target.size(); ++i) {
      target[i] = i - prefix_ < key.size() ? key[i - prefix_] : store::kNoTerm;
    }
    from_ = std::max(from_, target);
    must_seek_ = true;
    return OkStatus();
  }

 private:
  struct Source {
    // The rows that are left of the current block, and the page that holds them.
    std::string_view rows;
    PageStore::Bytes page;
    // The blocks behind it.
    const Block* next = nullptr;
    const Block* end = nullptr;

    Row at(size_t row) const { return LoadFixed<Row>(rows.data() + row * sizeof(Row)); }
    Row front() const { return at(0); }
  };

  static bool ComesLater(const Source& a, const Source& b) { return b.front() < a.front(); }

  bool IsOver(const Source& source) const {
    if (source.rows.empty()) return true;
    const Row row = source.front();
    return !std::equal(row.begin(), row.begin() + static_cast<ptrdiff_t>(prefix_), from_.begin());
  }

  void SkipInBlock(Source* source) const {
    size_t low = 0, high = source->rows.size() / sizeof(Row);
    while (low < high) {
      const size_t middle = (low + high) / 2;
      if (source->at(middle) < from_) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    source->rows.remove_prefix(low * sizeof(Row));
  }

  // Moves on to the first row that is not before from_. Without one, no rows are left.
  Status Seek(Source* source) const {
    SkipInBlock(source);
    if (!source->rows.empty()) return OkStatus();
    source->next = std::partition_point(source->next, source->end,
                                        [this](const Block& block) { return block.last < from_; });
    if (source->next == source->end) return OkStatus();
    QR_ASSIGN_OR_RETURN(source->page, pages_->Get(source->next->page));
    ++source->next;
    source->rows = *source->page;
    SkipInBlock(source);
    return OkStatus();
  }

  Status SeekAll() {
    for (Source& source : sources_) QR_RETURN_IF_ERROR(Seek(&source));
    std::erase_if(sources_, [this](const Source& source) { return IsOver(source); });
    std::make_heap(sources_.begin(), sources_.end(), &ComesLater);
    return OkStatus();
  }

  PageStore* const pages_;
  const size_t prefix_;
  // The smallest row that may still come. It begins with the prefix.
  Row from_;
  // The last row that was returned. No quad has only kNoTerm.
  Row last_;
  bool must_seek_ = true;
  // A heap by the first rows, unless must_seek_ is set.
  std::vector<Source> sources_;
};

GatheredQuads::GatheredQuads(ExecContext* context, PageStore* pages)
    : context_(context),
      pages_(pages),
      run_rows_(RowsPerRun(context->limits())),
      recent_charge_(context),
      blocks_charge_(context) {}

Status GatheredQuads::ChargeRecent(size_t more_rows) {
  size_t rows = recent_.size() + more_rows;
  for (const Sorted& sorted : sorted_) rows += sorted.rows.size();
  return recent_charge_.Set(rows * sizeof(Row));
}

Status GatheredQuads::Add(const IdQuad& quad) {
  if (recent_.size() % kBlockRows == 0) QR_RETURN_IF_ERROR(ChargeRecent(kBlockRows));
  recent_.push_back(quad);
  if (recent_.size() < run_rows_) return OkStatus();
  QR_RETURN_IF_ERROR(SortRecent(store::Permutation::kSpog));
  Run run;
  QR_ASSIGN_OR_RETURN(run.front(), WriteBlocks(sorted_.front().rows));
  runs_.push_back(std::move(run));
  recent_.clear();
  sorted_ = {};
  return ChargeRecent(0);
}

Status GatheredQuads::SortRecent(store::Permutation permutation) {
  auto& [rows, covered] = sorted_[static_cast<size_t>(permutation)];
  if (covered == recent_.size()) return OkStatus();
  QR_RETURN_IF_ERROR(ChargeRecent(recent_.size() - covered));
  const auto old = static_cast<ptrdiff_t>(rows.size());
  for (; covered < recent_.size(); ++covered) {
    rows.push_back(Permuted(recent_[covered], permutation));
  }
  std::sort(rows.begin() + old, rows.end());
  std::inplace_merge(rows.begin(), rows.begin() + old, rows.end());
  rows.erase(std::unique(rows.begin(), rows.end()), rows.end());
  return OkStatus();
}

StatusOr<std::vector<GatheredQuads::Block>> GatheredQuads::WriteBlocks(
    const std::vector<Row>& rows) {
  std::vector<Block> blocks;
  for (size_t begin = 0; begin < rows.size(); begin += kBlockRows) {
    const size_t count = std::min(kBlockRows, rows.size() - begin);
    QR_RETURN_IF_ERROR(blocks_charge_.Add(sizeof(Block)));
    QR_ASSIGN_OR_RETURN(const uint32_t page,
                        pages_->Add(std::string(BytesOfRows(&rows[begin], count))));
    blocks.push_back({rows[begin + count - 1], page});
  }
  return blocks;
}

Status GatheredQuads::SortRun(store::Permutation permutation, Run* run) {
  std::vector<Block>& blocks = (*run)[static_cast<size_t>(permutation)];
  if (!blocks.empty()) return OkStatus();
  const size_t rows_max = run->front().size() * kBlockRows;
  MemoryCharge charge(context_);
  QR_RETURN_IF_ERROR(charge.Set(rows_max * sizeof(Row)));
  std::vector<Row> rows;
  rows.reserve(rows_max);
  for (const Block& block : run->front()) {
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes page, pages_->Get(block.page));
    for (size_t at = 0; at < page->size(); at += sizeof(Row)) {
      rows.push_back(Permuted(LoadFixed<Row>(page->data() + at), permutation));
    }
  }
  std::sort(rows.begin(), rows.end());
  QR_ASSIGN_OR_RETURN(blocks, WriteBlocks(rows));
  return OkStatus();
}

StatusOr<std::unique_ptr<store::QuadScan>> GatheredQuads::Scan(const store::ScanSpec& spec) {
  QR_RETURN_IF_ERROR(SortRecent(spec.permutation));
  for (Run& run : runs_) QR_RETURN_IF_ERROR(SortRun(spec.permutation, &run));
  return std::unique_ptr<store::QuadScan>(std::make_unique<RunScan>(*this, spec));
}

}  // namespace quadraft::sparql
