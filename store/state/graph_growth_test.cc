// Tests Grow, Clear and GroupsIn.
#include <gtest/gtest.h>

#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

constexpr GroupId kHeir{3};
constexpr SpaceId kFirstSpace = 1;
constexpr uint64_t kLoaded = 360;

GraphState::Options SmallRuns(bool stamped = false) {
  return {.stamped = stamped,
          .index = {.recent_rows_max = 24,
                    .block_rows = 4,
                    .merged_rows_per_slice = 64,
                    .folded_rows_per_slice = 64}};
}

std::string GrowTo(std::string heir) {
  return txn::EncodeRecordChanges({{.name = "placement/directory", .value = "first"},
                                   {.name = std::string(kGrownRecord), .value = std::move(heir)}});
}

// Leaves a fold, merges and sweeps unfinished.
TestLog Load(TestMachine& machine) {
  TestLog log;
  log.Add("members", raft::EntryKind::kConfiguration);
  log.Add(RegistrationWithKey(77));
  log.Add(txn::EncodeRecordChanges({{.name = "setting/a", .value = "1"}}));
  for (uint64_t first = 0; first < kLoaded; first += 12) {
    const txn::WriteSet writes{.inserts = NumberedQuads(first, 12)};
    machine.options.stamped ? log.WriteAt(1000 + first, writes) : log.Write(writes);
    EXPECT_TRUE(log.Result(*machine.state).ok());
    if (first < kLoaded / 2) machine.env.RunUntilIdle();
  }
  return log;
}

// On a disk that fails, background work waits for the store and never becomes idle.
void RunForAWhile(TestMachine& machine) {
  for (int turn = 0; turn < 200; ++turn) machine.env.RunOne();
}

void ExpectNoMarkers(const TestMachine& machine) {
  for (const GroupId group : {kGroup, kHeir}) {
    EXPECT_EQ(machine.Keys(OldRunPrefix(group)), 0u);
    EXPECT_EQ(machine.Keys(OldSpacePrefix(group)), 0u);
  }
}

TEST(GrowTest, HeirGetsEverythingButTheRecords) {
  TestMachine machine(SmallRuns());
  TestLog log = Load(machine);
  ASSERT_GT(machine.Keys(OldRunPrefix(kGroup)), 0u);
  const auto view = machine.state->LatestView();
  const Timestamp before = machine.state->newest();
  log.Write({.inserts = {NumberedQuad(kLoaded)}});
  log.Add(GrowTo("3"));
  const TestLog until_grow = log;
  log.Write({.inserts = {NumberedQuad(9999)}});
  log.Add(RegistrationWithKey(78));
  log.Add(txn::EncodeTransactionEntry(PreparedWrite(1, Timestamp{99}, {})));
  log.Add(txn::EncodeRecordChanges({{.name = "setting/b", .value = "2"}}));
  int changes = 0;
  machine.state->OnChange([&changes] { ++changes; });
  const auto results = *log.ApplyTo(*machine.state);
  for (const size_t i : {0u, 1u, 5u}) EXPECT_TRUE(results[i].ok()) << i;
  for (const size_t i : {2u, 3u, 4u}) EXPECT_TRUE(absl::IsUnavailable(results[i].status())) << i;
  EXPECT_EQ(changes, 1);
  EXPECT_EQ(machine.state->growth(), (Growth{until_grow.last(), kHeir}));
  EXPECT_EQ(*machine.state->records().Find(kGrownRecord), StrCat("3 ", until_grow.last()));
  EXPECT_EQ(machine.state->records().summary().count, 4u);
  EXPECT_EQ(machine.state->sessions().summary().count, 0u);
  EXPECT_EQ(CheckedQuads(*machine.state), QuadSet());
  EXPECT_FALSE(machine.state->ViewAt(before).ok());
  EXPECT_EQ(*GraphState::GroupsIn(*machine.kv), (std::vector{kGroup, kHeir}));
  EXPECT_EQ(machine.Keys(OldRunPrefix(kGroup)), 0u);

  GraphState& heir = machine.OpenStamped(kHeir);
  EXPECT_EQ(heir.applied_index(), until_grow.last());
  EXPECT_EQ(heir.newest().value(), until_grow.last().value());
  EXPECT_EQ(heir.configuration().payload, "members");
  EXPECT_EQ(heir.sessions().summary().count, 1u);
  EXPECT_EQ(heir.records().summary().count, 0u);
  EXPECT_FALSE(heir.growth());
  EXPECT_EQ(*ReadAll(**heir.ViewAt(before)), SetOfQuads(NumberedQuads(0, kLoaded)));
  TestLog heir_log = until_grow;
  for (uint64_t i = 1; i <= 100; ++i) {
    heir_log.WriteAt(500 + i, {.inserts = {NumberedQuad(kLoaded + i)}});
    ASSERT_TRUE(heir_log.Result(heir).ok());
    machine.env.RunOne();
  }
  ASSERT_TRUE(heir.MakeDurable(heir.applied_index()).ok());
  machine.env.RunUntilIdle();
  ExpectNoMarkers(machine);
  EXPECT_EQ(CheckedQuads(heir), SetOfQuads(NumberedQuads(0, kLoaded + 101)));
  EXPECT_EQ(*ReadAll(*view), SetOfQuads(NumberedQuads(0, kLoaded)));
}

TEST(GrowTest, HeirCommitsWhatWasPreparedBefore) {
  TestMachine machine(SmallRuns(/*stamped=*/true));
  TestLog log = Load(machine);
  const auto prepare = PreparedWrite(1, Timestamp{2000}, {.inserts = {NumberedQuad(kLoaded)}});
  const Timestamp last = machine.state->newest();
  log.Add(txn::EncodeTransactionEntry(prepare));
  log.Add(GrowTo("3"));
  ASSERT_TRUE(log.Result(*machine.state).ok());
  EXPECT_FALSE(machine.state->transactions().has_prepared());
  GraphState& heir = machine.OpenStamped(kHeir);
  EXPECT_EQ(heir.newest(), last);
  log.Add(txn::EncodeTransactionEntry(txn::Decide{prepare.head.id, true, Timestamp{2001}}));
  ASSERT_TRUE(log.Result(heir).ok());
  EXPECT_EQ(CheckedQuads(heir), SetOfQuads(NumberedQuads(0, kLoaded + 1)));
}

TEST(GrowTest, RefusedEntryChangesNothing) {
  TestMachine machine(SmallRuns());
  TestLog log = Load(machine);
  const auto code_of = [&](std::string payload) {
    log.Add(std::move(payload));
    return log.Result(*machine.state).status().code();
  };
  EXPECT_EQ(code_of(GrowTo("0")), absl::StatusCode::kFailedPrecondition);
  for (const char* const bad : {"", "1", "3 7", "-3", "x", "72057594037927936"})
    EXPECT_EQ(code_of(GrowTo(bad)), absl::StatusCode::kInvalidArgument) << bad;
  log.Add("", raft::EntryKind::kPiece);
  EXPECT_EQ(code_of(GrowTo("3")), absl::StatusCode::kUnavailable);
  EXPECT_EQ(machine.state->records().summary().count, 1u);
  EXPECT_FALSE(machine.state->growth());
  EXPECT_EQ(machine.state->quad_count(), kLoaded);
  log.Add(txn::EncodeWriteSet({}), raft::EntryKind::kLastPiece);
  EXPECT_EQ(code_of(GrowTo("3")), absl::StatusCode::kOk);
  EXPECT_EQ(code_of(GrowTo("4")), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(code_of(txn::EncodeRecordChanges({{.name = std::string(kGrownRecord)}})),
            absl::StatusCode::kFailedPrecondition);
  log.Write({.inserts = NumberedQuads(0, 5)});
  EXPECT_TRUE(*machine.state->WorkAhead(log.entries.back()));
  EXPECT_TRUE(absl::IsUnavailable(log.Result(*machine.state).status()));
}

TEST(GrowTest, EmptyStateNeedsNoHeir) {
  TestMachine machine(SmallRuns());
  TestLog log;
  log.Add(GrowTo("0"));
  ASSERT_TRUE(log.Result(*machine.state).ok());
  machine.Start();
  EXPECT_EQ(machine.state->growth(), (Growth{LogIndex{1}, GroupId{}}));
  EXPECT_EQ(*GraphState::GroupsIn(*machine.kv), std::vector{kGroup});
}

TEST(GrowTest, OpenStateOfTheHeirIsNeverOverwritten) {
  TestMachine machine(SmallRuns());
  TestLog log = Load(machine);
  machine.OpenStamped(kHeir);
  log.Add(GrowTo("3"));
  EXPECT_TRUE(absl::IsInternal(log.ApplyTo(*machine.state).status()));
  machine.Start();
  ASSERT_TRUE(log.Result(*machine.state).ok());
  EXPECT_EQ(CheckedQuads(machine.OpenStamped(kHeir)).size(), kLoaded);
}

TEST(GrowTest, ReplicaThatSkipsGrowDropsItsQuads) {
  for (const bool stamped : {false, true}) {
    TestMachine leader(SmallRuns(stamped)), follower(SmallRuns(stamped));
    Load(follower);
    TestLog log = Load(leader);
    log.Add(GrowTo("3"));
    ASSERT_TRUE(log.Result(*leader.state).ok());
    size_t sent = 0;
    ASSERT_TRUE(*SendSnapshot(*leader.state, *follower.state, &sent));
    EXPECT_EQ(follower.state->growth(), leader.state->growth());
    EXPECT_EQ(CheckedQuads(*follower.state), QuadSet());
    follower.env.RunUntilIdle();
    EXPECT_EQ(follower.KeysIn(kFirstSpace), 0u);
    EXPECT_EQ(*GraphState::GroupsIn(*follower.kv), std::vector{kGroup});
  }
}

TEST(GrowTest, CrashAtAnyDiskCallLeavesOneOwnerOfTheQuads) {
  Random random(5, "grow");
  int before = 0, after = 0;
  for (uint64_t stop = 1; after < 6 && stop < 1000; ++stop) {
    SCOPED_TRACE(stop);
    TestMachine machine(SmallRuns());
    TestLog log = Load(machine);
    log.Add(GrowTo("3"));
    machine.env.memory_disk().FailFrom(stop);
    const bool applied = log.ApplyTo(*machine.state).ok();
    if (applied) RunForAWhile(machine);
    machine.Stop();
    machine.env.Crash(random);
    machine.Start();
    const bool grown = machine.state->growth().has_value();
    EXPECT_TRUE(grown || !applied);
    EXPECT_EQ(GraphState::GroupsIn(*machine.kv)->size(), grown ? 2u : 1u);
    ++(grown ? after : before);
    ASSERT_TRUE(log.ApplyTo(*machine.state).ok());
    machine.env.RunUntilIdle();  // The old group's sweeper must not touch the heir's runs.
    const GraphState& heir = machine.OpenStamped(kHeir);
    machine.env.RunUntilIdle();
    ASSERT_EQ(CheckedQuads(heir), SetOfQuads(NumberedQuads(0, kLoaded)));
    EXPECT_EQ(heir.sessions().summary().count, 1u);
    EXPECT_EQ(machine.state->records().summary().count, 3u);
    ExpectNoMarkers(machine);
  }
  EXPECT_GT(before, 2);
  EXPECT_EQ(after, 6);
}

TEST(ClearTest, StateIsEmptyAndTakesALogOrASnapshot) {
  TestMachine machine(SmallRuns(/*stamped=*/true)), leader(SmallRuns(/*stamped=*/true));
  Load(machine);
  TestLog log = Load(leader);
  log.WriteAt(5000, {.inserts = NumberedQuads(kLoaded, 100)});
  ASSERT_TRUE(log.Result(*leader.state).ok());
  size_t sent = 0;
  ASSERT_FALSE(*SendSnapshot(*leader.state, *machine.state, &sent, 2000));
  const auto view = machine.state->LatestView();
  ASSERT_TRUE(machine.state->Clear().ok());
  EXPECT_EQ(machine.state->applied_index(), LogIndex{});
  EXPECT_EQ(machine.state->configuration(), raft::AppliedConfiguration{});
  EXPECT_EQ(machine.state->sessions().summary(), txn::SessionSummary{});
  EXPECT_EQ(machine.state->transactions().summary(), txn::TransactionSummary{});
  EXPECT_EQ(machine.state->records().summary(), txn::RecordSummary{});
  EXPECT_EQ(machine.state->stored_bytes(), 0u);
  EXPECT_TRUE(machine.state->sweeps());
  machine.env.RunUntilIdle();
  EXPECT_EQ(machine.KeysIn(kFirstSpace), 0u);
  EXPECT_EQ(*ReadAll(*view), SetOfQuads(NumberedQuads(0, kLoaded)));
  ASSERT_TRUE(*SendSnapshot(*leader.state, *machine.state, &sent));
  EXPECT_EQ(CheckedQuads(*machine.state), CheckedQuads(*leader.state));
  ASSERT_TRUE(machine.state->Clear().ok());
  ASSERT_TRUE(log.Result(*machine.state).ok());
  EXPECT_EQ(CheckedQuads(*machine.state), CheckedQuads(*leader.state));
}

TEST(ClearTest, CrashAtAnyDiskCallLeavesAllOrNothing) {
  Random random(6, "clear");
  int before = 0, after = 0;
  for (uint64_t stop = 1; after < 6 && stop < 1000; ++stop) {
    SCOPED_TRACE(stop);
    TestMachine machine(SmallRuns());
    const TestLog log = Load(machine);
    ASSERT_TRUE(machine.state->MakeDurable(log.last()).ok());
    machine.env.memory_disk().FailFrom(stop);
    const bool cleared = machine.state->Clear().ok();
    if (cleared) RunForAWhile(machine);
    machine.Stop();
    machine.env.Crash(random);
    machine.Start();
    machine.env.RunUntilIdle();
    const bool empty = machine.state->applied_index() == LogIndex{};
    EXPECT_TRUE(empty || !cleared);
    ++(empty ? after : before);
    ASSERT_EQ(CheckedQuads(*machine.state).size(), empty ? 0 : kLoaded);
    EXPECT_EQ(machine.KeysIn(kFirstSpace) == 0, empty);
    ExpectNoMarkers(machine);
  }
  EXPECT_GT(before, 0);
  EXPECT_EQ(after, 6);
}

}  // namespace
}  // namespace quadraft::store
