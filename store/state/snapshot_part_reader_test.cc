// Tests that snapshots travel in the order of places, whatever the layouts of the two stores are.
#include "store/state/snapshot_part_reader.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "store/read/term_id.h"
#include "store/state/replica_testing.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {
namespace {

GraphState::Options SortingOptions(bool dense, size_t sort_bytes = 4096) {
  return {.index = {.recent_rows_max = 300},
          .dictionary = {.dense_if_empty = dense},
          .snapshot_sort_bytes = sort_bytes};
}

Place PlaceOfTerm(const Term& subject) {
  const auto tag = static_cast<Place>(subject.is_iri() ? IdTag::kIri : IdTag::kBlank);
  return tag << kBucketBits | BucketOf(rdf::TermFingerprint(subject));
}

// The quads have subjects of both kinds, and one subject has more of them than the sorter's memory.
TestLog MixedLog() {
  Random random(5, "mixed");
  TestLog log;
  for (int entry = 0; entry < 10; ++entry) {
    txn::WriteSet writes;
    for (int i = 0; i < 80; ++i) {
      Quad quad = RandomQuad(random, 200);
      if (random.OneIn(4)) quad.subject = Term::Blank(StrCat("b", random.Below(50)));
      if (random.OneIn(3)) quad.subject = Term::Iri("http://example/hub");
      writes.inserts.push_back(quad);
    }
    log.Write(writes);
    if (entry % 3 == 0)
      log.Write({.deletes = {writes.inserts.begin(), writes.inserts.begin() + 9}});
  }
  return log;
}

// Reads a whole snapshot, checks what each chunk says about its place, and returns the quads.
std::vector<Quad> QuadsOfOrderedSnapshot(GraphState& state) {
  const auto reader = *state.OpenSnapshot(EncodeSnapshotBase(NoBase()));
  std::vector<Quad> quads;
  Place before = 0;
  for (std::string bytes; !(bytes = *reader->NextChunk(500)).empty();) {
    const SnapshotChunk chunk = *DecodeSnapshotChunk(bytes);
    const auto* const changes = std::get_if<SnapshotChanges>(&chunk.content);
    if (changes == nullptr) continue;
    for (const Quad& quad : changes->writes.inserts) {
      EXPECT_GE(PlaceOfTerm(quad.subject), before);
      EXPECT_LE(PlaceOfTerm(quad.subject), changes->through);
      quads.push_back(quad);
    }
    before = changes->through;
  }
  EXPECT_EQ(before, kPlaceEnd);
  return quads;
}

void ExpectOrderedSnapshot(GraphState& state) {
  const std::vector<Quad> quads = QuadsOfOrderedSnapshot(state);
  EXPECT_EQ(quads.size(), state.quad_count());
  EXPECT_EQ(SetOfQuads(quads), *ReadAll(*state.LatestView()));
}

TEST(SnapshotOrderTest, BothLayoutsSendInTheOrderOfPlaces) {
  for (const auto& options :
       {SortingOptions(false), SortingOptions(true), SortingOptions(true, 1u << 20)}) {
    TestMachine sender(options);
    ASSERT_TRUE(MixedLog().ApplyTo(*sender.state).ok());
    ExpectOrderedSnapshot(*sender.state);
  }
}

TEST(SnapshotOrderTest, SenderWithAFullDiskMakesSeveralPasses) {
  TestMachine sender(SortingOptions(true, 1024));
  ASSERT_TRUE(MixedLog().ApplyTo(*sender.state).ok());
  sender.env.memory_disk().set_space({.total_bytes = 1u << 30, .free_bytes = 0});
  ExpectOrderedSnapshot(*sender.state);
}

TEST(SnapshotOrderTest, StreamOfOneLayoutIsResumedByTheOther) {
  const TestLog log = MixedLog();
  TestMachine dense(SortingOptions(true)), bucketed(SortingOptions(false));
  ASSERT_TRUE(log.ApplyTo(*dense.state).ok());
  ASSERT_TRUE(log.ApplyTo(*bucketed.state).ok());
  for (const bool dense_first : {false, true}) {
    for (const bool dense_receiver : {false, true}) {
      GraphState& first = dense_first ? *dense.state : *bucketed.state;
      GraphState& second = dense_first ? *bucketed.state : *dense.state;
      TestMachine fresh(SortingOptions(dense_receiver)), receiver(SortingOptions(dense_receiver));
      size_t whole = 0, sent = 0, rest = 0;
      ASSERT_TRUE(*SendSnapshot(first, *fresh.state, &whole));
      ASSERT_FALSE(*SendSnapshot(first, *receiver.state, &sent, whole * 9 / 10));
      receiver.Start();
      ASSERT_TRUE(*SendSnapshot(second, *receiver.state, &rest));
      EXPECT_LT(rest, whole * 3 / 4);
      // The check includes the sum of the literals' bytes, which had to survive the restart.
      EXPECT_EQ(CheckedQuads(*receiver.state), *ReadAll(*first.LatestView()));
    }
  }
}

TEST(SnapshotOrderTest, LongPreparationSendsChunksThatOnlySayHowFarItIs) {
  TestMachine sender(SortingOptions(true, 1u << 20)), receiver(SortingOptions(true));
  TestLog log;
  log.Write({.inserts = NumberedQuads(0, 9000)});
  ASSERT_TRUE(log.ApplyTo(*sender.state).ok());
  const auto reader = *sender.state->OpenSnapshot(EncodeSnapshotBase(NoBase()));
  const auto writer = *receiver.state->BeginSnapshot(reader->index(), reader->term(), {});
  ASSERT_TRUE(writer->AddChunk(*reader->NextChunk(1u << 20)).ok());
  const std::string waiting = *reader->NextChunk(1u << 20);
  const SnapshotChunk decoded = *DecodeSnapshotChunk(waiting);
  EXPECT_TRUE(std::get<SnapshotChanges>(decoded.content).writes.empty());
  EXPECT_GT(reader->share_read(), 0);
  EXPECT_LT(reader->share_read(), 0.05);
  for (std::string chunk = waiting; !chunk.empty(); chunk = *reader->NextChunk(1u << 20))
    ASSERT_TRUE(writer->AddChunk(chunk).ok());
  ASSERT_TRUE(writer->Commit().ok());
  EXPECT_EQ(receiver.state->content_digest(), sender.state->content_digest());
}

TEST(SnapshotOrderTest, ShareFollowsTheBytesOfAFewLargeQuads) {
  TestMachine sender(SortingOptions(true));
  txn::WriteSet writes{.inserts = NumberedQuads(0, 200)};
  for (Quad quad : NumberedQuads(0, 8)) {
    quad.subject = Term::Blank("large");
    quad.object = Term::Literal(StrCat(writes.inserts.size(), std::string(20'000, 'x')));
    writes.inserts.push_back(quad);
  }
  TestLog log;
  log.Write(writes);
  ASSERT_TRUE(log.ApplyTo(*sender.state).ok());
  const auto reader = *sender.state->OpenSnapshot(EncodeSnapshotBase(NoBase()));
  std::vector<std::pair<size_t, double>> steps;
  size_t bytes = 0;
  while (const size_t more = reader->NextChunk(2000)->size())
    steps.emplace_back(bytes += more, reader->share_read());
  ASSERT_GT(steps.size(), 10u);
  for (const auto& [so_far, share] : steps)
    EXPECT_NEAR(share, static_cast<double>(so_far) / static_cast<double>(bytes), 0.1);
}

// The lowest dense ids are those of the oldest subjects, which say nothing about the others.
TEST(SnapshotOrderTest, ShareOfChangesIsSampledAcrossAllSubjects) {
  constexpr uint64_t kOld = 4200, kAll = 16'000;
  for (const bool oldest_change : {false, true}) {
    GraphState::Options options = SortingOptions(true);
    options.index = {};
    TestMachine sender(options);
    TestLog log;
    log.Write({.inserts = NumberedQuads(0, oldest_change ? kAll : kOld)});
    log.Write(oldest_change ? txn::WriteSet{.deletes = NumberedQuads(0, kOld)}
                            : txn::WriteSet{.inserts = NumberedQuads(kOld, kAll - kOld)});
    ASSERT_TRUE(log.ApplyTo(*sender.state).ok());
    ASSERT_TRUE(sender.state->MakeDurable(log.last()).ok());
    const BaseParts base = {{.from = 0, .version = LogIndex{1}}};
    const auto reader = *sender.state->OpenSnapshot(EncodeSnapshotBase(base));
    EXPECT_EQ(OutlineOf(*reader->NextChunk(1))->base, oldest_change ? base : NoBase());
  }
}

}  // namespace
}  // namespace quadraft::store
