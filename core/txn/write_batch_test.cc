#include "core/txn/write_batch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quadraft::txn {
namespace {

using Counts = WriteBatch::Counts;
using ::testing::ElementsAre;

std::vector<rdf::Quad> NumberedQuads(const std::vector<int>& numbers) {
  std::vector<rdf::Quad> quads;
  quads.reserve(numbers.size());
  for (const int number : numbers) {
    quads.push_back({rdf::Term::Iri(StrCat("urn:s", number)), rdf::Term::Iri("urn:p"),
                     rdf::Term::Iri("urn:o"), rdf::Term::DefaultGraph()});
  }
  return quads;
}

bool AddTo(WriteBatch& batch, const std::vector<int>& deletes, const std::vector<int>& inserts) {
  const std::string encoded = EncodeWriteSet({NumberedQuads(deletes), NumberedQuads(inserts)});
  return batch.Add(*ParseWriteSet(encoded));
}

TEST(WriteBatchTest, JoinsDeletesAndInsertsInTheOrderOfItsMembers) {
  WriteBatch batch;
  ASSERT_TRUE(AddTo(batch, {1}, {2, 3}));
  ASSERT_TRUE(AddTo(batch, {4, 5}, {6}));
  EXPECT_EQ(*DecodeWriteSet(batch.Encode()),
            (WriteSet{NumberedQuads({1, 4, 5}), NumberedQuads({2, 3, 6})}));
  // The predicate, the object and the graph stand once.
  EXPECT_EQ(ParseWriteSet(batch.Encode())->terms.size(), 9u);
}

TEST(WriteBatchTest, ARefusedMemberLeavesNoTrace) {
  WriteBatch batch;
  ASSERT_TRUE(AddTo(batch, {1}, {2}));
  const std::string before = batch.Encode();
  EXPECT_FALSE(AddTo(batch, {}, {3, 1}));
  EXPECT_FALSE(AddTo(batch, {3, 2}, {}));
  EXPECT_FALSE(AddTo(batch, {}, {2}));
  EXPECT_FALSE(AddTo(batch, {3}, {3}));
  EXPECT_EQ(batch.Encode(), before);
  EXPECT_TRUE(AddTo(batch, {}, {3}));
}

TEST(WriteBatchTest, HoldsABoundedNumberOfQuads) {
  WriteBatch batch;
  for (size_t i = 0; i < kBatchQuadsMax; ++i) ASSERT_TRUE(AddTo(batch, {}, {static_cast<int>(i)}));
  EXPECT_FALSE(AddTo(batch, {-1}, {}));
}

TEST(WriteBatchTest, DividesTheCountsByTheUnchangedQuads) {
  WriteBatch batch;
  ASSERT_TRUE(AddTo(batch, {1}, {2, 3}));
  ASSERT_TRUE(AddTo(batch, {}, {4}));
  ASSERT_TRUE(AddTo(batch, {5, 6}, {7}));
  EXPECT_THAT(*batch.Divide({4, 3}, {}), ElementsAre(Counts{2, 1}, Counts{1, 0}, Counts{1, 2}));
  EXPECT_THAT(*batch.Divide({0, 0}, {}), ElementsAre(Counts{}, Counts{}, Counts{}));
  // The positions are those of the quads 1, 5, 6, 2, 3, 4 and 7.
  const std::vector<uint32_t> unchanged = {2, 3, 5};
  EXPECT_THAT(*batch.Divide({2, 2}, unchanged),
              ElementsAre(Counts{1, 1}, Counts{0, 0}, Counts{1, 1}));
  EXPECT_TRUE(absl::IsInternal(batch.Divide({2, 2}, {}).status()));
  const std::vector<uint32_t> beyond = {7};
  EXPECT_TRUE(absl::IsInternal(batch.Divide({4, 3}, beyond).status()));
}

TEST(WriteBatchTest, NumbersTheUnchangedQuadsWithinEachMember) {
  WriteBatch batch;
  ASSERT_TRUE(AddTo(batch, {1}, {2, 3}));
  ASSERT_TRUE(AddTo(batch, {}, {4}));
  ASSERT_TRUE(AddTo(batch, {5, 6}, {7}));
  // These are the quads 6, 3 and 7. Within a member, the deletes come first.
  const std::vector<uint32_t> unchanged = {2, 4, 6};
  EXPECT_THAT(batch.DivideUnchanged(unchanged),
              ElementsAre(ElementsAre(2), ElementsAre(), ElementsAre(1, 2)));
}

}  // namespace
}  // namespace quadraft::txn
