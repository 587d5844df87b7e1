#include "store/runs/block_cache.h"

#include "store/runs/packed_block.h"

namespace quadraft::store {
namespace {

Status DecodeRows(const StoredRun& run, std::string_view bytes, std::vector<Row>* rows) {
  if (run.packed) return DecodePackedBlock(bytes, rows);
  QR_ASSIGN_OR_RETURN(const Block block, Block::Parse(bytes));
  block.Decode(0, block.rows(), rows);
  return OkStatus();
}

}  // namespace

StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlock(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                       size_t number) {
  std::string bytes;
  const std::string key = BlockKey(run.space, run.id, run.SlotOf(permutation), static_cast<uint32_t>(number));
  QR_ASSIGN_OR_RETURN(const bool found, snapshot.Get(key, &bytes));
  if (!found) return DataLoss("index: block ", number, " of run ", run.id, " of space ", run.space, " is missing");
  auto loaded = std::make_shared<LoadedBlock>();
  if (const Status decoded = DecodeRows(run, bytes, &loaded->rows); !decoded.ok())
    return Annotate(decoded, StrCat("run ", run.id, ", block ", number));
  if (run.graph != 0 && !IsGraphFirst(permutation)) {
    for (Row& row : loaded->rows) row.ids = GraphToEnd(row.ids);
  }
  loaded->block = Block::OfRows(loaded->rows);
  loaded->run = run.weak_from_this();
  return std::shared_ptr<const LoadedBlock>(std::move(loaded));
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
  cache_->Put(run.cache_owner, key, loaded, sizeof(LoadedBlock) + loaded->rows.size() * sizeof(Row));
  return loaded;
}

}  // namespace quadraft::store
