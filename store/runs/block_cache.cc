#include "store/runs/block_cache.h"

namespace quadraft::store {

StatusOr<std::shared_ptr<const LoadedBlock>> LoadBlock(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                       size_t number) {
  auto loaded = std::make_shared<LoadedBlock>();
  const std::string key = BlockKey(run.space, run.id, static_cast<int>(permutation), static_cast<uint32_t>(number));
  QR_ASSIGN_OR_RETURN(const bool found, snapshot.Get(key, &loaded->bytes));
  if (!found) return DataLoss("index: block ", number, " of run ", run.id, " of space ", run.space, " is missing");
  auto parsed = Block::Parse(loaded->bytes);
  if (!parsed.ok()) return Annotate(parsed.status(), StrCat("run ", run.id, ", block ", number));
  loaded->block = *parsed;
  loaded->run = run.weak_from_this();
  return std::shared_ptr<const LoadedBlock>(std::move(loaded));
}

StatusOr<std::shared_ptr<const LoadedBlock>> BlockCache::Read(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
                                                              size_t number) {
  // Neighbours lie side by side; spaces, runs and permutations begin far from each other.
  const size_t place = number + static_cast<size_t>(permutation) * 683 + static_cast<size_t>(run.id) * 1609 +
                       static_cast<size_t>(run.space) * 2531;
  const Key key{&run, permutation, number};
  if (auto known = blocks_.Find(place, key)) return known;
  QR_ASSIGN_OR_RETURN(auto loaded, LoadBlock(run, snapshot, permutation, number));
  blocks_.Put(place, key, loaded);
  return loaded;
}

}  // namespace quadraft::store
