#include "store/index/term_prefetch.h"

#include <vector>

#include "gtest/gtest.h"
#include "store/dictionary/packed_terms.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

std::vector<TermId> IrisInBlocks(const std::vector<uint64_t>& blocks) {
  std::vector<TermId> ids = {kNoTerm};
  for (const uint64_t block : blocks)
    ids.emplace_back(static_cast<uint64_t>(IdTag::kIri) << kIdValueBits |
                     (block * kPackedTermsPerBlock + 5));
  return ids;
}

TEST(TermPrefetchTest, NamesEachScatteredBlockOnceAndInOrder) {
  EXPECT_EQ(ScatteredTermBlocks(IrisInBlocks({900, 3, 70, 3, 400})),
            (std::vector{PackedTermsKey(3), PackedTermsKey(70), PackedTermsKey(400),
                         PackedTermsKey(900)}));
}

TEST(TermPrefetchTest, LeavesFewOrNeighbouringBlocksAlone) {
  EXPECT_TRUE(ScatteredTermBlocks(IrisInBlocks({})).empty());
  EXPECT_TRUE(ScatteredTermBlocks(IrisInBlocks({900, 3, 70})).empty());
  EXPECT_TRUE(ScatteredTermBlocks(IrisInBlocks({10, 11, 13, 14, 18})).empty());
}

}  // namespace
}  // namespace quadraft::store
