#include "core/shard/subject_table.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/shard/partitioner.h"

namespace quadraft {
namespace {

std::string NumberedSubject(size_t number) {
  return rdf::EncodeTerm(rdf::Term::Iri(StrCat("urn:person:", number)));
}

std::vector<SubjectTable::Entry> NumberedEntries(size_t count, uint32_t groups) {
  std::vector<SubjectTable::Entry> entries;
  entries.reserve(count);
  for (size_t i = 0; i < count; ++i)
    entries.push_back({SubjectTable::KeyOf(NumberedSubject(i)), static_cast<uint32_t>(i % groups)});
  return entries;
}

TEST(SubjectTableTest, EveryEntryKeepsItsGroupThroughTheEncoding) {
  for (size_t count = 0; count < 30'000; count += 1 + count / 4) {
    for (const uint32_t groups : {2u, 3u, 48u, SubjectTable::kGroupsMax}) {
      const std::vector<SubjectTable::Entry> entries = NumberedEntries(count, groups);
      const std::string bytes = SubjectTable::Build(groups, entries).value().Encode();
      const SubjectTable table = SubjectTable::Decode(groups, bytes).value();
      for (const auto& [key, group] : entries) ASSERT_EQ(table.GroupOf(key), group) << count;
    }
  }
}

TEST(SubjectTableTest, LargeTableTakesLittleMoreThanTheBitsOfItsGroups) {
  constexpr size_t kEntries = 200'000;
  const size_t bytes = SubjectTable::Build(48, NumberedEntries(kEntries, 48))->Encode().size();
  EXPECT_LT(bytes * 8, kEntries * 6 * 5 / 4);
  const size_t fitting = SubjectTable::EntriesWithin(48, 10'000);
  EXPECT_GT(fitting, 7000u);
  EXPECT_LE(SubjectTable::Build(48, NumberedEntries(fitting, 48))->Encode().size(), 10'000u);
}

TEST(SubjectTableTest, UnknownSubjectsSpreadEvenlyEvenIfAllEntriesShareAGroup) {
  for (const size_t count : {0, 5, 5000}) {
    const SubjectTable table = SubjectTable::Build(12, NumberedEntries(count, 1)).value();
    std::vector<int> subjects(12);
    for (size_t i = 0; i < 48'000; ++i)
      ++subjects[table.GroupOf(SubjectTable::KeyOf(NumberedSubject(count + i)))];
    EXPECT_GT(std::ranges::min(subjects), 3750) << count;
    EXPECT_LT(std::ranges::max(subjects), 4250) << count;
  }
}

TEST(SubjectTableTest, OrderOfEntriesDoesNotMatter) {
  std::vector<SubjectTable::Entry> entries = NumberedEntries(1000, 7);
  const std::string bytes = SubjectTable::Build(7, entries)->Encode();
  std::ranges::reverse(entries);
  EXPECT_EQ(SubjectTable::Build(7, entries)->Encode(), bytes);
}

TEST(SubjectTableTest, BadEntriesAndBytesAreRefused) {
  EXPECT_TRUE(absl::IsInvalidArgument(SubjectTable::Build(1, {}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(SubjectTable::Build(4, {{1, 4}}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(SubjectTable::Build(4, {{1, 0}, {1, 1}}).status()));
  const std::string bytes = SubjectTable::Build(8, NumberedEntries(100, 8))->Encode();
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(SubjectTable::Decode(8, bytes.substr(0, size)).ok()) << size;
  for (const uint32_t groups : {0u, 4u, 5u, 9u})
    EXPECT_FALSE(SubjectTable::Decode(groups, bytes).ok()) << groups;
  // Whatever a damaged head says, a table that is accepted stays within its cells and groups.
  for (size_t change = 0; change < size_t{3} * 256; ++change) {
    std::string damaged = bytes;
    damaged[change / 256] = static_cast<char>(change);
    const StatusOr<SubjectTable> table = SubjectTable::Decode(8, damaged);
    EXPECT_LT(table.ok() ? table->GroupOf(change) : 0, 8u);
  }
}

TEST(SubjectTableTest, PartitionerPutsEachGroupIntoItsBucketsAndNamesNoSubject) {
  const PartitionPlan plan{.kind = PartitionPlan::Kind::kSubjects,
                           .subjects = SubjectTable::Build(12, NumberedEntries(600, 12)).value()};
  const Partitioner partitioner = Partitioner::Parse(EncodePartitionPlan(plan)).value();
  EXPECT_TRUE(partitioner.groups_subjects());
  EXPECT_EQ(partitioner.encoded().find("urn:"), std::string::npos);
  EXPECT_EQ(partitioner.Redacted(), partitioner);
  for (size_t i = 0; i < 600; ++i) {
    const uint32_t position = partitioner.PositionOfEncoded(NumberedSubject(i));
    EXPECT_TRUE(EvenBucketRange(i % 12, 12).Contains(position)) << i;
  }
}

TEST(SubjectTableTest, PlanWithATableHasItsOwnLimit) {
  const auto parse = [](size_t cell_bytes) {
    std::string bytes(2, '\0');
    PutVarint(&bytes, cell_bytes);
    bytes.append(cell_bytes, '\0');
    return Partitioner::Parse(EncodePartitionPlan(
        {.kind = PartitionPlan::Kind::kSubjects, .subjects = *SubjectTable::Decode(256, bytes)}));
  };
  EXPECT_TRUE(parse(PartitionPlan::kTableBytesMax - 16).ok());
  EXPECT_NE(Message(parse(PartitionPlan::kTableBytesMax).status()).find("the limit is"),
            std::string::npos);
}

}  // namespace
}  // namespace quadraft
