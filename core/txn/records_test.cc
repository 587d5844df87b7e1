#include "core/txn/records.h"

#include <gtest/gtest.h>

namespace quadraft::txn {
namespace {

TEST(RecordsTest, ChangesAreMadeTogetherOrNotAtAll) {
  RecordTable table;
  ASSERT_TRUE(table.Apply({{"a", "1"}, {"b", "2"}}).ok());
  const RecordSummary both = table.summary();
  const Status refused =
      table.Apply({{"a", std::nullopt}, {"c", std::string(kRecordBytesMax, 'x')}});
  EXPECT_TRUE(absl::IsInvalidArgument(refused)) << ToString(refused);
  EXPECT_EQ(table.summary(), both);
  EXPECT_EQ(*table.Find("a"), "1");
  ASSERT_TRUE(table.Apply({{"a", "3"}, {"b", std::nullopt}, {"gone", std::nullopt}}).ok());
  EXPECT_EQ(*table.Find("a"), "3");
  EXPECT_EQ(table.Find("b"), nullptr);
  ASSERT_TRUE(table.Apply({{"a", std::nullopt}}).ok());
  EXPECT_EQ(table.summary(), RecordSummary());
}

TEST(RecordsTest, WhoWritesBackMustHaveReadTheLatest) {
  RecordTable table;
  ASSERT_TRUE(table.Apply({{"a", "1", table.FingerprintOf("a")}}).ok());
  const Hash128 first = table.FingerprintOf("a");
  ASSERT_TRUE(table.Apply({{"a", "2", first}}).ok());
  EXPECT_TRUE(absl::IsAborted(table.Apply({{"b", "1"}, {"a", "3", first}})));
  EXPECT_EQ(*table.Find("a"), "2");
  EXPECT_EQ(table.Find("b"), nullptr);
  ASSERT_TRUE(table.Apply({{"a", std::nullopt}}).ok());
  EXPECT_TRUE(absl::IsAborted(table.Apply({{"a", "4", first}}))) << "it does not come back";
}

TEST(RecordsTest, ThereIsRoomForSoMany) {
  RecordTable table;
  std::vector<RecordChange> all;
  all.reserve(kRecordsMax);
  for (size_t i = 0; i < kRecordsMax; ++i) all.push_back({StrCat("r", i), ""});
  ASSERT_TRUE(table.Apply(all).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(table.Apply({{"one more", ""}})));
  EXPECT_TRUE(table.Apply({{"r7", "new"}}).ok());
}

TEST(RecordsTest, EncodingsGoThereAndBack) {
  const std::vector<RecordChange> changes = {
      {"setting/x", "[\"a\"]"}, {"old", std::nullopt}, {"empty", ""}, {"a", "b", Fingerprint("")}};
  const std::string payload = EncodeRecordChanges(changes);
  EXPECT_EQ(*DecodeRecordChanges(payload), changes);
  for (size_t cut = 2; cut < payload.size(); ++cut) {
    const auto part = DecodeRecordChanges(std::string_view(payload).substr(0, cut));
    EXPECT_TRUE(!part.ok() || part->size() < changes.size()) << cut;
  }
  RecordTable table, again;
  ASSERT_TRUE(table.Apply(changes).ok());
  for (const auto& record : table.records())
    ASSERT_TRUE(again.Restore(RecordTable::Encode(record)).ok());
  EXPECT_EQ(again.summary(), table.summary());
  EXPECT_FALSE(again.Restore(RecordTable::Encode(*table.records().begin())).ok()) << "twice";
}

TEST(RecordFoldersTest, SummaryChangesOnlyWithItsOwnRecords) {
  RecordTable table;
  ASSERT_TRUE(table.Apply({{"a/b/c", "1"}}).ok());
  const RecordSummary first = table.summary();
  ASSERT_TRUE(table.Apply({{"ab/c", "1"}, {"a", "1"}}).ok());
  EXPECT_EQ(table.SummaryOf("a/"), first);
  ASSERT_TRUE(table.Apply({{"a/b/c", "2"}}).ok());
  EXPECT_NE(table.SummaryOf("a/"), first);
  ASSERT_TRUE(table.Apply({{"a/b/c", std::nullopt}}).ok());
  EXPECT_EQ(table.SummaryOf("a/"), RecordSummary());
}

}  // namespace
}  // namespace quadraft::txn
