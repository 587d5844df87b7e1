#include "store/seal/sealed_disk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/env/overlay_env.h"
#include "core/env/replace_file.h"
#include "store/kv/kv_store.h"
#include "store/seal/testing.h"

namespace quadraft::seal {
namespace {

class SealedDiskTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(bed_.TurnOn().ok()); }

  std::unique_ptr<File> Open(const std::string& path, OpenMode mode = OpenMode::kAppend) {
    return bed_.disk().Open(path, mode).value();
  }
  // Writes one frame for each piece of 100 bytes, and returns the plain bytes.
  std::string WritePieces(const std::string& path, size_t pieces) {
    std::string text = MarkedBytes(pieces * 100);
    for (size_t i = 0; i < pieces; ++i) bed_.Write(path, text.substr(i * 100, 100));
    return text;
  }
  static uint64_t StoredAt(uint64_t piece) {
    return kHeadersBytes + piece * (100 + kFrameOverheadBytes);
  }

  SealBed bed_;
};

TEST_F(SealedDiskTest, BehavesLikeAPlainFileUnderRandomOperations) {
  Random random(1, "operations");
  std::string model;
  auto file = Open("log/f");
  for (int step = 0; step < 400; ++step) {
    const uint64_t choice = random.Below(10);
    if (choice < 6) {
      const size_t to_boundary = kFrameBytes - model.size() % kFrameBytes;
      const std::string more =
          MarkedBytes(choice == 0 ? to_boundary : random.Below(choice == 1 ? 9000 : 200), step);
      ASSERT_TRUE(file->Append(more).ok());
      model += more;
    } else if (choice == 6) {
      model.resize(model.size() - random.Below(std::min<size_t>(model.size(), 3000) + 1));
      ASSERT_TRUE(bed_.disk().Truncate("log/f", model.size()).ok());
    } else if (choice == 7) {
      file.reset();
      ASSERT_EQ(bed_.disk().FileSize("log/f").value(), model.size());
      ASSERT_EQ(bed_.Read("log/f"), model);
      file = Open("log/f");
    }
    ASSERT_EQ(file->size(), model.size());
    const size_t offset = random.Below(model.size() + 10), length = random.Below(10'000);
    ASSERT_EQ(file->Read(offset, length).value(),
              model.substr(std::min(offset, model.size()), length));
  }
  EXPECT_FALSE(bed_.IsPlain("log/f"));
  EXPECT_EQ(bed_.disk().List("log").value(), std::vector<std::string>{"f"});
}

TEST_F(SealedDiskTest, AFileOfFullFramesIsOpenedWithoutAScan) {
  const std::string text = MarkedBytes(200 * kFrameBytes + 7);
  bed_.Write("state/t", text);
  EXPECT_EQ(bed_.stored().Peek("state/t").size(),
            kHeadersBytes + text.size() + 201 * kFrameOverheadBytes);
  ASSERT_TRUE(bed_.stored().MakeUnreadable("state/t", 5000, 6000).ok());
  EXPECT_EQ(Open("state/t", OpenMode::kRead)->Read(700'000, 9000).value(),
            text.substr(700'000, 9000));
}

TEST_F(SealedDiskTest, EveryFlippedBitIsNoticedOrHarmless) {
  const std::string text = WritePieces("log/f", 3);
  for (uint64_t at = 0; at < StoredAt(3); at += at < kHeadersBytes ? 13 : 1) {
    ASSERT_TRUE(bed_.stored().FlipBit("log/f", at, at % 8).ok());
    if (at < kHeadersBytes) {
      EXPECT_EQ(bed_.Read("log/f"), text) << at;
    } else {
      EXPECT_EQ(bed_.Read("log/f"), "DATA_LOSS") << at;
      const size_t piece = (at - kHeadersBytes) / (100 + kFrameOverheadBytes);
      std::string expected = text;
      // The zeros of a bad tail are as many as its stored bytes.
      expected.replace(piece * 100, 100, piece == 2 ? 100 + kFrameOverheadBytes : 100, '\0');
      EXPECT_EQ(ReadForRecovery(bed_.disk(), "log/f").value(), expected) << at;
    }
    ASSERT_TRUE(bed_.stored().FlipBit("log/f", at, at % 8).ok());
  }
}

TEST_F(SealedDiskTest, WithoutASoundHeaderAllFramesAreBad) {
  WritePieces("log/f", 2);
  ASSERT_TRUE(bed_.stored().FlipBit("log/f", 30, 0).ok());
  ASSERT_TRUE(bed_.stored().FlipBit("log/f", kHeaderSectorBytes + 30, 0).ok());
  EXPECT_EQ(bed_.Read("log/f"), "DATA_LOSS");
  EXPECT_EQ(ReadForRecovery(bed_.disk(), "log/f").value(), std::string(StoredAt(2), '\0'));
  ASSERT_TRUE(bed_.disk().Truncate("log/f", 0).ok());
  bed_.Write("log/f", "anew");
  EXPECT_EQ(bed_.Read("log/f"), "anew");
}

TEST_F(SealedDiskTest, AnotherFilesHeaderInOneSectorIsIgnored) {
  const std::string text = WritePieces("log/f", 2);
  WritePieces("log/g", 1);
  const std::string sector = bed_.stored().Peek("log/g").substr(0, kHeaderSectorBytes);
  ASSERT_TRUE(bed_.stored().Overwrite("log/f", 0, sector).ok());
  EXPECT_EQ(bed_.Read("log/f"), text);
}

TEST_F(SealedDiskTest, AReadThatLiesIsNeverTakenForDamage) {
  const std::string text = WritePieces("log/f", 5);
  for (uint64_t read = 1; read < 8; ++read) {
    for (const bool misdirects : {false, true}) {
      misdirects ? bed_.stored().MisdirectNthRead(read) : bed_.stored().FlipNthRead(read);
      const StatusOr<std::string> bytes = ReadForRecovery(bed_.disk(), "log/f");
      EXPECT_TRUE(bytes.ok() ? *bytes == text : absl::IsUnavailable(bytes.status())) << read;
    }
  }
  EXPECT_GE(bed_.stored().lies(), 6U);
}

TEST_F(SealedDiskTest, AFullDiskLeavesWholeFrames) {
  const std::string text = MarkedBytes(3 * kFrameBytes);
  for (const uint64_t room : {1, 700, 1030, 5000, 5156, 9000, 9400}) {
    auto file = Open("log/f", OpenMode::kCreate);
    bed_.stored().set_capacity_bytes(bed_.stored().used_bytes() + room);
    ASSERT_TRUE(absl::IsResourceExhausted(file->Append(text)));
    EXPECT_EQ(file->size(), room < 5156 ? 0 : (room < 9288 ? 1 : 2) * kFrameBytes) << room;
    bed_.stored().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes);
    ASSERT_TRUE(file->Append(text.substr(file->size())).ok());
    file.reset();
    EXPECT_EQ(bed_.Read("log/f"), text) << room;
  }
}

TEST_F(SealedDiskTest, ABadTailMustBeTruncatedBeforeAnAppend) {
  const std::string text = WritePieces("log/f", 2);
  ASSERT_TRUE(bed_.stored().CutFile("log/f", StoredAt(2) - 5).ok());
  const auto file = Open("log/f");
  EXPECT_TRUE(absl::IsDataLoss(file->Append("more")));
  ASSERT_TRUE(bed_.disk().Truncate("log/f", 100).ok());
  ASSERT_TRUE(file->Append("more").ok());
  EXPECT_EQ(bed_.Read("log/f"), text.substr(0, 100) + "more");
}

TEST_F(SealedDiskTest, HandlesFollowRenamesAndOutliveNames) {
  const auto file = ReplaceFile(bed_.disk(), "log", "log/f", "one").value();
  const auto reader = Open("log/f", OpenMode::kRead);
  ASSERT_TRUE(file->Append(" two").ok());
  EXPECT_EQ(reader->Read(0, 100).value(), "one two");
  EXPECT_TRUE(absl::IsFailedPrecondition(reader->Append("x")));
  ASSERT_TRUE(ReplaceFile(bed_.disk(), "log", "log/f", "other").ok());
  ASSERT_TRUE(file->Append(" three").ok());
  EXPECT_EQ(reader->Read(0, 100).value(), "one two three");
  EXPECT_EQ(bed_.Read("log/f"), "other");
}

TEST_F(SealedDiskTest, OnlyListedFilesStayPlain) {
  for (const char* const path :
       {"cluster-name", "log/shards", "log/identity", "audit/a", "spill/1"})
    bed_.Write(path, MarkedBytes(100));
  EXPECT_TRUE(bed_.IsPlain("cluster-name") && bed_.IsPlain("log/shards"));
  EXPECT_FALSE(bed_.IsPlain("log/identity") || bed_.IsPlain("audit/a") || bed_.IsPlain("spill/1"));
  ASSERT_TRUE(bed_.disk().CreateDirectory("other").ok());
  EXPECT_TRUE(absl::IsInvalidArgument(bed_.disk().Open("other/f", OpenMode::kCreate).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(bed_.disk().Rename("spill/1", "log/1")));
  ASSERT_TRUE(bed_.Start().ok());
  EXPECT_EQ(bed_.Read("spill/1"), "DATA_LOSS") << "its key was never stored";
}

TEST_F(SealedDiskTest, AnOverlayPassesRecoveriesOn) {
  const std::string text = WritePieces("log/f", 2);
  ASSERT_TRUE(bed_.stored().FlipBit("log/f", StoredAt(0) + 50, 0).ok());
  OverlayEnv overlay(bed_);
  EXPECT_EQ(FrameBytesOf(overlay.disk()), kFrameBytes);
  EXPECT_EQ(ReadForRecovery(overlay.disk(), "log/f").value(),
            std::string(100, '\0') + text.substr(100));
}

TEST_F(SealedDiskTest, AReaderFollowsTheAppendsOfAnotherProcess) {
  const std::string text = WritePieces("audit/f", 3), whole = bed_.stored().Peek("audit/f");
  bed_.Forge("audit/g", whole.substr(0, StoredAt(1) + 50));
  const FileKeys keys = bed_.folder().keyring()->ForFiles();
  StoredFile reader = StoredFile::Open(bed_.below(), "audit/g", OpenMode::kRead, keys).value();
  const auto rest = bed_.stored().Open("audit/g", OpenMode::kAppend).value();
  ASSERT_TRUE(rest->Append(whole.substr(StoredAt(1) + 50)).ok());
  ASSERT_TRUE(reader.FollowAppends().ok());
  EXPECT_EQ(reader.PlanRead(0, 1000)->Run(BadFrames::kFail).value(), text);
}

TEST_F(SealedDiskTest, LevelDbWritesTablesOfFullFrames) {
  store::KvOptions options = store::KvOptions::Small();
  options.write_buffer_bytes = 64 << 10;
  {
    const auto kv = store::KvStore::Open(bed_, "state", options).value();
    for (uint64_t i = 0; i < 60; ++i) {
      store::KvBatch batch;
      batch.Put(StrCat("key", i), bed_.Secret(3000));
      ASSERT_TRUE(kv->Write(&batch, /*sync=*/false).ok());
      bed_.below().RunUntilIdle();
    }
    ASSERT_TRUE(kv->Sync().ok());
  }
  int tables = 0;
  const std::vector<std::string> paths = DurableFilesIn(bed_.disk(), "state").value();
  for (const std::string& path : paths) {
    if (!path.ends_with(".ldb")) continue;
    ++tables;
    const uint64_t size = bed_.disk().FileSize(path).value();
    EXPECT_EQ(bed_.stored().Peek(path).size(),
              kHeadersBytes + size + FrameCount(0, size) * kFrameOverheadBytes);
  }
  EXPECT_GT(tables, 0);
  bed_.Crash();
  ASSERT_TRUE(bed_.Start().ok());
  EXPECT_TRUE(store::KvStore::Open(bed_, "state", options).ok());
}

TEST(PlainDiskTest, AUsersTextCannotPassForAHeader) {
  SealBed bed;
  const std::string header = EncodeHeaders({.key = 77, .salt = std::string(kSaltBytes, 's')});
  const std::string text = MarkedBytes(kHeaderSectorBytes) + header;
  bed.Write("log/f", text);
  ASSERT_TRUE(bed.Rotate().ok());
  ASSERT_TRUE(bed.Start().ok());
  ASSERT_TRUE(bed.SweepToEnd().ok());
  EXPECT_EQ(bed.Read("log/f"), text);
}

}  // namespace
}  // namespace quadraft::seal
