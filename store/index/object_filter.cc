#include "store/index/object_filter.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>
#include <vector>

#include "store/index/value_index.h"

namespace quadraft::store {
namespace {

// Longer segments need fewer searches, but a scan that stops early indexes more rows in vain.
constexpr size_t kSegmentBlocks = 32;
static_assert(kSegmentBlocks * kBlockRowsMax <= ValueIndex::kRowsMax);
constexpr size_t kMatchWordBits = 64, kMatchWordsPerBlock = kBlockRowsMax / kMatchWordBits;

using ColumnBlockPtr = std::shared_ptr<const ColumnBlock>;

// The index gives row r of the segment's block b the number b * kBlockRowsMax + r.
struct IndexedSegment {
  size_t blocks = 0;
  // A reader before this timestamp sees other rows than those that were indexed.
  uint64_t newest = 0;
  ValueIndex index;
};

size_t ObjectColumnOf(Permutation permutation) {
  const auto columns = PermutationColumns(permutation);
  return static_cast<size_t>(std::ranges::find(columns, Position::kObject) - columns.begin());
}

class ObjectFilter : public BlockFilter {
 public:
  ObjectFilter(const ColumnScanSource* source, const ColumnRange* scanned, TermRange objects)
      : source_(source),
        scanned_(scanned),
        objects_(std::move(objects)),
        column_(ObjectColumnOf(scanned->permutation)) {}

  StatusOr<ColumnBlockPtr> Read(const StoredRun& run, size_t number) override {
    if (number >= end_block_) QR_RETURN_IF_ERROR(EnterSegment(run, number));
    if (matches_.empty()) {
      QR_ASSIGN_OR_RETURN(const ColumnBlockPtr block, ReadBlock(run, number, scanned_->at));
      return Filter(*block);
    }
    kept_.clear();
    const uint64_t* const words = &matches_[(number - first_block_) * kMatchWordsPerBlock];
    for (size_t i = 0; i < kMatchWordsPerBlock; ++i) {
      for (uint64_t word = words[i]; word != 0; word &= word - 1)
        kept_.push_back(static_cast<uint16_t>(i * kMatchWordBits + std::countr_zero(word)));
    }
    if (kept_.empty()) return no_rows_;
    QR_ASSIGN_OR_RETURN(const ColumnBlockPtr block, ReadBlock(run, number, scanned_->at));
    return kept_.size() == block->rows() ? block
                                         : std::make_shared<const ColumnBlock>(*block, kept_);
  }

  StatusOr<ColumnBlockPtr> Filter(const ColumnBlock& block) override {
    std::vector<TermId> objects(block.rows()), distinct;
    block.Copy(column_, 0, block.rows(), objects.data());
    std::unique_copy(objects.begin(), objects.end(), std::back_inserter(distinct));
    KeyReader keys = NewKeyReader();
    QR_RETURN_IF_ERROR(keys.Read(distinct));
    kept_.clear();
    for (size_t row = 0, term = 0; row < objects.size(); ++row) {
      if (objects[row] != distinct[term]) ++term;
      if (!keys.IsBelowRange(term) && !keys.IsAboveRange(term))
        kept_.push_back(static_cast<uint16_t>(row));
    }
    return std::make_shared<const ColumnBlock>(block, kept_);
  }

 private:
  // A scan has many cursors, so none of them keeps a reader's buffers between calls.
  KeyReader NewKeyReader() const { return {source_->dictionary.get(), &objects_}; }

  StatusOr<ColumnBlockPtr> ReadBlock(const StoredRun& run, size_t number, uint64_t at) const {
    return source_->blocks->ReadColumns(run, *source_->snapshot, scanned_->permutation, number, at);
  }

  // Finds the matches in the segment that has the block `number`. Segments are counted from the
  // first block of the prefix, so they do not depend on where a scan begins or ends.
  Status EnterSegment(const StoredRun& run, size_t number) {
    const auto& fences = run.whole().fences[static_cast<size_t>(scanned_->permutation)];
    const auto inside = std::ranges::equal_range(fences, 0, {}, [this](const KeyIds& fence) {
      return CompareToPrefix(fence, scanned_->prefix);
    });
    const size_t first = std::max<size_t>(inside.begin() - fences.begin(), 1) - 1;
    first_block_ = number - (number - first) % kSegmentBlocks;
    end_block_ = std::min<size_t>(first_block_ + kSegmentBlocks, inside.end() - fences.begin());
    matches_.clear();
    KeyReader keys = NewKeyReader();
    QR_ASSIGN_OR_RETURN(const auto segment, FindOrBuildSegment(run, &keys));
    if (segment->newest > scanned_->at) return OkStatus();
    QR_ASSIGN_OR_RETURN(const std::span<const uint16_t> rows, segment->index.RowsInRange(&keys));
    matches_.resize(segment->blocks * kMatchWordsPerBlock);
    for (const uint16_t row : rows)
      matches_[row / kMatchWordBits] |= uint64_t{1} << row % kMatchWordBits;
    return OkStatus();
  }

  StatusOr<std::shared_ptr<const IndexedSegment>> FindOrBuildSegment(const StoredRun& run,
                                                                     KeyReader* keys) const {
    SharedCache& cache = source_->blocks->shared();
    const uint64_t owner = run.whole().cache_owner;
    const uint64_t key = BlockCache::KeyOfValueIndex(run, scanned_->permutation, first_block_,
                                                     objects_.order->number);
    const size_t blocks = end_block_ - first_block_;
    // The segments of two prefixes may begin in the same block. The longer one serves both.
    if (auto known = cache.Find<IndexedSegment>(owner, key); known && known->blocks >= blocks)
      return known;
    auto segment = std::make_shared<IndexedSegment>();
    segment->blocks = blocks;
    std::vector<TermId> objects(blocks * kBlockRowsMax);
    for (size_t i = 0; i < blocks; ++i) {
      QR_ASSIGN_OR_RETURN(const ColumnBlockPtr block, ReadBlock(run, first_block_ + i, UINT64_MAX));
      block->Copy(column_, 0, block->rows(), &objects[i * kBlockRowsMax]);
      segment->newest = std::max(segment->newest, block->newest());
    }
    QR_ASSIGN_OR_RETURN(segment->index, ValueIndex::Build(objects, keys));
    cache.Put(owner, key, segment, sizeof(IndexedSegment) + segment->index.bytes());
    return std::shared_ptr<const IndexedSegment>(std::move(segment));
  }

  const ColumnScanSource* const source_;
  const ColumnRange* const scanned_;
  const TermRange objects_;
  const size_t column_;
  const ColumnBlockPtr no_rows_ = std::make_shared<const ColumnBlock>(std::span<const Row>(), 0);
  // These are the blocks of the current segment.
  size_t first_block_ = 0, end_block_ = 0;
  // This has a bit for each row of the segment. It is empty if the reader is too old for the index.
  std::vector<uint64_t> matches_;
  std::vector<uint16_t> kept_;
};

}  // namespace

std::unique_ptr<BlockFilter> NewObjectFilter(const ColumnScanSource* source,
                                             const ColumnRange* scanned, const TermRange& objects) {
  return std::make_unique<ObjectFilter>(source, scanned, objects);
}

}  // namespace quadraft::store
