#include "sim/explore/moments.h"

#include <iterator>
#include <map>
#include <utility>

#include "gtest/gtest.h"
#include "sim/explore/phases.h"

namespace quadraft::sim {
namespace {

// Nothing else of this run pauses a node.
Tape WithAPauseWhen(Moment moment, uint64_t seed) {
  Tape tape = DrawTape({.scenario = "log",
                        .seed = seed,
                        .nodes = 3,
                        .seconds = 5,
                        .faults = {"isolation", "kill", "membership-change", "snapshot-now"}});
  tape.awaited = {{moment, {seconds(1), milliseconds(300), "pause", seed}}};
  return tape;
}

RunReport RunFaults(const Tape& tape) {
  PhasedRun run(tape, {});
  return run.Report(run.To(tape.safety_end));
}

TEST(CrossShardSnapshotsTest, EachOneComesAndIsAFunctionOfTheTape) {
  for (size_t i = 0; i < std::size(kMomentNames); ++i) {
    uint64_t seed = 1;
    RunReport report;
    while (report.faults["pause"] == 0 && seed <= 20) {
      report = RunFaults(WithAPauseWhen(static_cast<Moment>(i), seed++));
      EXPECT_EQ(report.violation, "");
    }
    ASSERT_GT(report.faults["pause"], 0u) << kMomentNames[i];
    const auto again = ParseTape(FormatTape(WithAPauseWhen(static_cast<Moment>(i), seed - 1)));
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(RunFaults(*again).hash, report.hash) << kMomentNames[i];
  }
}

// The spare one starts, and its disk was lost as well: it never came into the place of the first.
TEST(CrossShardSnapshotsTest, SparesAreLeftAlone) {
  const auto tape = ParseTape(R"(quadraft-tape 1
scenario log
seed 8252740207884124042
set nodes 5
safety 1.3s
fault 1s 20ms lost-disk 11530548693013808647
when starts 634.052099ms 11.198367ms lost-disk 7272774565489499987
)");
  ASSERT_TRUE(tape.ok()) << tape.status();
  EXPECT_EQ(PhasedRun(*tape, {}).ToEnd(), OkStatus());
}

TEST(ReplacementsTest, SpareThatLeadsKeepsItsDiskUntilItHasJoinedAllGroups) {
  for (const uint64_t seed : {1539, 2383}) {
    const Tape tape =
        DrawTape({.scenario = "log", .seed = seed, .faults = {"lost-disk"}, .short_tape = true});
    EXPECT_EQ(PhasedRun(tape, {}).ToEnd(), OkStatus()) << seed;
  }
}

// How many nodes lost power, and how many of them with entries that were not yet on their disks.
class Kills : public RunObserver {
 public:
  void Begin(World* world, RaftOf raft_of) override { raft_of_ = std::move(raft_of); }
  void AfterEvent(const EventRecord& event) override {
    if (event.node == NodeId{}) return;
    const raft::Raft* const raft = raft_of_(event.node);
    if (raft != nullptr)
      unsynced_[event.node] = raft->log().stable_index() < raft->log().last_index();
  }
  void OnProcess(NodeId node, ProcessChange change) override {
    if (change != ProcessChange::kPowerFailed) return;
    ++kills;
    if (unsynced_[node]) ++between_write_and_sync;
  }
  int kills = 0, between_write_and_sync = 0;

 private:
  RaftOf raft_of_;
  std::map<NodeId, bool> unsynced_;
};

// Crashes at drawn times hardly ever fall between the writing of an entry and its sync.
TEST(CrossShardSnapshotsTest, AFaultBeginsBeforeAnythingElseHappens) {
  Kills drawn, waited;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Tape tape = DrawTape({.scenario = "log", .seed = seed, .nodes = 3, .seconds = 2});
    ASSERT_TRUE(tape.settings.Set("workload.gap-ms", 50).ok());
    const FaultEntry crash = {milliseconds(1500), milliseconds(300), "crash", seed};
    tape.faults = {crash};
    for (Kills* const kills : {&drawn, &waited}) {
      PhasedRun run(tape, {.observer = kills});
      EXPECT_EQ(run.Report(run.To(tape.safety_end)).violation, "");
      tape.awaited = {{Moment::kAppends, crash}};
      tape.faults.clear();
    }
  }
  EXPECT_GT(drawn.kills, 30);
  EXPECT_GT(waited.kills, 20);
  EXPECT_GT(waited.between_write_and_sync * 4, waited.kills);
  EXPECT_LT(drawn.between_write_and_sync * 4, drawn.kills);
}

}  // namespace
}  // namespace quadraft::sim
