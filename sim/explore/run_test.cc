#include "sim/explore/run.h"

#include <algorithm>
#include <memory>
#include <set>
#include <sstream>

#include "gtest/gtest.h"
#include "jepsen/history/read_history.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/scenario.h"
#include "sim/trace/run_observer.h"

namespace quadraft::sim {
namespace {

TEST(DefaultSwarmTest, RunsEveryScenarioAndElasticClusters) {
  std::set<std::string> ran;
  size_t elastic = 0;
  for (uint64_t seed = 1; seed <= 2 * ScenarioNames().size(); ++seed) {
    const RunOptions run = ForSeed({.scenario = std::string(kAnyScenario)}, seed);
    EXPECT_EQ(CheckOptions(run), OkStatus()) << run.scenario;
    EXPECT_EQ(run.scenario == "everything", seed % 2 == 0) << seed;
    ran.insert(run.scenario);
    elastic += HasTape(run.scenario) && DrawTape(run).settings.IsElastic();
  }
  // These two choose another scenario for each seed.
  ran.insert({std::string(kCutsScenario), std::string(kRepartitionsScenario)});
  for (const ScenarioName& row : ScenarioNames()) EXPECT_TRUE(ran.contains(std::string(row.name))) << row.name;
  EXPECT_GE(elastic, 5u);
  EXPECT_EQ(ForSeed({.scenario = std::string(kAnyScenario), .nodes = 1}, 3).scenario, "register");
}

TEST(RunTest, TheSameSeedGivesTheSameRunAnotherSeedAnotherOne) {
  for (const ScenarioRow& row : ScenarioTable()) {
    const std::string scenario(row.name);
    const RunReport a = RunScenario({.scenario = scenario, .seed = 5, .seconds = 2});
    const RunReport b = RunScenario({.scenario = scenario, .seed = 5, .seconds = 2});
    const RunReport c = RunScenario({.scenario = scenario, .seed = 6, .seconds = 2});
    EXPECT_EQ(a.violation, "") << a.log_tail;
    EXPECT_EQ(a.hash, b.hash) << scenario;
    EXPECT_EQ(a.events, b.events) << scenario;
    EXPECT_EQ(a.operations, b.operations) << scenario;
    EXPECT_NE(a.hash, c.hash) << scenario;
    EXPECT_GT(a.events, 1000u) << scenario;
  }
}

TEST(RunTest, AHistoryPerWorkload) {
  RunOptions options{.scenario = "mixed", .seed = 4, .seconds = 1};
  EXPECT_TRUE(RunScenario(options).histories.empty());
  options.keep_histories = true;
  const RunReport report = RunScenario(options);
  ASSERT_GE(report.histories.size(), 2u);
  for (const RunHistory& history : report.histories) {
    const auto read = jepsen::ReadHistory(history.text);
    ASSERT_TRUE(read.ok()) << history.workload << ": " << ToString(read.status());
    EXPECT_GT(read->size(), 20u) << history.workload;
  }
}

TEST(RunTest, ATraceAndKeptLogsDoNotChangeTheRun) {
  std::ostringstream trace;
  const RunReport with = RunScenario({.scenario = "log", .seed = 9, .seconds = 2, .trace = &trace});
  const RunReport without = RunScenario({.scenario = "log", .seed = 9, .seconds = 2});
  EXPECT_EQ(with.hash, without.hash);
  EXPECT_GT(trace.str().size(), 10'000u);
  EXPECT_NE(trace.str().find(" message "), std::string::npos);
}

TEST(RunTest, NodesAndFaultsCanBeChosen) {
  const RunReport report = RunScenario(
      {.scenario = "log", .seed = 3, .nodes = 5, .seconds = 20, .faults = {"crash", "pause"}});
  EXPECT_EQ(report.violation, "") << report.log_tail;
  EXPECT_NE(report.description.find("nodes=5"), std::string::npos);
  ASSERT_FALSE(report.faults.empty());
  for (const auto& [name, count] : report.faults)
    EXPECT_TRUE(name == "crash" || name == "pause") << name;
}

TEST(RunTest, BadOptionsAreRefused) {
  EXPECT_TRUE(CheckOptions({}).ok());
  EXPECT_FALSE(CheckOptions({.scenario = "none"}).ok());
  EXPECT_FALSE(CheckOptions({.nodes = 1000}).ok());
  EXPECT_FALSE(CheckOptions({.mutants = {"none"}}).ok());
  EXPECT_FALSE(CheckOptions({.faults = {"none"}}).ok());
  EXPECT_FALSE(CheckOptions({.settings = {{"none", 1}}}).ok());
  EXPECT_FALSE(CheckOptions({.settings = {{"shards", 0}}}).ok());
  RunOptions options;
  for (const char* const bad : {"shards", "shards=", "shards=many", "shards=1x"})
    EXPECT_FALSE(AddSetting(bad, &options).ok()) << bad;
}

TEST(RunTest, ASettingThatIsSetReplacesOnlyItsOwnDraw) {
  RunOptions options{.seed = 3};
  Tape expected = DrawTape(options);
  ASSERT_TRUE(expected.settings.Set("shards", 33).ok());
  ASSERT_TRUE(AddSetting("shards=33", &options).ok());
  EXPECT_EQ(FormatTape(DrawTape(options)), FormatTape(expected));
  options.short_tape = true;
  EXPECT_EQ(DrawTape(options).settings["shards"], 33);
  EXPECT_EQ(ReplayCommand(options), "quadraft-sim run --scenario register --seed 3 --short --set shards=33");
}

TEST(RunTest, OrdinarySeedsDrawTheExtremes) {
  std::map<std::string, int64_t> highest;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    const Tape tape = DrawTape({.seed = seed});
    for (const auto& [name, value] : tape.settings.values()) highest[name] = std::max(highest[name], value);
  }
  EXPECT_EQ(highest["shards"], 64);
  EXPECT_EQ(highest["shards.one-leader"], 1);
  EXPECT_GT(highest["log.first-index"], int64_t{1} << 32);
  EXPECT_GT(highest["disks.full-ms"], 0);
  EXPECT_EQ(highest["new-cluster"], 2);
}

TEST(RunTest, OneNodeComesToLeadAllShardsAtHighIndexes) {
  constexpr LogIndex kFirst{uint64_t{1} << 40};
  World world(1);
  Cluster cluster(&world, {.shards = 64, .first_index = kFirst, .one_leader = true});
  cluster.StartAll();
  ASSERT_TRUE(world.RunUntilTrue([&] { return cluster.LeadsAll(NodeId{1}) && cluster.Settled(cluster.ids()); }, seconds(10)));
  node::Shards& shards = cluster.node(NodeId{3})->shards();
  ASSERT_EQ(shards.size(), 64u);
  for (size_t i = 0; i < shards.size(); ++i) EXPECT_GT(shards[i].state().applied_index(), kFirst);
}

// Counts the operations that succeed in a new cluster, and the nodes that start there.
class NewClusterObserver : public RunObserver {
 public:
  void OnPhase(std::string_view name) override { moved_ |= name == "new cluster"; }
  void OnProcess(NodeId node, ProcessChange change) override {
    if (moved_ && change == ProcessChange::kStarted) ++starts[node];
  }
  void OnComplete(int64_t, NodeId, OperationOutcome outcome, std::string_view) override {
    succeeded += !starts.empty() && outcome == OperationOutcome::kOk;
  }
  std::map<NodeId, int> starts;
  int succeeded = 0;

 private:
  bool moved_ = false;
};

TEST(RunTest, ClientsGoOnAfterARestoreOrARecovery) {
  struct Move {
    int64_t kind, shards_before, shards_after;
  };
  for (const Move& move : {Move{1, 1, 1}, {1, 1, 5}, {1, 5, 1}, {1, 5, 3}, {2, 1, 0}, {2, 5, 0}}) {
    NewClusterObserver observer;
    const RunOptions options{.scenario = "append",
                             .nodes = 3,
                             .seconds = 1,
                             .faults = {"kill"},
                             .settings = {{"new-cluster", move.kind},
                                          {"shards", move.shards_before},
                                          {"new-cluster.shards", move.shards_after},
                                          {"state.terms-collide", 0},
                                          {"session.of-ten", 10},
                                          {"session.max", 4096},
                                          {"session.timeout-ms", 3'600'000}},
                             .observer = &observer};
    EXPECT_EQ(RunScenario(options).violation, "") << ReplayCommand(options);
    EXPECT_GT(observer.succeeded, 10) << ReplayCommand(options);
    const auto restarted = std::count_if(observer.starts.begin(), observer.starts.end(), [](const auto& node) { return node.second > 1; });
    EXPECT_GE(restarted, 3) << ReplayCommand(options);
  }
}

TEST(RunTest, EachElasticFaultTakesEffectInAnElasticClusterAndIsDrawnForNoOther) {
  for (const FaultRow& row : FaultTable()) {
    if (!row.elastic()) continue;
    const std::string name(row.name);
    RunOptions options{.scenario = "bank", .nodes = 5, .seconds = 2, .faults = {name}};
    EXPECT_TRUE(DrawTape(options).faults.empty()) << name;
    options.settings = {{"replicas", 3}, {"shards", 3}, {"elastic.grow-ms", 0}, {"new-cluster", 0}, {"raft.election-ms", 100}, {"bank.think-ms", 200}};
    options.settings["sim.points"] = 0;
    // A cut may be cancelled, or may outlast its fault.
    bool fired = false;
    for (; !fired && options.seed <= 5; ++options.seed) {
      const RunReport report = RunScenario(options);
      EXPECT_EQ(report.violation, "") << ReplayCommand(options);
      fired = report.faults.contains(name);
    }
    EXPECT_TRUE(fired) << name;
  }
}

TEST(RunTest, EverySeedOfTheCutsScenarioHasSplitsMergesAndMovesOnAnElasticCluster) {
  std::set<std::string> scenarios;
  for (uint64_t seed = 1; seed <= 22; ++seed) {
    const RunOptions options = ForSeed({.scenario = std::string(kCutsScenario), .settings = {{"shards", 9}}}, seed);
    EXPECT_EQ(CheckOptions(options), OkStatus());
    scenarios.insert(options.scenario);
    const Tape tape = DrawTape(options);
    EXPECT_TRUE(tape.settings.IsElastic());
    EXPECT_EQ(tape.settings["shards"], 9);
    for (const char* const kind : {"split", "merge", "move"})
      EXPECT_GT(std::ranges::count(tape.faults, kind, &FaultEntry::kind), 0) << kind << " " << seed;
  }
  EXPECT_EQ(scenarios.size(), 11u);
}

TEST(RunTest, ShortTapesOfTheCutsScenarioHaveCutsAndAreNeverCalm) {
  for (uint64_t seed = 1; seed <= 22; ++seed) {
    const Tape tape = DrawTape(ForSeed({.scenario = std::string(kCutsScenario), .short_tape = true}, seed));
    EXPECT_EQ(tape.settings["elastic.calm"], 0);
    for (const char* const kind : {"split", "merge", "move"})
      EXPECT_GT(std::ranges::count(tape.faults, kind, &FaultEntry::kind), 0) << kind << " " << seed;
  }
}

// Slow messages let a snapshot grow older than the outcomes that the shards keep.
TEST(RunTest, ATransactionThatIsTooOldToPrepareIsKnownToBeAborted) {
  uint64_t known = 0;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    const RunOptions options{.scenario = "bank",
                             .seed = seed,
                             .nodes = 3,
                             .seconds = 4,
                             .faults = {"delay-bimodal"},
                             .settings = {{"shards", 3},
                                          {"shards.outcomes-ms", 100},
                                          {"sim.points", 0},
                                          {"bank.clients", 6},
                                          {"bank.think-ms", 50}}};
    RunReport report = RunScenario(options);
    EXPECT_EQ(report.violation, "") << ReplayCommand(options);
    known += report.marks["transaction-too-old"];
  }
  EXPECT_GT(known, 0u);
}

// Six clients fight over two keys. The fault does nothing to a classic cluster, so every coordinator
// lives, and only a prepare that outlasts its abort can need a recovery.
TEST(RunTest, AnAbortedTransactionLeavesNoLocksBehind) {
  const RunOptions options{.scenario = "append",
                           .seed = 1,
                           .nodes = 3,
                           .seconds = 2,
                           .faults = {"join"},
                           .settings = {{"shards", 7},
                                        {"compaction", 0},
                                        {"sim.points", 0},
                                        {"append.keys", 2},
                                        {"append.clients", 6},
                                        {"append.think-ms", 10}},
                           .stop = {.time = seconds(3)}};
  RunReport report = RunScenario(options);
  EXPECT_EQ(report.violation, "");
  EXPECT_GT(report.marks["transaction-aborted"], 50u);
  EXPECT_EQ(report.marks["transaction-recovered"], 0u);
}

TEST(RunTest, TheReplayCommandHasEveryChoice) {
  EXPECT_EQ(ReplayCommand({.seed = 7,
                           .nodes = 5,
                           .seconds = 9,
                           .mutants = {"commit-old-term"},
                           .faults = {"kill"}}),
            "quadraft-sim run --scenario register --seed 7 --nodes 5 --seconds 9 --mutant "
            "commit-old-term --fault kill");
}

TEST(RunTest, ARecordedTapeIsTheSameRun) {
  for (const ScenarioRow& row : ScenarioTable()) {
    const std::string scenario(row.name);
    const RunReport drawn =
        RunScenario({.scenario = scenario, .seed = 12, .seconds = 4, .record = true});
    ASSERT_EQ(drawn.violation, "") << drawn.log_tail;
    const StatusOr<Tape> tape = ParseTape(drawn.tape);
    ASSERT_TRUE(tape.ok()) << tape.status();
    EXPECT_TRUE(tape->listed);
    EXPECT_GT(tape->operations.size(), 50u);
    const RunReport again =
        RunScenario({.tape = std::make_shared<const Tape>(*tape), .record = true});
    EXPECT_EQ(again.hash, drawn.hash) << scenario;
    EXPECT_EQ(again.events, drawn.events) << scenario;
    EXPECT_EQ(again.tape, drawn.tape) << scenario;
  }
}

TEST(RunTest, AnOperationThatIsTakenOutIsNotDone) {
  // A fault that unseats no leader: what else happens is the same with and without.
  const RunReport drawn = RunScenario(
      {.scenario = "log", .seed = 12, .seconds = 4, .faults = {"clock-skew"}, .record = true});
  StatusOr<Tape> tape = ParseTape(drawn.tape);
  ASSERT_TRUE(tape.ok()) << tape.status();
  tape->operations.clear();
  const RunReport idle = RunScenario({.tape = std::make_shared<const Tape>(*tape), .record = true});
  EXPECT_EQ(idle.violation, "") << idle.log_tail;
  EXPECT_EQ(ParseTape(idle.tape)->operations.size(), 0u);
  EXPECT_LT(idle.events, drawn.events);
}

TEST(RunTest, SizesOneToSevenComeToRestWithTheirOutsidersBroken) {
  for (int nodes = 1; nodes <= 7; ++nodes) {
    Tape tape = DrawTape({.scenario = "log", .seed = 77, .nodes = nodes, .seconds = 3});
    tape.outsiders.clear();
    for (int i = 0; i < (nodes - 1) / 2; ++i)
      tape.outsiders.push_back(
          {NodeId{static_cast<uint64_t>(nodes - i)}, static_cast<Fate>(i % 3)});
    const RunReport report = RunScenario({.tape = std::make_shared<const Tape>(tape)});
    EXPECT_EQ(report.violation, "") << nodes << " nodes\n" << report.state << report.log_tail;
  }
}

TEST(RunTest, AStopIsWhereItWasAskedForAndShowsTheNodes) {
  // A fault that unseats no leader.
  RunOptions options{
      .scenario = "log", .seed = 9, .nodes = 3, .seconds = 2, .faults = {"clock-skew"}};
  const uint64_t events = RunScenario(options).events;
  options.stop.event = events / 2;
  const RunReport at_event = RunScenario(options);
  EXPECT_EQ(at_event.events, events / 2);
  EXPECT_EQ(at_event.violation, "");
  EXPECT_EQ(at_event.stopped, StrCat("event ", events / 2));
  EXPECT_NE(at_event.state.find("n1 up "), std::string::npos) << at_event.state;
  EXPECT_NE(at_event.state.find(" leader term "), std::string::npos) << at_event.state;
  EXPECT_EQ(RunScenario(options).hash, at_event.hash);
  options.stop = {.time = milliseconds(1500)};
  const RunReport at_time = RunScenario(options);
  EXPECT_GE(at_time.sim_ns, 1'500'000'000);
  EXPECT_LT(at_time.sim_ns, 1'510'000'000);
}

TEST(RunTest, AFailureKeyLeavesOutNodesAndValues) {
  EXPECT_EQ(FailureKey("raft: leader completeness: node 3 leads term 4"),
            "raft: leader completeness");
  EXPECT_EQ(FailureKey("raft: commit index of node 2 went back"), "raft");
  EXPECT_EQ(FailureKey("stale read: node 1 read at index 3"), "stale read");
  EXPECT_EQ(FailureKey("acknowledged write lost: e12 of set 0"), "acknowledged write lost");
  EXPECT_EQ(FailureKey("linearizability: violated. More"), "linearizability");
}

}  // namespace
}  // namespace quadraft::sim
