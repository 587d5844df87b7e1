// Lists of CPUs, on a machine that hwloc makes up. tools/e2e/threads_test.sh pins a real node.
#include "net/env/pinning.h"

#include <cstdlib>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace quadraft::net {
namespace {

using testing::HasSubstr;

class PinningTest : public testing::Test {
 protected:
  // There are two packages, each with one NUMA node and two cores. As on most servers, the second
  // CPU of each core comes after the first CPUs of all cores.
  PinningTest() { setenv(kMachine, "pack:2 [numa] core:2 pu:2(indexes=0,4,1,5,2,6,3,7)", 1); }
  ~PinningTest() override { unsetenv(kMachine); }

  static std::string Outcome(const PinningOptions& options) {
    const StatusOr<Pinning> pinning = Pinning::Plan(options);
    if (pinning.ok()) return pinning->Describe();
    EXPECT_EQ(pinning.status().code(), absl::StatusCode::kInvalidArgument);
    return std::string(Message(pinning.status()));
  }

  static constexpr const char* kMachine = "HWLOC_SYNTHETIC";
};

TEST_F(PinningTest, DefaultOptionsPinNothing) {
  EXPECT_EQ(Outcome({}), "");
  EXPECT_EQ(Pinning::Plan({})->cpu_count(), std::nullopt);
}

TEST_F(PinningTest, ResolvesEveryKindOfItem) {
  EXPECT_EQ(Outcome({.cpus = "0-2, 7,1"}), "all threads run on CPUs 0-2,7");
  EXPECT_EQ(Outcome({.cpus = "core:1"}), "all threads run on CPUs 1,5");
  EXPECT_EQ(Outcome({.cpus = "package:0,3"}), "all threads run on CPUs 0-1,3-5");
  EXPECT_EQ(Outcome({.cpus = "numa:1"}), "all threads run on CPUs 2-3,6-7");
  EXPECT_EQ(Pinning::Plan({.cpus = "core:0-2", .loop_cpus = "0"})->cpu_count(), 6U);
}

TEST_F(PinningTest, OtherThreadsKeepOffTheCpusOfTheLoop) {
  EXPECT_EQ(Outcome({.loop_cpus = "core:0"}),
            "the event loop runs on CPUs 0,4, and the other threads on 1-3,5-7");
  EXPECT_EQ(Outcome({.cpus = "0-3", .loop_cpus = "core:3"}),
            "the event loop runs on CPUs 3, and the other threads on 0-2");
}

TEST_F(PinningTest, MemoryFollowsTheCpus) {
  EXPECT_THAT(Outcome({.cpus = "6", .memory = NumaMemory::kLocal}),
              testing::EndsWith("memory prefers NUMA nodes 1"));
  EXPECT_THAT(Outcome({.memory = NumaMemory::kInterleave}),
              testing::EndsWith("memory is interleaved over NUMA nodes 0-1"));
}

TEST_F(PinningTest, RefusesMalformedLists) {
  for (const char* list : {"a", "1,", ",1", " ", "3-1", "-1", "1-", "1-2-3", "0x1", "1 2",
                           "numa:", "socket:0", "99999999999"}) {
    EXPECT_THAT(Outcome({.cpus = list}), testing::ContainsRegex("^--cpus: .* such as 0-3,8"))
        << list;
  }
}

TEST_F(PinningTest, SaysWhatTheMachineHasInstead) {
  EXPECT_EQ(Outcome({.cpus = "0-4294967295"}), "--cpus: this machine has no CPU 8; it has 0-7");
  EXPECT_EQ(Outcome({.loop_cpus = "numa:2"}),
            "--loop-cpus: this machine has no NUMA node 2; it has 0-1");
  EXPECT_THAT(Outcome({.cpus = "numa:0", .loop_cpus = "2"}),
              HasSubstr("--loop-cpus: CPU 2 is outside the CPUs that the node may use (0-1,4-5)"));
  EXPECT_THAT(Outcome({.cpus = "core:0", .loop_cpus = "0,4"}),
              HasSubstr("--loop-cpus takes all of the node's CPUs (0,4)"));
}

}  // namespace
}  // namespace quadraft::net
