#include "node/restore/record_versions.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "node/backup/portable_records.h"
#include "node/cluster/dataset_records.h"
#include "node/restore/moment_records.h"

namespace quadraft::node {
namespace {

class RecordVersionsTest : public testing::Test {
 protected:
  // An increment has this record.
  static txn::RecordTable BackedUp(txn::RecordTable records) {
    EXPECT_TRUE(records.Apply({{RecordVersionName(Timestamp(), ""), ""}}).ok());
    return records;
  }

  void Change(uint64_t at, std::vector<txn::RecordChange> changes) {
    const auto versions = VersionsFor(records_, changes, Timestamp(at));
    changes.insert(changes.end(), versions.begin(), versions.end());
    ASSERT_TRUE(records_.Apply(changes).ok());
  }

  std::string ValueAt(uint64_t at, const std::string& name) const {
    const auto changes = ChangesUpTo(Timestamp(at), earlier_, BackedUp(records_));
    if (!changes) return "unknown";
    txn::RecordTable restored = earlier_;
    EXPECT_TRUE(restored.Apply(*changes).ok());
    return restored.Find(name) == nullptr ? "absent" : *restored.Find(name);
  }

  txn::RecordTable earlier_ = BackedUp({}), records_;
};

TEST_F(RecordVersionsTest, AChangeHoldsAboveItsTimestamp) {
  Change(9, {{"prefix/a", ""}, {"user/kim", "secret"}});
  Change(20, {{"prefix/a", "second"}});
  Change(100, {{"prefix/a", std::nullopt}});
  EXPECT_EQ(ValueAt(9, "prefix/a"), "absent");
  EXPECT_EQ(ValueAt(10, "prefix/a"), "");
  EXPECT_EQ(ValueAt(100, "prefix/a"), "second");
  EXPECT_EQ(ValueAt(101, "prefix/a"), "absent");
  EXPECT_EQ(ValueAt(101, "user/kim"), "absent");
  EXPECT_EQ(records_.SummaryOf(kRecordVersions).count, 3u);
}

TEST_F(RecordVersionsTest, AnOvertakenChangeStaysWholeAndInOrder) {
  Change(20, {{"prefix/a", "first"}});
  Change(10, {{"prefix/a", "second"}, {"prefix/b", "second"}});
  for (const char* const name : {"prefix/a", "prefix/b"}) {
    for (const uint64_t at : {10u, 20u}) EXPECT_EQ(ValueAt(at, name), "absent");
    EXPECT_EQ(ValueAt(21, name), "second");
  }
}

TEST_F(RecordVersionsTest, EachLimitLeavesAGap) {
  const std::string large(kRecordVersionBytesMax / 20, 'x');
  for (uint64_t at = 1; at <= 40; ++at) Change(at, {{"prefix/a", StrCat(at, large)}});
  EXPECT_EQ(ValueAt(21, "prefix/a"), "unknown");
  EXPECT_EQ(ValueAt(22, "prefix/a").substr(0, 3), "21x");
  EXPECT_EQ(records_.SummaryOf(kRecordVersions).count, 20u);

  Change(50, {{"prefix/b", std::string(txn::kRecordBytesMax - 10, 'x')}});
  Change(60, {{"prefix/b", "short"}});
  EXPECT_EQ(ValueAt(60, "prefix/b"), "unknown");
  EXPECT_EQ(ValueAt(61, "prefix/b"), "short");

  std::vector<txn::RecordChange> many(kRecordVersionsMax + 1);
  for (size_t i = 0; i < many.size(); ++i) many[i] = {StrCat("prefix/", i), "new"};
  Change(70, many);
  EXPECT_EQ(ValueAt(70, "prefix/0"), "unknown");
  EXPECT_EQ(records_.SummaryOf(kRecordVersions).count, 1u);
}

TEST_F(RecordVersionsTest, TheQuadsDecideAfterABackupOfAnOlderProgram) {
  const DatasetRecord filled{std::string(rdf::kDatasetIdBytes, 'a')},
      empty{std::string(rdf::kDatasetIdBytes, 'b')};
  Change(10, {{"dataset/named/filled", filled.Encode()}, {"dataset/named/empty", empty.Encode()}});
  MomentRecords chooser(Timestamp(20));
  chooser.NoteQuad(
      {"", "", "", rdf::EncodeTerm(rdf::StoredGraph(filled.id, rdf::Term::Iri("a:")))});
  const std::vector<txn::RecordChange> expected = {{"dataset/named/filled", filled.Encode()}};
  EXPECT_EQ(chooser.Choose({}, BackedUp(records_)), expected);
  EXPECT_EQ(chooser.uncertain(), std::set<std::string>{"the dataset empty"});
  // They also decide for a transaction that has begun before its dataset was created.
  MomentRecords early(Timestamp(9));
  early.NoteQuad({"", "", "", rdf::EncodeTerm(rdf::StoredGraph(filled.id, rdf::Term::Iri("a:")))});
  EXPECT_EQ(early.Choose(earlier_, BackedUp(records_)), expected);
}

TEST_F(RecordVersionsTest, ChangedDefinitionsAreUncertainAfterABackupOfAnOlderProgram) {
  Change(10, {{"setting/entailment", "rdfs"},
              {"setting/query-timeout", "9"},
              {"prefix/a", "urn:a:"},
              {"index/named/labels", "text"}});
  MomentRecords chooser(Timestamp(20));
  EXPECT_TRUE(chooser.Choose({}, BackedUp(records_)).empty());
  const std::set<std::string> expected = {"the setting entailment", "a stored prefix", "an index"};
  EXPECT_EQ(chooser.uncertain(), expected);
}

}  // namespace
}  // namespace quadraft::node
