// Snapshots that build upon what their receiver has: its state, or what streams that broke off have left.
#include <gtest/gtest.h>

#include "store/state/graph_state_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

struct Node {
  explicit Node(GraphState::Options with = {.index = {.recent_rows_max = 40}}) : options(with) { Start(); }
  void Start() {
    state.reset(), kv.reset();
    kv = std::move(*KvStore::Open(env, "state", Tiny()));
    auto opened = GraphState::Open(*kv, kGroup, options);
    ASSERT_TRUE(opened.ok()) << ToString(opened.status());
    state = std::move(*opened);
  }
  void ApplyTo(const Model& model, uint64_t index) {
    const uint64_t from = state->applied_index().value();
    const auto results = state->Apply({model.entries.data() + from, index - from});
    ASSERT_TRUE(results.ok()) << ToString(results.status());
  }
  GraphState::Options options;
  MemoryEnv env;
  std::unique_ptr<KvStore> kv;
  std::unique_ptr<GraphState> state;
};

GraphState::Options InLayout(bool dense) {
  return {.index = {.recent_rows_max = 40}, .dictionary = {.dense_if_empty = dense}};
}

struct IncrementalSnapshotTest : testing::Test {
  void Grow(int entries, size_t size = 8, uint64_t range = 30) {
    for (int i = 0; i < entries; ++i) {
      txn::WriteSet writes;
      for (uint64_t n = random.Below(size); n > 0; --n) writes.deletes.push_back(RandomQuad(random, range));
      for (uint64_t n = random.Below(2 * size); n > 0; --n) writes.inserts.push_back(RandomQuad(random, range));
      model.Add(writes);
    }
  }
  // Up to `chunks_max` chunks; whether all came and were installed.
  StatusOr<bool> Send(Node& from, Node& to, size_t chunks_max = ~size_t{0}) {
    QR_ASSIGN_OR_RETURN(const std::string base, to.state->SnapshotBase());
    QR_ASSIGN_OR_RETURN(auto reader, from.state->OpenSnapshot(base));
    QR_ASSIGN_OR_RETURN(auto writer, to.state->BeginSnapshot(reader->index(), reader->term(), {}));
    for (size_t n = 0; n < chunks_max; ++n) {
      QR_ASSIGN_OR_RETURN(const std::string chunk, reader->NextChunk(200));
      if (chunk.empty()) {
        QR_RETURN_IF_ERROR(writer->Commit());
        return true;
      }
      sent += chunk.size();
      QR_RETURN_IF_ERROR(writer->AddChunk(chunk));
    }
    return false;
  }
  void ExpectIs(Node& node, uint64_t index) {
    EXPECT_EQ(node.state->applied_index(), LogIndex(index));
    EXPECT_EQ(*ReadAll(*node.state->LatestView()), model.at[index]);
    const Status status = node.state->CheckConsistency();
    EXPECT_TRUE(status.ok()) << ToString(status);
  }
  Random random{11, "incremental"};
  Model model;
  size_t sent = 0;
};

TEST_F(IncrementalSnapshotTest, WhoIsALittleBehindGetsWhatChanged) {
  Grow(200);
  Node leader, follower, fresh;
  leader.ApplyTo(model, 200);
  follower.ApplyTo(model, 200);
  Grow(6);
  leader.ApplyTo(model, 206);
  ASSERT_TRUE(*Send(leader, fresh));
  const size_t whole = std::exchange(sent, 0);
  ExpectIs(fresh, 206);
  const auto before = follower.state->LatestView();
  ASSERT_TRUE(*Send(leader, follower));
  EXPECT_LT(sent, whole / 4);
  ExpectIs(follower, 206);
  EXPECT_EQ(*ReadAll(*before), model.at[200]) << "an open view keeps its moment";
  EXPECT_FALSE(follower.state->ViewAt(Timestamp(205)).ok());
  follower.env.RunUntilIdle();
  follower.Start();  // It was durable, and life goes on.
  ExpectIs(follower, 206);
  Grow(30);
  follower.ApplyTo(model, 236);
  ExpectIs(follower, 236);
}

TEST_F(IncrementalSnapshotTest, AReaderKnowsHowFarItIs) {
  Grow(200, 8, 300);
  Node leader, follower, fresh;
  follower.ApplyTo(model, 200);
  Grow(60, 8, 300);
  leader.ApplyTo(model, 260);
  for (Node* const receiver : {&follower, &fresh}) {
    const auto reader = *leader.state->OpenSnapshot(*receiver->state->SnapshotBase());
    std::vector<std::pair<size_t, double>> steps;  // The bytes so far, and the share that it said.
    size_t bytes = 0;
    while (const size_t more = reader->NextChunk(200)->size()) steps.emplace_back(bytes += more, reader->share_read());
    ASSERT_GT(steps.size(), 10u);
    for (const auto& [so_far, share] : steps) EXPECT_NEAR(share, static_cast<double>(so_far) / bytes, 0.15);
    EXPECT_EQ(reader->share_read(), 1);
  }
}

TEST_F(IncrementalSnapshotTest, WhoeverSendsNextGoesOnWhereAStreamBrokeOff) {
  Grow(200);
  Node one, other, follower;
  one.ApplyTo(model, 200);
  ASSERT_TRUE(*Send(one, follower));
  const size_t whole = std::exchange(sent, 0);
  for (int round = 0; round < 2; ++round) {
    SCOPED_TRACE(round);
    Node receiver;
    EXPECT_FALSE(*Send(one, receiver, 45));
    if (round == 1) receiver.Start();  // It loses what was not folded.
    Grow(3);
    other.ApplyTo(model, model.entries.size());
    const size_t before = std::exchange(sent, 0);
    ASSERT_TRUE(*Send(other, receiver));
    EXPECT_LT(sent, whole - before / 2);
    ExpectIs(receiver, model.entries.size());
    sent = 0;
  }
}

// Senders and receiver restart, and streams break off, anywhere; entries go on.
TEST_F(IncrementalSnapshotTest, AnyMixOfStreamsAndRestartsEndsInTheSameState) {
  int resumed = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    random = Random(seed, "mix");
    model = {};
    const uint64_t range = 3 + random.Below(40);
    Node one(InLayout(seed % 2 == 0)), other(InLayout(seed % 4 < 2)), receiver(InLayout(seed % 3 > 0));
    Grow(60 + static_cast<int>(random.Below(100)), 8, range);
    receiver.ApplyTo(model, random.OneIn(2) ? 0 : random.Below(60));
    Grow(20, 8, range);
    for (int streams = 0;; ++streams) {
      ASSERT_LT(streams, 60);
      Node& sender = random.OneIn(2) ? one : other;
      sender.ApplyTo(model, model.entries.size());
      const auto done = Send(sender, receiver, random.OneIn(5) ? ~size_t{0} : random.Below(30));
      ASSERT_TRUE(done.ok()) << ToString(done.status());
      if (*done) break;
      resumed += streams > 0;
      if (random.OneIn(3)) receiver.env.RunUntilIdle();
      if (random.OneIn(3)) receiver.Start();
      if (random.OneIn(4)) sender.Start();
      if (random.OneIn(2)) Grow(static_cast<int>(random.Below(4)), 8, range);
    }
    ExpectIs(receiver, receiver.state->applied_index().value());
    receiver.env.RunUntilIdle();
    const auto it = receiver.kv->NewIterator();
    for (const char kind : {kStagedRunKind, kStagingKind, kOldSpaceKind, kOldRunKind}) {
      it->Seek(std::string(1, kind));
      for (; it->Valid() && it->key()[0] == kind; it->Next())
        EXPECT_EQ(LoadBigEndian32(it->key().data() + 5), 0u) << "left behind: " << kind;  // The dictionary's.
    }
    receiver.Start();
    ExpectIs(receiver, receiver.state->applied_index().value());
    if (HasFailure()) return;
  }
  EXPECT_GT(resumed, 10);
}

TEST_F(IncrementalSnapshotTest, WhenMostHasChangedItComesWhole) {
  Node leader, follower, fresh;
  txn::WriteSet writes;
  for (int i = 0; i < 300; ++i) writes.inserts.push_back(RandomQuad(random, 1000));
  model.Add(writes);
  follower.ApplyTo(model, 1);
  std::swap(writes.inserts, writes.deletes);
  for (int i = 0; i < 300; ++i) writes.inserts.push_back(RandomQuad(random, 1000));
  model.Add(writes);
  leader.ApplyTo(model, 2);
  ASSERT_TRUE(*Send(leader, fresh));
  const size_t whole = std::exchange(sent, 0);
  ASSERT_TRUE(*Send(leader, follower));
  EXPECT_EQ(sent, whole);
  ExpectIs(follower, 2);
}

TEST_F(IncrementalSnapshotTest, OldVersionsThatAreGoneMakeItWhole) {
  const GraphState::Options forgetful{
      .retention = 5, .retention_of_few = 5, .index = {.recent_rows_max = 20}};
  Node leader(forgetful), follower(forgetful);
  Grow(100);
  leader.ApplyTo(model, 100);
  follower.ApplyTo(model, 100);
  Grow(200);
  for (uint64_t i = 101; i <= 300; ++i) {
    leader.ApplyTo(model, i);
    leader.env.RunUntilIdle();
  }
  ASSERT_TRUE(*Send(leader, follower));
  ExpectIs(follower, 300);
}

TEST_F(IncrementalSnapshotTest, AWrongSenderIsFoundOutAndThenEverythingIsAskedFor) {
  Grow(120);
  Node leader, follower;
  leader.ApplyTo(model, 120);
  follower.ApplyTo(model, 100);
  const std::string base = *follower.state->SnapshotBase();
  auto reader = *leader.state->OpenSnapshot(base);
  auto writer = *follower.state->BeginSnapshot(reader->index(), reader->term(), {});
  bool forged = false;
  while (true) {
    std::string bytes = *reader->NextChunk(200);
    if (bytes.empty()) break;
    auto chunk = *DecodeSnapshotChunk(bytes);
    if (auto* changes = std::get_if<SnapshotChanges>(&chunk.content);
        changes != nullptr && !forged && !changes->writes.inserts.empty()) {
      changes->writes.inserts.pop_back();
      forged = true;
    }
    ASSERT_TRUE(writer->AddChunk(EncodeSnapshotChunk(chunk)).ok());
  }
  ASSERT_TRUE(forged);
  const Status refused = writer->Commit();
  EXPECT_TRUE(absl::IsDataLoss(refused)) << ToString(refused);
  writer.reset();
  ExpectIs(follower, 100);
  EXPECT_EQ(*DecodeSnapshotBase(*follower.state->SnapshotBase()), NoBase());
  ASSERT_TRUE(*Send(leader, follower));
  ExpectIs(follower, 120);
}

TEST_F(IncrementalSnapshotTest, EntriesThatComeMeanwhileEndIt) {
  Grow(120);
  Node leader, follower;
  leader.ApplyTo(model, 120);
  follower.ApplyTo(model, 100);
  auto reader = *leader.state->OpenSnapshot(*follower.state->SnapshotBase());
  auto writer = *follower.state->BeginSnapshot(reader->index(), reader->term(), {});
  ASSERT_TRUE(writer->AddChunk(*reader->NextChunk(200)).ok());
  ASSERT_TRUE(writer->AddChunk(*reader->NextChunk(200)).ok());
  follower.ApplyTo(model, 101);
  EXPECT_TRUE(absl::IsAborted(writer->AddChunk(*reader->NextChunk(200))));
  writer.reset();
  ExpectIs(follower, 101);
  ASSERT_TRUE(*Send(leader, follower));
  ExpectIs(follower, 120);
  // A sender that has applied less than the receiver has must wait.
  Node late;
  late.ApplyTo(model, 90);
  EXPECT_TRUE(absl::IsUnavailable(late.state->OpenSnapshot(*follower.state->SnapshotBase()).status()));
}

TEST_F(IncrementalSnapshotTest, ACrashAnywhereLeavesTheOldOrTheNew) {
  Grow(150, 6);
  Node leader;
  leader.ApplyTo(model, 150);
  int old_ones = 0, new_ones = 0;
  for (uint64_t stop = 1; stop < 400; stop += 1 + stop / 5) {
    SCOPED_TRACE(stop);
    Node follower;
    follower.ApplyTo(model, 130);
    follower.env.RunUntilIdle();
    follower.env.memory_disk().FailFrom(stop);
    const auto done = Send(leader, follower);
    const bool committed = done.ok() && *done;
    follower.state.reset(), follower.kv.reset();
    follower.env.Crash(random);
    follower.Start();
    if (HasFailure()) return;
    const uint64_t applied = follower.state->applied_index().value();
    EXPECT_TRUE(!committed || applied == 150);
    ExpectIs(follower, applied);
    follower.ApplyTo(model, std::max<uint64_t>(applied, 130));  // From the log.
    (applied == 150 ? new_ones : old_ones)++;
    EXPECT_TRUE(applied == 150 || *Send(leader, follower));
    ExpectIs(follower, 150);
    if (HasFailure()) return;
  }
  EXPECT_GT(old_ones, 5);
  EXPECT_GT(new_ones, 5);
}

}  // namespace
}  // namespace quadraft::store
