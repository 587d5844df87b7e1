#include "store/backup/piece_maker.h"

#include <gtest/gtest.h>

#include <string>

#include "store/read/term_id.h"

namespace quadraft::store {
namespace {

std::string BackupStreamThrough(Place through, bool has_start) {
  std::string stream;
  PutBackupRecord(&stream, {BackupRecordKind::kStream,
                            EncodeBackupStream({LogIndex{1}, RaftTerm{1}, 1000, 1, "c"})});
  if (has_start) {
    PutBackupRecord(&stream,
                    {BackupRecordKind::kChunk, EncodeSnapshotChunk({0, SnapshotStart{NoBase()}})});
  }
  PutBackupRecord(&stream, {BackupRecordKind::kChunk,
                            EncodeSnapshotChunk({1, SnapshotChanges{.through = through}})});
  return stream;
}

double ShareThrough(Place through) {
  PieceMaker maker(0);
  EXPECT_EQ(maker.Feed(BackupStreamThrough(through, /*has_start=*/true)), OkStatus());
  return maker.share_done();
}

TEST(PieceMakerTest, RefusesQuadsBeforeTheStart) {
  EXPECT_TRUE(absl::IsDataLoss(PieceMaker(0).Feed(BackupStreamThrough(1, /*has_start=*/false))));
}

TEST(PieceMakerTest, TheShareRisesFromZeroToOneOverTheBucketsOfIris) {
  const Place first = PlaceOf(MakeTermId(IdTag::kIri, 0).value());
  EXPECT_EQ(ShareThrough(0), 0);
  EXPECT_EQ(ShareThrough(first), 0);
  EXPECT_EQ(ShareThrough(first + kBucketCount / 4), 0.25);
  EXPECT_EQ(ShareThrough(first + kBucketCount), 1);
  EXPECT_EQ(ShareThrough(kPlaceEnd), 1);
}

}  // namespace
}  // namespace quadraft::store
