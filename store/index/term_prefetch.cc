#include "store/index/term_prefetch.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

constexpr size_t kPrefetchedBlocksMin = 4;
constexpr size_t kPrefetchedIdsMax = 4096;
// Blocks are scattered if at most one in so many of their range is needed.
constexpr uint64_t kScatteredOneIn = 4;

}  // namespace

std::vector<std::string> ScatteredTermBlocks(std::span<const TermId> ids) {
  std::vector<uint64_t> blocks;
  for (const TermId id : ids.first(std::min(ids.size(), kPrefetchedIdsMax))) {
    if (id != kNoTerm && HasSequence(id)) blocks.push_back(SequenceOf(id) / kPackedTermsPerBlock);
  }
  std::ranges::sort(blocks);
  blocks.erase(std::unique(blocks.begin(), blocks.end()), blocks.end());
  std::vector<std::string> keys;
  if (blocks.size() < kPrefetchedBlocksMin ||
      blocks.back() - blocks.front() < kScatteredOneIn * blocks.size()) {
    return keys;
  }
  keys.reserve(blocks.size());
  for (const uint64_t block : blocks) keys.push_back(PackedTermsKey(block));
  return keys;
}

}  // namespace quadraft::store
