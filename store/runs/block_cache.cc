#include "store/runs/block_cache.h"

#include <algorithm>

#include "core/base/check.h"
#include "store/read/term_range.h"
#include "store/runs/packed_block.h"

namespace quadraft::store {
namespace {

// So many blocks of a long scan enter the cache together, or not at all.
constexpr size_t kStretchBlocks = 64;
// An entry of the cache takes so much besides its block.
constexpr size_t kColumnEntryBytes = 192;

Status DecodeRows(const StoredRun& run, std::string_view bytes, std::vector<Row>* rows) {
  if (run.packed) return DecodePackedBlock(bytes, rows);
  QR_ASSIGN_OR_RETURN(const Block block, Block::Parse(bytes));
  block.Decode(0, block.rows(), rows);
  return OkStatus();
}

Status DecodeInOrder(const StoredRun& run, Permutation permutation, size_t number, std::string_view bytes, std::vector<Row>* rows) {
  if (const Status decoded = DecodeRows(run, bytes, rows); !decoded.ok())
    return Annotate(decoded, StrCat("run ", run.id, ", block ", number));
  if (run.graph != 0 && !IsGraphFirst(permutation)) {
    for (Row& row : *rows) row.ids = GraphToEnd(row.ids);
  }
  return OkStatus();
}

template <typename Get>
StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlockBy(const StoredRun& run, Permutation permutation, size_t number, Get get) {
  auto loaded = std::make_shared<LoadedBlock>();
  const std::string key = BlockKey(run.space, run.id, run.SlotOf(permutation), static_cast<uint32_t>(number));
  QR_ASSIGN_OR_RETURN(const bool found, get(key, &loaded->bytes));
  if (!found) return DataLoss("index: block ", number, " of run ", run.id, " of space ", run.space, " is missing");
  QR_RETURN_IF_ERROR(DecodeInOrder(run, permutation, number, loaded->bytes, &loaded->rows));
  loaded->block = Block::OfRows(loaded->rows);
  loaded->run = run.weak_from_this();
  return std::shared_ptr<const LoadedBlock>(std::move(loaded));
}

// A run's blocks of rows have the keys below 2^32. Shares of one run differ in their buckets.
uint64_t KeyOfColumns(const StoredRun& run, Permutation permutation, size_t number) {
  const BucketRange buckets = run.share == nullptr ? kAllBuckets : run.share->buckets;
  return uint64_t{buckets.end} << 48 | uint64_t{buckets.begin} << 32 |
         (number * kOrderCount + static_cast<uint64_t>(permutation));
}

StatusOr<std::shared_ptr<const ColumnBlock>> ColumnsOf(const StoredRun& run, Permutation permutation,
                                                       const std::vector<Row>& rows, uint64_t at, size_t depth) {
  if (run.share == nullptr || run.share->buckets == kAllBuckets)
    return std::make_shared<const ColumnBlock>(rows, at, depth);
  std::vector<Row> own;
  BucketMemo memo;
  for (const Row& row : rows) {
    const IdQuad quad = QuadOf(row.ids, permutation);
    QR_ASSIGN_OR_RETURN(const uint32_t bucket, memo.Of(quad[0], quad[1], run.share->bucket_of));
    if (run.share->buckets.Contains(bucket)) own.push_back(row);
  }
  return std::make_shared<const ColumnBlock>(own, at, depth);
}

}  // namespace

size_t LoadedBlock::Changes(size_t column) const {
  const std::atomic_ref known(known_changes[column]);
  if (known == 0) known = static_cast<uint16_t>(block.Changes(column) + 1);
  return known - 1u;
}

StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlock(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                       size_t number) {
  return LoadBlockBy(run, permutation, number, [&](std::string_view key, std::string* bytes) { return snapshot.Get(key, bytes); });
}

StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlockOnce(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                           size_t number, ReadAhead* ahead) {
  return LoadBlockBy(run, permutation, number, [&](std::string_view key, std::string* bytes) -> StatusOr<bool> {
    const std::string* const read = ahead == nullptr ? nullptr : ahead->Find(run, snapshot, permutation, number);
    if (read == nullptr) return snapshot.GetUncached(key, bytes);
    *bytes = *read;
    return true;
  });
}

StatusOr<std::shared_ptr<const LoadedBlock>> BlockCache::Read(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                              size_t number) {
  const uint64_t key = number * kOrderCount + static_cast<uint64_t>(permutation);
  if (auto known = cache_->Find<LoadedBlock>(run.cache_owner, key)) {
    hits_.fetch_add(1, std::memory_order_relaxed);
    return known;
  }
  misses_.fetch_add(1, std::memory_order_relaxed);
  QR_ASSIGN_OR_RETURN(auto loaded, LoadBlock(run, snapshot, permutation, number));
  cache_->Put(run.cache_owner, key, loaded, sizeof(LoadedBlock) + loaded->bytes.size() + loaded->rows.size() * sizeof(Row));
  return loaded;
}

StatusOr<std::shared_ptr<const ColumnBlock>> BlockCache::ReadColumns(const StoredRun& run,
                                                                     const KvSnapshot& snapshot,
                                                                     Permutation permutation,
                                                                     size_t number, const ColumnRead& read) {
  const StoredRun& whole = run.whole();
  const KvSnapshot& source = *run.SnapshotFor(&snapshot);
  const uint64_t key = KeyOfColumns(run, permutation, number);
  auto columns = cache_->Find<ColumnBlock>(whole.cache_owner, key);
  const bool too_shallow = columns != nullptr && columns->depth() < read.depth;
  if (too_shallow) columns = nullptr;
  (columns != nullptr ? hits_ : misses_).fetch_add(1, std::memory_order_relaxed);
  if (columns == nullptr) {
    LongRead* const state = read.long_read;
    if (const std::string* bytes = state == nullptr ? nullptr : state->ahead.Find(whole, source, permutation, number)) {
      std::vector<Row> rows;
      QR_RETURN_IF_ERROR(DecodeInOrder(whole, permutation, number, *bytes, &rows));
      QR_ASSIGN_OR_RETURN(columns, ColumnsOf(run, permutation, rows, UINT64_MAX, read.depth));
    } else {
      QR_ASSIGN_OR_RETURN(const auto loaded, LoadBlock(whole, source, permutation, number));
      QR_ASSIGN_OR_RETURN(columns, ColumnsOf(run, permutation, loaded->rows, UINT64_MAX, read.depth));
    }
    if (state != nullptr && !too_shallow && state->stretch != number / kStretchBlocks) {
      state->stretch = number / kStretchBlocks;
      state->admitted = cache_->scans().Admits(SharedCache::WithoutGroup(whole.cache_owner), KeyOfColumns(run, permutation, state->stretch));
    }
    if (state == nullptr || too_shallow || state->admitted) cache_->Put(whole.cache_owner, key, columns, columns->bytes());
  }
  cache_->scans().NoteRead(columns->bytes() + kColumnEntryBytes);
  if (columns->newest() <= read.at) return columns;
  // The cached form serves only the readers that see all of the block's rows.
  QR_ASSIGN_OR_RETURN(const auto loaded, Read(whole, source, permutation, number));
  return ColumnsOf(run, permutation, loaded->rows, read.at, read.depth);
}

// The order takes the two bits that the first bucket leaves free.
uint64_t BlockCache::KeyOfValueIndex(const StoredRun& run, Permutation permutation, size_t number, uint8_t order) {
  static_assert(kShardBucketCount <= 1u << 14 && kTermOrdersMax < 4);
  QR_CHECK(order >= 1 && order <= kTermOrdersMax);
  return KeyOfColumns(run, permutation, number) | uint64_t{order} << 46;
}

}  // namespace quadraft::store
