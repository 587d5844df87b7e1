#include "store/log/patient_disk.h"

#include <gtest/gtest.h>

#include <string>

#include "core/env/disk_room.h"
#include "core/env/read_file.h"
#include "core/env/replace_file.h"
#include "sim/world/world.h"
#include "store/log/write_ahead_log.h"

namespace quadraft::store {
namespace {

constexpr NodeId kNode{1};

struct PatientDiskTest : testing::Test {
  struct Writer : sim::Program {
    explicit Writer(Env& env)
        : env(env), disk(env, /*leaves_part=*/0), greedy(env, /*leaves_part=*/4) {}
    Env& env;
    PatientDisk disk, greedy;
  };
  PatientDiskTest() {
    world
        .AddProcess(kNode, "n1",
                    [this](Env& env) {
                      auto made = std::make_unique<Writer>(env);
                      writer = made.get();
                      return made;
                    })
        .Start();
    world.RunFor(milliseconds(1));
  }
  PatientDisk& disk() { return writer->disk; }
  sim::SimDisk& real() { return world.process(kNode).disk(); }
  void LeaveOnly(uint64_t bytes) { real().set_capacity_bytes(real().used_bytes() + bytes); }
  void MakeRoom() { real().set_capacity_bytes(sim::SimDiskOptions().capacity_bytes); }
  std::unique_ptr<File> Create(std::string_view path) {
    auto file = disk().Open(path, OpenMode::kCreate);
    EXPECT_TRUE(file.ok()) << file.status();
    return *std::move(file);
  }

  sim::World world{1};
  Writer* writer = nullptr;
};

TEST_F(PatientDiskTest, WhatFindsNoSpaceIsReadAtOnceAndWrittenLater) {
  const auto file = Create("a");
  ASSERT_TRUE(file->Append("0123").ok());
  LeaveOnly(3);
  ASSERT_TRUE(file->Append("456789").ok());
  ASSERT_TRUE(file->Append("abc").ok());
  EXPECT_TRUE(disk().waits());
  EXPECT_EQ(real().Peek("a"), "0123456") << "a part fits";
  EXPECT_EQ(file->size(), 13u);
  EXPECT_EQ(*file->Read(0, 100), "0123456789abc");
  EXPECT_EQ(*file->Read(5, 4), "5678");
  EXPECT_EQ(*file->Read(9, 2), "9a");
  EXPECT_EQ(*file->Read(13, 5), "");
  world.RunFor(seconds(5));
  EXPECT_EQ(real().Peek("a"), "0123456");
  LeaveOnly(4);
  world.RunFor(seconds(1));
  EXPECT_EQ(real().Peek("a"), "0123456789a");
  EXPECT_EQ(*file->Read(0, 100), "0123456789abc");
  MakeRoom();
  world.RunFor(seconds(1));
  EXPECT_FALSE(disk().waits());
  EXPECT_EQ(real().Peek("a"), "0123456789abc");
  ASSERT_TRUE(file->Append("d").ok());
  EXPECT_EQ(real().Peek("a"), "0123456789abcd");
  EXPECT_EQ(*file->Read(0, 100), "0123456789abcd");
}

TEST_F(PatientDiskTest, ASyncIsDoneOnceItIsDurable) {
  const auto file = Create("a");
  LeaveOnly(0);
  ASSERT_TRUE(file->Append("x").ok());
  std::string order;
  file->Sync([&](const Status& status) { order += status.ok() ? "a" : "!"; });
  const auto other = Create("b");  // Not even a name fits.
  ASSERT_TRUE(other->Append("y").ok());
  ASSERT_TRUE(other->SyncNow().ok()) << "in order, not now";
  ASSERT_TRUE(disk().SyncDirectory("").ok());
  disk().WhenWritten([&](const Status& status) {
    order += status.ok() ? "b" : "!";
    EXPECT_FALSE(real().DurableFiles().empty());
  });
  world.RunFor(seconds(10));
  EXPECT_EQ(order, "");
  EXPECT_FALSE(real().Exists("b"));
  MakeRoom();
  world.RunFor(seconds(1));
  EXPECT_EQ(order, "ab");
  world.process(kNode).Crash(sim::CrashKind::kPower);
  EXPECT_EQ(real().Peek("a"), "x");
  EXPECT_EQ(real().Peek("b"), "y");
}

// The old file is there until the whole new one can be.
TEST_F(PatientDiskTest, AtEachMomentTheDiskIsAsACrashCouldHaveLeftIt) {
  ASSERT_TRUE(ReplaceFile(disk(), "", "current", "old").ok());
  const auto table = Create("table");
  ASSERT_TRUE(table->Append("rows").ok());
  LeaveOnly(2);
  ASSERT_TRUE(ReplaceFile(disk(), "", "current", "new!").ok());
  ASSERT_TRUE(disk().Remove("table").ok());
  ASSERT_TRUE(disk().Remove("table").ok()) << "it is still in the list";
  world.RunFor(seconds(1));
  EXPECT_EQ(real().Peek("current"), "old");
  EXPECT_EQ(real().Peek("table"), "rows");
  EXPECT_EQ(*table->Read(0, 9), "rows");
  MakeRoom();
  world.RunFor(seconds(1));
  EXPECT_FALSE(disk().waits());
  EXPECT_EQ(real().Peek("current"), "new!");
  EXPECT_FALSE(real().Exists("table"));
}

TEST_F(PatientDiskTest, APartOfTheReserveIsForOthers) {
  ASSERT_TRUE(real().KeepReserve(kReserveBytesMax).ok());
  const auto own = Create("log");
  auto file = writer->greedy.Open("table", OpenMode::kCreate);
  ASSERT_TRUE(file.ok());
  LeaveOnly(kReserveBytesMax / 4 + 5);
  ASSERT_TRUE((*file)->Append("12345").ok());
  EXPECT_FALSE(writer->greedy.waits());
  ASSERT_TRUE((*file)->Append("6").ok());
  EXPECT_TRUE(writer->greedy.waits());
  ASSERT_TRUE(own->Append("a vote").ok());
  EXPECT_FALSE(disk().waits());
  EXPECT_EQ(real().Peek("log"), "a vote");
}

TEST_F(PatientDiskTest, AnotherErrorIsFinalForAllThatWaits) {
  const auto file = Create("a");
  LeaveOnly(0);
  ASSERT_TRUE(file->Append("x").ok());
  Status synced, told;
  file->Sync([&](const Status& status) { synced = status; });
  disk().WhenWritten([&](const Status& status) { told = status; });
  real().FailNth(sim::kDiskAppend, 1);
  world.RunFor(seconds(1));
  EXPECT_TRUE(absl::IsUnavailable(synced)) << synced;
  EXPECT_TRUE(absl::IsUnavailable(told)) << told;
  MakeRoom();
  EXPECT_TRUE(absl::IsUnavailable(file->Append("y")));
  EXPECT_TRUE(absl::IsUnavailable(disk().Open("b", OpenMode::kCreate).status()));
  EXPECT_EQ(*file->Read(0, 9), "x") << "reads go on";
}

TEST_F(PatientDiskTest, MemoryHasABound) {
  const auto file = Create("a");
  LeaveOnly(0);
  const std::string much(kWaitingBytesMax / 4, 'x');
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(file->Append(much).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(file->Append("y")));
}

TEST_F(PatientDiskTest, LogsDurablePositionExcludesWhatWaitsForSpace) {
  const auto log = *WriteAheadLog::Open(writer->env, "log", {.segment_bytes = 4096});
  const auto append = [&](uint64_t index) {
    const raft::Entry entry{RaftTerm{1}, LogIndex{index}, raft::EntryKind::kNormal,
                            std::make_shared<const std::string>(500, 'x')};
    ASSERT_TRUE(log->Append(GroupId{1}, {&entry, 1}).ok());
    log->Sync([](const Status&) {});
    world.RunFor(seconds(1));
  };
  append(1);
  const uint64_t before = log->durable_position();
  EXPECT_GT(before, 0u);
  LeaveOnly(0);
  // These fill more than two segments.
  for (uint64_t index = 2; index <= 21; ++index) append(index);
  EXPECT_EQ(log->durable_position(), before);
  MakeRoom();
  world.RunFor(seconds(5));
  EXPECT_GE(log->durable_position(), before + 20);
}

}  // namespace
}  // namespace quadraft::store
