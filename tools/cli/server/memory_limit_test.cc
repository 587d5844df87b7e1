#include "tools/cli/server/memory_limit.h"

#include <algorithm>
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
  write("sys/fs/cgroup/a/b/memory.high", "max\n");
  write("sys/fs/cgroup/a/memory.high", "600000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 500'000u);
  write("sys/fs/cgroup/a/b/memory.high", "450000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 450'000u) << "the kernel throttles above memory.high";
  write("proc/self/cgroup", "7:cpu:/\n4:memory:/not/seen/here\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "400000\n");
  EXPECT_EQ(MemoryLimit(root.string()), 400'000u) << "version 1, in a container";
}

TEST(MemoryLimitTest, CoresFollowTheQuotaOfEitherVersion) {
  const std::filesystem::path root = std::filesystem::path(testing::TempDir()) / "core_limit_test";
  std::filesystem::remove_all(root);
  const auto write = [&root](const std::string& path, const std::string& text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  };
  const uint64_t machine = CoreLimit(root.string());
  write("proc/self/cgroup", "0::/a/b\n");
  write("sys/fs/cgroup/a/b/cpu.max", "max 100000\n");
  EXPECT_EQ(CoreLimit(root.string()), machine);
  EXPECT_EQ(ProcessorQuota(root.string()), std::nullopt);
  write("sys/fs/cgroup/a/cpu.max", "150000 100000\n");
  EXPECT_EQ(ProcessorQuota(root.string()), 1.5);
  EXPECT_EQ(CoreLimit(root.string()), std::min<uint64_t>(machine, 2));
  write("proc/self/cgroup", "7:cpu,cpuacct:/not/seen/here\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(CoreLimit(root.string()), machine);
  write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
  EXPECT_EQ(ProcessorQuota(root.string()), 0.5);
  EXPECT_EQ(CoreLimit(root.string()), 1u);
}

TEST(MemoryLimitTest, DefaultsGrowWithTheMachineUpToACap) {
  constexpr uint64_t kMiB = 1u << 20, kGiB = 1u << 30;
  EXPECT_EQ(ShareMemory(512 * kMiB, DefaultCacheBytes(512 * kMiB)).cache, 72 * kMiB);
  EXPECT_EQ(DefaultCacheBytes(2 * kGiB), 256 * kMiB);
  EXPECT_EQ(DefaultCacheBytes(4 * kGiB), 768 * kMiB);
  EXPECT_EQ(DefaultCacheBytes(25 * kGiB), 6 * kGiB);
  EXPECT_EQ(OffloadThreads(1), 1u);
  EXPECT_EQ(OffloadThreads(2), 1u);
  EXPECT_EQ(OffloadThreads(64), 63u);
  EXPECT_EQ(DefaultBackgroundWorkers(1), 1u);
  EXPECT_EQ(DefaultBackgroundWorkers(8), 4u);
  EXPECT_EQ(DefaultBackgroundWorkers(96), 8u);
  EXPECT_EQ(DefaultIoThreads(3), 1u);
  EXPECT_EQ(DefaultIoThreads(4), 3u);
  EXPECT_EQ(DefaultIoThreads(96), 5u);
}

TEST(MemoryLimitTest, TheSharesLeaveRoomForTheRest) {
  constexpr uint64_t kMiB = 1u << 20;
  for (uint64_t limit = 256 * kMiB; limit <= 1024 * 1024 * kMiB; limit *= 2) {
    const MemoryShares shares = ShareMemory(limit, 256 * kMiB);
    EXPECT_LE(shares.cache + shares.queries + shares.request_bodies, limit / 4 * 3) << limit / kMiB;
    EXPECT_GE(shares.queries, limit / 16) << limit / kMiB;
    EXPECT_LE(2 * (shares.log_entries + shares.write_buffer), limit / 6) << limit / kMiB;
  }
  const MemoryShares small = ShareMemory(1024 * kMiB, 256 * kMiB);
  EXPECT_EQ(small.cache, 256 * kMiB);
  EXPECT_EQ(small.queries, 192 * kMiB);
  EXPECT_EQ(ShareMemory(1024 * kMiB, 4096 * kMiB).cache, 256 * kMiB) << "a quarter at most";
  EXPECT_GT(ShareMemory(64 * 1024 * kMiB, 256 * kMiB).queries, 28 * 1024 * kMiB) << "nearly half of a large machine";
}

}  // namespace
}  // namespace quadraft::cli
