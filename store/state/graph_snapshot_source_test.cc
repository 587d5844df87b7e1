// Tests the timestamped snapshots of stamped states.
#include <gtest/gtest.h>

#include <array>
#include <map>

#include "store/state/replica_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

GraphState::Options Stamped(uint64_t retention = 10'000, bool dense = true) {
  return {.retention = retention,
          .retention_of_few = retention,
          .stamped = true,
          .index = {.recent_rows_max = 40},
          .dictionary = {.dense_if_empty = dense},
          .snapshot_sort_bytes = 1024};
}

// Writes a log as a shard's leader does: timestamps repeat, and commits come late.
class Traffic {
 public:
  Traffic(uint64_t seed, uint64_t subjects) : random_(seed, "traffic"), subjects_(subjects) {}

  void Run(uint64_t entries) {
    for (; entries > 0; --entries) Step();
  }
  uint64_t now() const { return now_; }

  TestLog log;

 private:
  void Step() {
    now_ += random_.Below(2);
    if (!open_.empty() && random_.OneIn(6)) return Decide(open_.begin()->first);
    const uint64_t subject = random_.Below(subjects_);
    if (open_.contains(subject)) return Decide(subject);
    const txn::WriteSet writes{.deletes = {NumberedQuad(subject, random_.Below(2))},
                               .inserts = {NumberedQuad(subject, random_.Below(2))}};
    if (!random_.OneIn(6)) return log.WriteAt(now_, writes);
    const auto [it, fresh] =
        open_.emplace(subject, PreparedWrite(log.last().value() + 1, Timestamp(now_), writes));
    log.Add(txn::EncodeTransactionEntry(it->second));
  }
  void Decide(uint64_t subject) {
    const txn::Prepare& prepare = open_.at(subject);
    log.Add(txn::EncodeTransactionEntry(txn::Decide{prepare.head.id, true, prepare.timestamp}));
    log.Add(
        txn::EncodeTransactionEntry(txn::Forget{Timestamp(log.last().value()), {prepare.head.id}}));
    open_.erase(subject);
  }

  Random random_;
  const uint64_t subjects_;
  uint64_t now_ = 1;
  std::map<uint64_t, txn::Prepare> open_;  // By the subject that each has locked.
};

// Returns at how many timestamps `state` serves views. Each must be that of `truth`.
uint64_t ExpectSameVersions(const GraphState& state, const GraphState& truth, uint64_t from = 1) {
  EXPECT_EQ(CheckedQuads(state), *ReadAll(*truth.LatestView()));
  EXPECT_EQ(state.transactions().summary(), truth.transactions().summary());
  uint64_t served = 0;
  for (uint64_t at = from; at <= truth.newest().value(); ++at) {
    const auto view = state.ViewAt(Timestamp(at));
    if (!view.ok()) continue;
    ++served;
    EXPECT_EQ(*ReadAll(**view), *ReadAll(**truth.ViewAt(Timestamp(at)))) << "at " << at;
  }
  return served;
}

TEST(TimestampedSnapshotTest, NewReplicaServesOldTimestampsAndCommitsPreparedWrites) {
  Traffic traffic(1, 20);
  traffic.Run(200);
  const auto prepare =
      PreparedWrite(9999, Timestamp(traffic.now()), {.inserts = {NumberedQuad(99)}});
  traffic.log.Add(txn::EncodeTransactionEntry(prepare));
  traffic.log.Add(RegistrationWithKey(5));
  TestMachine leader(Stamped()), fresh(Stamped());
  ASSERT_TRUE(traffic.log.ApplyTo(*leader.state).ok());
  size_t sent = 0;
  ASSERT_TRUE(*SendSnapshot(*leader.state, *fresh.state, &sent));
  fresh.Start();
  EXPECT_EQ(fresh.state->sessions().summary().count, 1u);
  traffic.log.Add(
      txn::EncodeTransactionEntry(txn::Decide{prepare.head.id, true, prepare.timestamp}));
  ASSERT_TRUE(traffic.log.ApplyTo(*leader.state).ok());
  ASSERT_TRUE(traffic.log.ApplyTo(*fresh.state).ok());
  EXPECT_EQ(ExpectSameVersions(*fresh.state, *leader.state), leader.state->newest().value());
}

TEST(TimestampedSnapshotTest, ChangesIncludeLateCommitsAndRowsThatCancel) {
  TestMachine leader(Stamped()), second(Stamped()), third(Stamped());
  TestLog log;
  log.WriteAt(5, {.inserts = NumberedQuads(0, 500)});
  const auto prepare = PreparedWrite(1, Timestamp{6}, {.deletes = {NumberedQuad(1)}});
  log.Add(txn::EncodeTransactionEntry(prepare));
  log.WriteAt(9, {.inserts = {NumberedQuad(600)}});
  ASSERT_TRUE(log.ApplyTo(*third.state).ok());
  log.WriteAt(9, {.deletes = {NumberedQuad(600)}, .inserts = {NumberedQuad(601)}});
  log.Add(txn::EncodeTransactionEntry(txn::Decide{prepare.head.id, true, Timestamp{6}}));
  ASSERT_TRUE(log.ApplyTo(*leader.state).ok());
  size_t whole = 0, changes = 0;
  ASSERT_TRUE(*SendSnapshot(*leader.state, *second.state, &whole));
  ASSERT_TRUE(*SendSnapshot(*second.state, *third.state, &changes));
  EXPECT_LT(changes, whole / 20);
  EXPECT_EQ(ExpectSameVersions(*third.state, *leader.state), 9u);
}

TEST(TimestampedSnapshotTest, BrokenStreamResendsUnderATenth) {
  for (const bool restarts : {false, true}) {
    TestMachine one(Stamped()), other(Stamped()), fresh(Stamped()), receiver(Stamped());
    TestLog log;
    log.WriteAt(7, {.inserts = NumberedQuads(0, 2000)});  // All rows lie above `resolved`.
    ASSERT_TRUE(log.ApplyTo(*one.state).ok());
    size_t whole = 0, sent = 0;
    ASSERT_TRUE(*SendSnapshot(*one.state, *fresh.state, &whole));
    ASSERT_FALSE(*SendSnapshot(*one.state, *receiver.state, &sent, whole * 6 / 10));
    if (restarts) receiver.Start();
    log.WriteAt(8, {.deletes = NumberedQuads(0, 10), .inserts = NumberedQuads(3000, 10)});
    ASSERT_TRUE(log.ApplyTo(*other.state).ok());
    ASSERT_TRUE(*SendSnapshot(*other.state, *receiver.state, &sent));
    EXPECT_LT(sent, whole + whole / 10) << restarts;
    EXPECT_EQ(ExpectSameVersions(*receiver.state, *other.state, 6), 3u);
  }
}

// Three replicas with short retention send each other snapshots, which break off, while they
// restart and entries go on.
TEST(TimestampedSnapshotTest, AnyMixOfStreamsKeepsTheVersionsRight) {
  uint64_t installed = 0, served = 0;
  for (uint64_t seed = 1; seed <= 16 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed, "mix");
    Traffic traffic(seed, 4 + random.Below(200));
    TestMachine truth(Stamped());
    std::array<TestMachine, 3> machines{TestMachine(Stamped(5, seed % 3 > 0)),
                                        TestMachine(Stamped(30, seed % 4 < 2)),
                                        TestMachine(Stamped(10'000, seed % 5 > 1))};
    traffic.Run(300);
    for (int round = 0; round < 40; ++round) {
      traffic.Run(1 + random.Below(8));
      const uint64_t from = random.Below(2) + (seed % 2), to = (from + 1 + random.Below(2)) % 3;
      TestMachine &sender = machines[from], &receiver = machines[to];
      ASSERT_TRUE(traffic.log.ApplyTo(*sender.state).ok());
      ASSERT_TRUE(traffic.log.ApplyTo(*truth.state).ok());
      if (random.OneIn(5)) sender.state->AllowTimestampedSnapshots(false);
      size_t sent = 0;
      const auto done = SendSnapshot(*sender.state, *receiver.state, &sent,
                                     random.OneIn(3) ? SIZE_MAX : random.Below(1500));
      sender.state->AllowTimestampedSnapshots(true);
      ASSERT_TRUE(done.ok()) << ToString(done.status());
      for (TestMachine& machine : machines) {
        if (random.OneIn(3)) machine.env.RunUntilIdle();
        if (random.OneIn(8)) machine.Start();
      }
      if (!*done) continue;
      ++installed;
      served += ExpectSameVersions(*receiver.state, *truth.state, traffic.now() - 15);
    }
  }
  EXPECT_GT(installed, 100u);
  EXPECT_GT(served, 5 * installed);
}

TEST(TimestampedSnapshotTest, OlderFormatIsUsedUnlessBothSidesAllowTheNewOne) {
  TestLog log;
  log.WriteAt(7, {.inserts = NumberedQuads(0, 20)});
  for (const bool sender_allows : {false, true}) {
    TestMachine sender(Stamped()), receiver(Stamped());
    sender.state->AllowTimestampedSnapshots(sender_allows);
    receiver.state->AllowTimestampedSnapshots(!sender_allows);
    ASSERT_TRUE(log.ApplyTo(*sender.state).ok());
    const std::string base = *receiver.state->SnapshotBase();
    const std::string whole = EncodeSnapshotChunk({0, SnapshotStart{NoBase()}});
    EXPECT_EQ(*(*sender.state->OpenSnapshot(base))->NextChunk(300), whole);
    EXPECT_EQ(*(*sender.state->OpenBackup(EncodeTimestampedBase(NoBase())))->NextChunk(300), whole);
    size_t sent = 0;
    ASSERT_TRUE(*SendSnapshot(*sender.state, *receiver.state, &sent));
    EXPECT_EQ(ExpectSameVersions(*receiver.state, *sender.state), 1u);
  }
}

TEST(TimestampedSnapshotTest, ImpossibleVersionsAreRefused) {
  const SnapshotStart start{NoBase(), SnapshotStart::Sender{{Timestamp{8}, Timestamp{9}}, {}}};
  const SnapshotChanges one{.writes = {.inserts = {NumberedQuad(1)}}};
  const SnapshotChanges twice{.writes = {.inserts = {NumberedQuad(1), NumberedQuad(1)}}};
  const std::vector<SnapshotVersions> wrong = {{one, {}, {}, {{10}}},
                                               {one, {}, {}, {{3, 4}}},
                                               {one, Timestamp{3}, {}, {{3}}},
                                               {one, {}, {}, {}},
                                               {twice, {}, {}, {{3}, {3}}}};
  TestMachine receiver(Stamped());
  for (const SnapshotVersions& versions : wrong) {
    const auto writer = *receiver.state->BeginSnapshot(LogIndex{4}, RaftTerm{1}, {});
    ASSERT_TRUE(writer->AddChunk(EncodeSnapshotChunk({0, start})).ok());
    EXPECT_TRUE(absl::IsDataLoss(writer->AddChunk(EncodeSnapshotChunk({1, versions}))));
  }
}

}  // namespace
}  // namespace quadraft::store
