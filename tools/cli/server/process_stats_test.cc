#include "tools/cli/server/process_stats.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <vector>

namespace quadraft::cli {
namespace {

TEST(ProcessStatsTest, SaysWhatTheProcessHas) {
  node::MachineStats before;
  ReadProcess(&before);
  EXPECT_GT(before.cpu, Duration(0));
  EXPECT_GT(before.resident_bytes, 1u << 20);
  EXPECT_GT(before.virtual_bytes, before.resident_bytes);
  EXPECT_GE(before.descriptors_open, 3u);
  EXPECT_GT(before.descriptors_max, before.descriptors_open);

  int ends[2] = {};
  ASSERT_EQ(pipe(ends), 0);
  const std::vector<char> memory(32 << 20, 'x');
  node::MachineStats after;
  ReadProcess(&after);
  EXPECT_EQ(after.descriptors_open, before.descriptors_open + 2);
  EXPECT_GE(after.resident_bytes, before.resident_bytes + memory.size() / 2);
  EXPECT_GE(after.cpu, before.cpu);
  close(ends[0]);
  close(ends[1]);
}

}  // namespace
}  // namespace quadraft::cli
