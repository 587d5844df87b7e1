#include "tools/cli/server/memory_limit.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace quadraft::cli {
namespace {

TEST(MemoryLimitTest, TheLeastOfTheMachinesAndItsGroups) {
  const std::filesystem::path root = std::filesystem::path(testing::TempDir()) / "memory_limit_test";
  std::filesystem::remove_all(root);
  const auto write = [&root](const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  };
  const uint64_t machine = MemoryLimit(root.string());
  EXPECT_GT(machine, 1u << 20) << "without groups";
  write("proc/self/cgroup", "0::/a/b\n");
  write("sys/fs/cgroup/a/b/memory.max", "max\n");
  EXPECT_EQ(MemoryLimit(root.string()), machine);
  write("sys/fs/cgroup/a/memory.max", "1000000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 1'000'000u) << "of the group around it";
  write("sys/fs/cgroup/a/b/memory.max", "500000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 500'000u);
  write("proc/self/cgroup", "7:cpu:/\n4:memory:/not/seen/here\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "400000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 400'000u) << "version 1, in a container";
}

TEST(MemoryLimitTest, TheSharesLeaveRoomForTheRest) {
  constexpr uint64_t kMiB = 1u << 20;
  for (uint64_t limit = 256 * kMiB; limit <= 1024 * 1024 * kMiB; limit *= 2) {
    const MemoryShares shares = ShareMemory(limit, 256 * kMiB);
    EXPECT_LE(shares.cache + shares.queries + shares.request_bodies, limit / 4 * 3) << limit / kMiB;
    EXPECT_GE(shares.queries, limit / 16) << limit / kMiB;
  }
  const MemoryShares small = ShareMemory(1024 * kMiB, 256 * kMiB);
  EXPECT_EQ(small.cache, 256 * kMiB);
  EXPECT_EQ(small.queries, 192 * kMiB);
  EXPECT_EQ(ShareMemory(1024 * kMiB, 4096 * kMiB).cache, 256 * kMiB) << "a quarter at most";
  EXPECT_GT(ShareMemory(64 * 1024 * kMiB, 256 * kMiB).queries, 28 * 1024 * kMiB) << "nearly half of a large machine";
}

}  // namespace
}  // namespace quadraft::cli
