#include "store/backup/chain_reader.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/backup/increment_maker.h"

namespace quadraft::store {
namespace {

constexpr Timestamp kIncrementSince{10};
constexpr BackupTime kIncrementBegin{1000, LogIndex{10}}, kIncrementEnd{20'000, LogIndex{40}};

rdf::Quad QuadAbout(std::string_view name) {
  return {rdf::Term::Iri(StrCat("urn:", name)), rdf::Term::Iri("urn:p"), rdf::Term::Iri("urn:o"),
          rdf::Term::DefaultGraph()};
}

std::string ToggleChunk(uint32_t through, std::string_view name, bool there, Toggles toggles) {
  SnapshotVersions versions{.changes = {.through = through}, .since = kIncrementSince};
  (there ? versions.changes.writes.inserts : versions.changes.writes.deletes) = {QuadAbout(name)};
  (there ? versions.of_inserts : versions.of_deletes) = {std::move(toggles)};
  return EncodeSnapshotChunk({0, std::move(versions)});
}

// In this increment "old" goes at 12, and "new" comes at 30.
class IncrementTest : public testing::Test {
 protected:
  void Add(BackupRecordKind kind, std::string_view bytes) {
    PutBackupRecord(&stream_, {kind, bytes});
  }

  void SetUp() override {
    Add(BackupRecordKind::kStream,
        EncodeBackupStream({kIncrementEnd.index, RaftTerm{1}, kIncrementEnd.unix_ms, 2, "c"}));
    Add(BackupRecordKind::kIncrement,
        EncodeIncrementHead({kIncrementSince, 1, rdf::QuadFingerprint(QuadAbout("new"))}));
    Add(BackupRecordKind::kChunk, ToggleChunk(7, "old", false, {12}));
    // A resumed reading repeats the bucket that was not complete.
    Add(BackupRecordKind::kChunk, ToggleChunk(7, "old", false, {12}));
    Add(BackupRecordKind::kChunk, ToggleChunk(100, "new", true, {30}));
  }

  StatusOr<RestoredMoment> Find(const BackupTime& wanted) {
    const auto times = [] {
      return std::vector<BackupTime>{
          {1200, LogIndex{11}}, {1400, LogIndex{13}}, {9000, LogIndex{20}}, {15'000, LogIndex{35}}};
    };
    IncrementMaker maker({.since = kIncrementSince, .times = times, .piece_bytes = 1});
    QR_RETURN_IF_ERROR(maker.Feed(stream_));
    MomentFinder finder(kIncrementBegin, wanted);
    while (const auto piece = maker.Take()) {
      const std::string records = *DecodeBackupPiece(piece->bytes, piece->number);
      std::string_view rest = records;
      for (BackupRecord record; *GetBackupRecord(&rest, &record);)
        QR_RETURN_IF_ERROR(finder.Add(record));
    }
    return finder.Result();
  }
  StatusOr<RestoredMoment> AtIndex(uint64_t index) {
    return Find({MomentFinder::kNewest.unix_ms, LogIndex(index)});
  }
  StatusOr<RestoredMoment> AtTime(int64_t unix_ms) {
    return Find({unix_ms, MomentFinder::kNewest.index});
  }

  std::string stream_;
};

TEST_F(IncrementTest, TakesBackTheLaterTogglesOnce) {
  EXPECT_EQ(AtIndex(11)->content, (ContentSum{rdf::QuadFingerprint(QuadAbout("old")), 1}));
  EXPECT_EQ(AtIndex(12)->content, ContentSum());
  EXPECT_EQ(AtIndex(30)->content, (ContentSum{rdf::QuadFingerprint(QuadAbout("new")), 1}));
  EXPECT_EQ(Find(MomentFinder::kNewest)->at, Timestamp{40});
}

TEST(ChainReaderTest, TakesTheMetadataFromBeforeTheMomentUnlessTheLaterIsNearer) {
  for (const bool later : {false, true}) {
    ChainReader reader({.at = Timestamp{20}, .takes_later_metadata = later}, {{}, {}});
    for (const size_t link : {0, 1}) {
      const BackupTime end = link == 0 ? kIncrementBegin : kIncrementEnd;
      const std::string stream = EncodeBackupStream({end.index, RaftTerm{1}, end.unix_ms, 2, "c"});
      ASSERT_TRUE(reader.Add(link, {BackupRecordKind::kStream, stream}).ok());
      const std::string user =
          txn::RecordTable::Encode({link == 0 ? "user/eve" : "user/ann", "{}"});
      const std::string chunk = EncodeSnapshotChunk({0, SnapshotRecords{{user}}});
      ASSERT_TRUE(reader.Add(link, {BackupRecordKind::kChunk, chunk}).ok());
    }
    const std::vector<std::string> chunks = reader.LastChunks().value();
    const auto records = std::get<SnapshotRecords>(DecodeSnapshotChunk(chunks.at(0))->content);
    EXPECT_EQ(records.encoded, std::vector<std::string>{txn::RecordTable::Encode(
                                   {later ? "user/ann" : "user/eve", "{}"})});
  }
}

TEST_F(IncrementTest, TimeStandsForTheLastKnownOneUnlessUpdatesMayBeMissed) {
  EXPECT_EQ(AtTime(1100)->at, Timestamp{10});
  EXPECT_EQ(AtTime(1399)->at, Timestamp{11});
  EXPECT_EQ(AtTime(8000)->at, Timestamp{13});
  EXPECT_EQ(AtTime(10'000)->at, Timestamp{20});
  const Status uncertain = AtTime(14'000).status();
  EXPECT_TRUE(absl::IsFailedPrecondition(uncertain));
  EXPECT_NE(Message(uncertain).find("--to-index 20"), std::string::npos);
}

TEST_F(IncrementTest, IndexBetweenDistantTimesNamesBoth) {
  EXPECT_EQ(AtIndex(30)->unix_ms, 9000);
  EXPECT_EQ(AtIndex(30)->before_unix_ms, 15'000);
  EXPECT_EQ(AtIndex(20)->before_unix_ms, 0);
  EXPECT_EQ(AtIndex(12)->before_unix_ms, 0);
  EXPECT_EQ(AtIndex(40)->before_unix_ms, 0);
}

TEST_F(IncrementTest, CopiedBucketsAreAGap) {
  Add(BackupRecordKind::kChunk, EncodeSnapshotChunk({0, SnapshotChanges{.through = 200}}));
  EXPECT_TRUE(absl::IsFailedPrecondition(AtIndex(20).status()));
  EXPECT_TRUE(AtIndex(40).ok());

  IncrementMaker maker({.since = kIncrementSince, .piece_bytes = 1});
  ASSERT_TRUE(maker.Feed(stream_).ok());
  const IncrementProgress progress = maker.progress().value_or(IncrementProgress());
  EXPECT_EQ(progress.copied, (std::vector<BucketRange>{{100, 200}}));
  EXPECT_EQ(*DecodeIncrementProgress(EncodeIncrementProgress(progress)), progress);
  EXPECT_EQ(IncrementMaker({.stored = progress}).Query(), "cluster=c&since=10&until=40&bucket=200");
}

TEST_F(IncrementTest, MakerRefusesBucketsOutOfOrderAndReportsFailures) {
  std::string failure = stream_;
  PutBackupRecord(&failure, {BackupRecordKind::kFailure, EncodeBackupFailure(NotFound("gone"))});
  EXPECT_EQ(IncrementMaker({.since = kIncrementSince}).Feed(failure), NotFound("gone"));
  EXPECT_TRUE(absl::IsDataLoss(IncrementMaker({.since = Timestamp{9}}).Feed(stream_)));
  Add(BackupRecordKind::kChunk, ToggleChunk(99, "new", true, {30}));
  EXPECT_TRUE(absl::IsDataLoss(IncrementMaker({.since = kIncrementSince}).Feed(stream_)));
}

}  // namespace
}  // namespace quadraft::store
