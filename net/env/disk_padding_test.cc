#include "net/env/disk_padding.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "core/base/strings.h"
#include "net/env/event_loop.h"
#include "net/env/file_disk.h"

namespace quadraft::net {
namespace {

constexpr char kFirstSegment[] = "log/00000001.log", kSecondSegment[] = "log/00000002.log";

class PaddedLogTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
    disk_ = *FileDisk::Open(folder_, loop_);
    if (!disk_->PreallocateLog()) GTEST_SKIP() << folder_ << " is on neither ext4 nor XFS";
    ASSERT_TRUE(disk_->CreateDirectory("log").ok());
    file_ = *disk_->Open(kFirstSegment, OpenMode::kCreate);
  }

  void Commit(File& file, std::string_view bytes) {
    ASSERT_TRUE(file.Append(bytes).ok());
    bool synced = false;
    file.Sync([&synced](const Status& status) {
      EXPECT_TRUE(status.ok()) << status;
      synced = true;
    });
    while (!synced) loop_.RunOnce(seconds(1));
  }
  // Returns what a crash would leave.
  std::string Stored(std::string_view path) const {
    std::ifstream file(StrCat(folder_, "/", path), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::string folder_ = StrCat(testing::TempDir(), "/paddingXXXXXX");
  EventLoop loop_{1};
  std::unique_ptr<FileDisk> disk_;
  std::unique_ptr<File> file_;
};

TEST_F(PaddedLogTest, SmallCommitsOverwriteZerosThatNoCallerSees) {
  Commit(*file_, "one");
  Commit(*file_, "two");
  EXPECT_TRUE(Stored(kFirstSegment) == "onetwo" + std::string(kPaddingBytes - 3, '\0'));
  EXPECT_EQ(file_->size(), 6u);
  EXPECT_EQ(*disk_->FileSize(kFirstSegment), 6u);
  EXPECT_EQ(*file_->Read(2, 100), "etwo");
  EXPECT_EQ(*file_->Read(6, 100), "");
}

TEST_F(PaddedLogTest, ZerosAreRenewedOnlyWhenTheyAreUsedUp) {
  std::string all;
  int growths = 0;
  for (char letter = 'a'; all.size() < 2 * kPaddingBytes; ++letter) {
    const uintmax_t before = std::filesystem::file_size(StrCat(folder_, "/", kFirstSegment));
    const std::string record(kPaddedSyncBytesMax - 1, letter);
    Commit(*file_, record);
    all += record;
    growths += Stored(kFirstSegment).size() > before ? 1 : 0;
  }
  EXPECT_EQ(growths, 2);
  EXPECT_TRUE(Stored(kFirstSegment).starts_with(all));
}

TEST_F(PaddedLogTest, LargeCommitsAndOtherFilesGetNoZeros) {
  Commit(*file_, std::string(kPaddedSyncBytesMax + 1, 'x'));
  EXPECT_EQ(Stored(kFirstSegment).size(), kPaddedSyncBytesMax + 1);
  Commit(**disk_->Open("log/promises", OpenMode::kCreate), "vote");
  EXPECT_EQ(Stored("log/promises"), "vote");
}

// A log that waits for space ends a segment with Sync, and closes it before it begins the next.
TEST_F(PaddedLogTest, OnlyTheNewestSegmentHasZeros) {
  Commit(*file_, "one");
  file_.reset();
  file_ = *disk_->Open(kSecondSegment, OpenMode::kCreate);
  EXPECT_EQ(Stored(kFirstSegment), "one");
  Commit(*file_, "two");
  EXPECT_EQ(Stored(kSecondSegment).size(), 3 + kPaddingBytes);
}

TEST_F(PaddedLogTest, ALateSyncDoesNotPadACompleteSegment) {
  Commit(*file_, "one");
  ASSERT_TRUE(file_->Append("two").ok());
  ASSERT_TRUE(file_->SyncNow().ok());
  EXPECT_EQ(Stored(kFirstSegment), "onetwo");
  Commit(*file_, "");
  EXPECT_EQ(Stored(kFirstSegment), "onetwo");
}

TEST_F(PaddedLogTest, AppendsContinueAtATruncation) {
  Commit(*file_, "one and more");
  ASSERT_TRUE(disk_->Truncate(kFirstSegment, 3).ok());
  Commit(*file_, "two");
  EXPECT_EQ(Stored(kFirstSegment), "onetwo");
  EXPECT_EQ(file_->size(), 6u);
}

TEST_F(PaddedLogTest, ASecondHandleNeverReadsZeros) {
  Commit(*file_, "one");
  const std::unique_ptr<File> reader = *disk_->Open(kFirstSegment, OpenMode::kRead);
  Commit(*file_, "two");
  EXPECT_EQ(*reader->Read(0, 100), "onetwo");
}

TEST_F(PaddedLogTest, AStopLeavesNoZerosAndTheNextStartPadsAgain) {
  Commit(*file_, "one");
  file_.reset();
  disk_.reset();
  EXPECT_EQ(Stored(kFirstSegment), "one");
  disk_ = *FileDisk::Open(folder_, loop_);
  disk_->PreallocateLog();
  Commit(**disk_->Open(kFirstSegment, OpenMode::kAppend), "two");
  EXPECT_TRUE(Stored(kFirstSegment) == "onetwo" + std::string(kPaddingBytes, '\0'));
}

}  // namespace
}  // namespace quadraft::net
