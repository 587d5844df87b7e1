// A large entry is worked out in slices: what it comes to is what it comes to at once, and nobody sees a half of it.
#include <gtest/gtest.h>

#include "core/txn/clear.h"
#include "core/txn/session.h"
#include "store/state/graph_state_testing.h"

namespace quadraft::store {
namespace {

const GraphState::Options kSlices = {
    .applied_items_per_slice = 7, .index = {.recent_rows_max = 60, .block_rows = 5}, .dictionary = {.cache_terms = 64}};

TEST_F(GraphStateTest, AnEntryInSlicesComesToTheSameAndShowsAtOnce) {
  Open(kSlices);
  Random random(1, "ahead");
  Model model;
  int slices = 0;
  for (int i = 0; i < 80; ++i) {
    const uint64_t digest_before = state->content_digest().low;
    const ApplyResult expected = model.Add(RandomWrites(random, 120));
    const bool to_the_end = random.Below(3) > 0;  // Apply does what is left.
    for (bool done = false; !done && (to_the_end || random.Below(8) > 0); ++slices) {
      const auto ready = state->WorkAhead(model.entries.back());
      ASSERT_TRUE(ready.ok()) << ToString(ready.status());
      done = *ready;
      EXPECT_EQ(state->content_digest().low, digest_before);
      if (random.Below(20) == 0) {
        EXPECT_EQ(*ReadAll(*state->LatestView()), model.at[model.at.size() - 2]);
      }
      env.RunOne();  // Folds and merges go on meanwhile.
    }
    EXPECT_EQ(Apply(model.entries.back()), expected) << i;
  }
  EXPECT_GT(slices, 1000);
  ExpectIs(*state, model.at.back());
  for (uint64_t t = 0; t < model.at.size(); t += 9) EXPECT_EQ(*ReadAll(**state->ViewAt(Timestamp(t))), model.at[t]) << t;
}

TEST_F(GraphStateTest, LargeEntriesWithOnePredicateFindTheirQuads) {
  Open(kSlices);
  Random random(2, "one predicate");
  Model model;
  for (int i = 0; i < 24; ++i) {
    txn::WriteSet writes;
    for (int n = 0; n < 400; ++n) {
      if (random.OneIn(2)) continue;
      (i % 3 == 2 ? writes.deletes : writes.inserts)
          .push_back({Term::Iri(StrCat("x:", n / 4)), Term::Iri(StrCat("x:p", i % 2)), Term::Iri(StrCat("x:", n % 2)),
                      n % 4 < 2 ? Term() : Term::Iri("x:g")});
    }
    const ApplyResult expected = model.Add(writes);
    EXPECT_EQ(Apply(model.entries.back()), expected) << i;
    env.RunOne();
  }
  ExpectIs(*state, model.at.back());
}

TEST_F(GraphStateTest, LargeEntriesWithFewObjectsFindTheirQuads) {
  Open({});
  Random random(2, "few objects");
  Model model;
  for (int i = 0; i < 4; ++i) {
    txn::WriteSet writes;
    for (int n = 0; n < 9000; ++n) {
      if (random.OneIn(2)) continue;
      (i == 2 ? writes.deletes : writes.inserts)
          .push_back({Term::Iri(StrCat("x:", n / 2)), Term::Iri("x:year"), Term::Literal(StrCat(n % 5), rdf::kXsdInteger), Term()});
    }
    const ApplyResult expected = model.Add(writes);
    EXPECT_EQ(Apply(model.entries.back()), expected) << i;
    env.RunUntilIdle();
  }
  ExpectIs(*state, model.at.back());
}

// `quadraft-sim run --scenario register --seed 700259`: what came behind took the terms that the rest of it brought for new ones, and
// quads with them for absent.
TEST_F(GraphStateTest, WhatIsAppliedWithTheRestOfAnEntrySeesIt) {
  Open(kSlices);
  Random random(4, "ahead");
  Model model;
  for (int i = 0; i < 60; ++i) {
    const size_t first = model.entries.size();
    std::vector<ApplyResult> expected;
    txn::WriteSet writes;
    for (int n = 0; n < 10; ++n) writes.inserts.push_back({Term::Iri(StrCat("x:", i, "-", n)), Term::Iri("x:p"), Term::Iri("x:o"), {}});
    expected.push_back(model.Add(writes));
    expected.push_back(model.Add({.deletes = {writes.inserts[9]}, .inserts = {writes.inserts[8]}}));
    for (uint64_t slices = random.Below(4); slices > 0; --slices) ASSERT_TRUE(state->WorkAhead(model.entries[first]).ok());
    const auto results = state->Apply(std::span(model.entries).subspan(first));
    ASSERT_TRUE(results.ok());
    for (size_t n = 0; n < expected.size(); ++n) EXPECT_EQ(*DecodeApplyResult(*(*results)[n]), expected[n]) << i;
  }
  ExpectIs(*state, model.at.back());
}

TEST_F(GraphStateTest, AHalfOfAnEntryIsLostWithTheProcess) {
  Open(kSlices);
  Random random(2, "ahead");
  Model model;
  for (int i = 0; i < 30; ++i) {
    const ApplyResult expected = model.Add(RandomWrites(random, 100));
    for (int slice = 0; slice < 5; ++slice) ASSERT_TRUE(state->WorkAhead(model.entries.back()).ok());
    ASSERT_TRUE(state->MakeDurable(state->applied_index()).ok());
    Open(kSlices);
    ExpectIs(*state, model.at[model.at.size() - 2]);
    EXPECT_EQ(Apply(model.entries.back()), expected) << i;
  }
  ExpectIs(*state, model.at.back());
}

// DROP, CLEAR and PUT: what is in a graph is found where the entry is applied.
void GraphsAreEmptied(GraphStateTest& test, const GraphState::Options& options, bool datasets = false) {
  const auto& state = test.state;
  MemoryEnv& env = test.env;
  test.Open(options);
  Random random(5, "ahead");
  QuadSet quads;
  uint64_t index = 0;
  for (int i = 0; i < 150; ++i) {
    txn::WriteSet writes = RandomWrites(random, 40);
    const auto any_dataset = [&] { return datasets && random.OneIn(2) ? "00112233445566ff" : ""; };
    for (auto* const side : {&writes.deletes, &writes.inserts}) {
      for (Quad& quad : *side) quad.graph = rdf::StoredGraph(any_dataset(), quad.graph);
    }
    std::string payload = txn::EncodeWriteSet(writes);
    QuadSet next = quads;
    if (random.OneIn(2)) {
      using Target = txn::GraphClear::Target;
      const Term graphs[] = {Term::DefaultGraph(), Term::Iri("http://example/g0"), Term::Iri("http://example/g1"), Term::Iri("x:none")};
      txn::GraphClear clear{.target = static_cast<Target>(random.Between(1, 3)), .graph = graphs[random.Below(4)]};
      clear.in_one_dataset = datasets && clear.target != Target::kGraph;
      clear.graph = rdf::StoredGraph(any_dataset(), clear.in_one_dataset ? Term::DefaultGraph() : clear.graph);
      payload = txn::EncodeClear(clear, payload);
      std::erase_if(next, [&](const Quad& quad) { return clear.Empties(quad.graph); });
    }
    for (const Quad& quad : writes.deletes) next.erase(quad);
    for (const Quad& quad : writes.inserts) next.insert(quad);
    ApplyResult expected;
    for (const Quad& quad : next) expected.inserted += !quads.contains(quad);
    for (const Quad& quad : quads) expected.deleted += !next.contains(quad);
    const raft::Entry entry{RaftTerm{1}, LogIndex{++index}, raft::EntryKind::kNormal, std::make_shared<const std::string>(payload)};
    EXPECT_EQ(state->IsMuchWork(entry), txn::IsClear(payload));
    for (uint64_t slices = random.Below(12); slices > 0; --slices) {
      ASSERT_TRUE(state->WorkAhead(entry).ok());
      env.RunOne();
    }
    EXPECT_EQ(test.Apply(entry), expected) << i;
    quads = std::move(next);
    if (i % 30 == 0) test.ExpectIs(*state, quads);
    if (i % 7 == 0) {
      ASSERT_TRUE(state->MakeDurable(entry.index).ok());
      test.Open(options);
    }
  }
  test.ExpectIs(*state, quads);
}

TEST_F(GraphStateTest, GraphsAreEmptiedAsSetArithmeticSays) { GraphsAreEmptied(*this, kSlices); }

// The same, and what stays moves to a new space whenever that is less.
TEST_F(GraphStateTest, WhatIsNotEmptiedMayMove) {
  GraphState::Options options = kSlices;
  options.moved_from = 1;
  GraphsAreEmptied(*this, options);
  env.RunUntilIdle();
  const auto it = kv->NewIterator();
  it->Seek("x");
  EXPECT_FALSE(it->Valid() && it->key()[0] == kOldSpaceKind) << "the old spaces are swept";
}

TEST_F(GraphStateTest, OneDatasetIsEmptiedAsSetArithmeticSays) { GraphsAreEmptied(*this, kSlices, /*datasets=*/true); }

TEST_F(GraphStateTest, OneDatasetIsEmptiedByMovesAndStagedRuns) {
  GraphState::Options options = kSlices;
  options.moved_from = 1;
  GraphsAreEmptied(*this, options, /*datasets=*/true);
}

TEST_F(GraphStateTest, TheQuadsOfADatasetAreCountedApartFromTheOthers) {
  Open({});
  const auto stored = [](const Term& graph) { return rdf::StoredGraph("00112233445566ff", graph); };
  const Term graphs[] = {Term::DefaultGraph(), Term::Iri("x:g"), stored(Term::DefaultGraph()), stored(Term::Iri("x:g"))};
  txn::WriteSet writes;
  for (int graph = 0; graph < 4; ++graph) {
    for (int i = 0; i < 1 << graph; ++i) writes.inserts.push_back({Term::Iri(StrCat("x:s", i)), Term::Iri("x:p"), Term::Iri("x:o"), graphs[graph]});
  }
  Model model;
  model.Add(writes);
  Apply(model.entries.back());
  using enum txn::GraphClear::Target;
  EXPECT_EQ(*state->QuadsIn({.target = kAll, .graph = graphs[0], .in_one_dataset = true}), 3u);
  EXPECT_EQ(*state->QuadsIn({.target = kNamed, .graph = graphs[0], .in_one_dataset = true}), 2u);
  EXPECT_EQ(*state->QuadsIn({.target = kAll, .graph = graphs[2], .in_one_dataset = true}), 12u);
  EXPECT_EQ(*state->QuadsIn({.target = kNamed, .graph = graphs[2], .in_one_dataset = true}), 8u);
  EXPECT_EQ(*state->QuadsIn({.target = kAll, .graph = graphs[2], .spared = {graphs[3]}, .in_one_dataset = true}), 4u);
}

TEST_F(GraphStateTest, DeadRowsOfOneGraphDoNotShrinkTheCountOfAnother) {
  Open({});
  Model model;
  txn::WriteSet live, dead;
  for (int i = 0; i < 6000; ++i) {
    const bool stays = i % 2 == 0;
    (stays ? live : dead).inserts.push_back({Term::Iri(StrCat("x:s", i)), Term::Iri("x:p"), Term::Iri("x:o"), Term::Iri(stays ? "x:g" : "x:h")});
  }
  for (const txn::WriteSet& writes : {live, dead, txn::WriteSet{.deletes = dead.inserts}}) {
    model.Add(writes);
    Apply(model.entries.back());
  }
  EXPECT_EQ(*state->QuadsIn({.graph = Term::Iri("x:g")}), 3000u);
  EXPECT_EQ(*state->QuadsIn({.graph = Term::Iri("x:h")}), 0u);
}

// Most of it goes while it is applied, and a snapshot comes or the process ends before it is.
TEST_F(GraphStateTest, AMoveThatIsNotEndedLeavesNothing) {
  GraphState::Options options = kSlices;
  options.moved_from = 1;
  Open(options);
  Model model;
  txn::WriteSet writes;
  for (int i = 0; i < 300; ++i) writes.inserts.push_back({Term::Iri(StrCat("x:s", i)), Term::Iri("x:p"), Term::Iri("x:o"), Term::Iri(i % 3 == 0 ? "x:g" : "x:h")});
  model.Add(writes);
  Apply(model.entries.back());
  const std::string clear = txn::EncodeClear({.graph = Term::Iri("x:h")}, txn::EncodeWriteSet({}));
  const raft::Entry entry{RaftTerm{1}, LogIndex{2}, raft::EntryKind::kNormal, std::make_shared<const std::string>(clear)};
  for (int slice = 0; slice < 10; ++slice) ASSERT_FALSE(*state->WorkAhead(entry));
  ASSERT_TRUE(state->MakeDurable(LogIndex{1}).ok());
  Open(options);
  ExpectIs(*state, model.at.back());
  while (!*state->WorkAhead(entry)) {
  }
  ExpectIs(*state, model.at.back());
  EXPECT_EQ(Apply(entry), (ApplyResult{0, 200}));
  EXPECT_EQ(state->quad_count(), 100u);
  EXPECT_TRUE(state->CheckConsistency().ok());
  Open(options);
  EXPECT_EQ(state->applied_index(), LogIndex{2}) << "it is durable at once";
  EXPECT_EQ(state->quad_count(), 100u);
  env.RunUntilIdle();
  const auto it = kv->NewIterator();
  it->Seek("x");
  EXPECT_FALSE(it->Valid() && it->key()[0] == kOldSpaceKind);
}

TEST_F(GraphStateTest, TheSmallerOfTwoLargeGraphsIsEmptiedThroughStagedRuns) {
  GraphState::Options options = kSlices;
  options.moved_from = 100;
  Open(options);
  Model model;
  txn::WriteSet writes;
  for (int i = 0; i < 900; ++i) writes.inserts.push_back({Term::Iri(StrCat("x:s", i)), Term::Iri("x:p"), Term::Iri("x:o"), Term::Iri(i % 3 == 0 ? "x:g" : "x:h")});
  model.Add(writes);
  Apply(model.entries.back());
  const std::string clear = txn::EncodeClear({.graph = Term::Iri("x:g")}, txn::EncodeWriteSet({.inserts = {writes.inserts[0]}}));
  const raft::Entry entry{RaftTerm{1}, LogIndex{2}, raft::EntryKind::kNormal, std::make_shared<const std::string>(clear)};
  const auto has_keys = [this](char kind) {
    const auto it = kv->NewIterator();
    it->Seek(std::string(1, kind));
    return it->Valid() && it->key()[0] == kind;
  };
  while (!has_keys(kStagedRunKind)) ASSERT_FALSE(*state->WorkAhead(entry));
  EXPECT_TRUE(absl::IsAborted((*state->BeginSnapshot(LogIndex{9}, RaftTerm{1}, {}))->AddChunk("")));
  ASSERT_TRUE(state->MakeDurable(LogIndex{1}).ok());
  Open(options);
  EXPECT_FALSE(has_keys(kStagedRunKind));
  while (!*state->WorkAhead(entry)) env.RunOne();
  ExpectIs(*state, model.at.back());

  EXPECT_EQ(Apply(entry), (ApplyResult{0, 299}));
  EXPECT_EQ(state->stats().recent_rows, 0u);
  Open(options);
  QuadSet left = model.at.back();
  std::erase_if(left, [&](const Quad& quad) { return quad.graph.value == "x:g" && quad != writes.inserts[0]; });
  ExpectIs(*state, left);
  EXPECT_EQ(*ReadAll(**state->ViewAt(Timestamp{1})), model.at.back());
  env.RunUntilIdle();
  EXPECT_FALSE(has_keys(kStagedRunKind) || has_keys(kOldRunKind));
}

TEST_F(GraphStateTest, OnAFullDiskGraphsAreEmptiedAndTheLogKeepsThem) {
  GraphState::Options options = kSlices;
  options.moved_from = 1;
  Open(options);
  Model model;
  txn::WriteSet writes;
  for (int i = 0; i < 300; ++i) writes.inserts.push_back({Term::Iri(StrCat("x:s", i)), Term::Iri("x:p"), Term::Iri("x:o")});
  model.Add(writes);
  Apply(model.entries.back());
  ASSERT_TRUE(state->MakeDurable(LogIndex{1}).ok());
  env.memory_disk().set_space({.total_bytes = 1u << 30});
  const std::string clear = txn::EncodeClear({.target = txn::GraphClear::Target::kAll}, txn::EncodeWriteSet({}));
  const raft::Entry entry{RaftTerm{1}, LogIndex{2}, raft::EntryKind::kNormal, std::make_shared<const std::string>(clear)};
  EXPECT_EQ(Apply(entry), (ApplyResult{0, 300}));
  EXPECT_EQ(state->quad_count(), 0u);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(absl::IsResourceExhausted(state->MakeDurable(LogIndex{2}))) << "it only waits for space";
  env.memory_disk().set_space({.total_bytes = 1u << 30, .free_bytes = 1u << 30});
  env.RunUntilIdle();
  EXPECT_TRUE(state->MakeDurable(LogIndex{2}).ok());
  Open(options);
  EXPECT_EQ(state->applied_index(), LogIndex{2});
  EXPECT_EQ(state->quad_count(), 0u);
}

// docs/adr/0017-small-updates-pass.md: worked out before it has its place, while others change the same few quads, and whole graphs of them.
void OthersComeBefore(GraphStateTest& test, const GraphState::Options& options, bool clears, bool offloads = false) {
  test.Open(options);
  const auto& state = test.state;
  if (offloads) state->OffloadWorkAhead([] {});
  Random random(7, "early");
  Model model;
  for (int round = 0; round < 40; ++round) {
    const txn::WriteSet large = RandomWrites(random, 80);
    const raft::Entry early{RaftTerm{1}, LogIndex{}, raft::EntryKind::kNormal, MakeEntry(1, large).payload};
    for (uint64_t others = random.Below(30); others > 0; --others) {
      for (uint64_t slices = random.Below(4); slices > 0; --slices) ASSERT_TRUE(state->WorkAhead(early).ok());
      const txn::WriteSet small = RandomWrites(random, 3);
      ApplyResult expected = model.Add(small);
      if (clears && random.Below(10) == 0) {
        const txn::GraphClear clear{.target = static_cast<txn::GraphClear::Target>(random.Between(1, 3))};
        QuadSet next = model.at[model.at.size() - 2];
        expected = {};
        const uint64_t before = next.size(), cleared = std::erase_if(next, [&](const Quad& quad) { return clear.Empties(quad.graph); });
        expected.deleted = cleared;
        ASSERT_EQ(next.size(), before - cleared);
        model.at.back() = next;
        model.entries.back().payload = std::make_shared<const std::string>(txn::EncodeClear(clear, txn::EncodeWriteSet({})));
      }
      for (uint64_t slices = random.Below(3); slices > 0; --slices) ASSERT_TRUE(state->WorkAhead(model.entries.back()).ok());
      ASSERT_EQ(test.Apply(model.entries.back()), expected) << round;
      test.env.RunOne();
    }
    if (random.Below(5) == 0) continue;  // It never gets its place.
    const ApplyResult expected = model.Add(large);
    model.entries.back().payload = early.payload;
    for (uint64_t slices = random.Below(20); slices > 0; --slices) ASSERT_TRUE(state->WorkAhead(model.entries.back()).ok());
    ASSERT_EQ(test.Apply(model.entries.back()), expected) << round;
    if (random.Below(2) == 0) {
      ASSERT_TRUE(*state->WorkAhead({}));
    }
    test.ExpectIs(*state, model.at.back());
  }
  if (clears) return;  // They may have left no older versions.
  for (uint64_t t = 0; t < model.at.size(); t += 9) EXPECT_EQ(*ReadAll(**state->ViewAt(Timestamp(t))), model.at[t]) << t;
}

TEST_F(GraphStateTest, WhatHasNoPlaceYetComesAfterWhatIsAppliedMeanwhile) {
  OthersComeBefore(*this, kSlices, false);
}

TEST_F(GraphStateTest, OthersPassWhileWorkersHaveAnEntry) {
  GraphState::Options options = kSlices;
  options.applied_items_per_slice = 24;
  options.moved_from = 10;
  OthersComeBefore(*this, options, /*clears=*/true, /*offloads=*/true);
}

TEST_F(GraphStateTest, EveryWaitForWorkersEndsWithAResumption) {
  Open(kSlices);
  const auto resumed = std::make_shared<int>(0);
  state->OffloadWorkAhead([resumed] { ++*resumed; });
  Random random(7, "resumed");
  Model model;
  int waits = 0;
  for (int round = 0; round < 10; ++round) {
    const ApplyResult expected = model.Add(RandomWrites(random, 80));
    while (!state->WorkAhead(model.entries.back()).value()) {
      if (!state->awaits_workers()) continue;
      for (++waits; *resumed < waits;) ASSERT_TRUE(env.RunOne());
      ASSERT_FALSE(state->awaits_workers());
    }
    ASSERT_EQ(Apply(model.entries.back()), expected);
  }
  ExpectIs(*state, model.at.back());
  EXPECT_GT(waits, 10);
  // Work that is given up must not leave the replica waiting either.
  const raft::Entry early{.payload = model.entries.back().payload};
  while (!state->awaits_workers()) ASSERT_FALSE(state->WorkAhead(early).value());
  ASSERT_TRUE(state->WorkAhead({}).value());
  EXPECT_EQ(*resumed, waits + 1);
}

TEST_F(GraphStateTest, GraphsAreEmptiedBeforeWhatHasNoPlaceYet) {
  OthersComeBefore(*this, kSlices, true);
}

TEST_F(GraphStateTest, WhatHasNoPlaceYetBeginsAnewInANewSpace) {
  GraphState::Options options = kSlices;
  options.moved_from = 10;
  OthersComeBefore(*this, options, true);
}

// The others may bring a quad whose term nobody knew when it was looked up.
TEST_F(GraphStateTest, WhatHasNoPlaceYetDeletesWhatCameMeanwhile) {
  Open(kSlices);
  const Quad quad{Term::Iri("x:s"), Term::Iri("x:p"), Term::Iri("x:o"), {}};
  const txn::WriteSet large{.deletes = {quad}};
  const raft::Entry early{RaftTerm{1}, LogIndex{}, raft::EntryKind::kNormal, MakeEntry(1, large).payload};
  while (!*state->WorkAhead(early)) {
  }
  Model model;
  model.Add({.inserts = {quad}});
  Apply(model.entries.back());
  model.Add(large);
  model.entries.back().payload = early.payload;
  EXPECT_EQ(Apply(model.entries.back()), (ApplyResult{0, 1}));
  ExpectIs(*state, {});
}

// A PUT of some data over a graph of any size.
TEST_F(GraphStateTest, EmptyingAGraphIsMuchWorkWhateverElseTheEntryDoes) {
  for (const size_t bytes : {size_t{0}, size_t{100'000}, size_t{250'000}}) {
    const txn::WriteSet writes{.inserts = {{Term::Iri("x:s"), Term::Iri("x:p"), Term::Literal(std::string(bytes, 'x')), {}}}};
    const std::string clear = txn::EncodeClear({}, txn::EncodeWriteSet(writes));
    const txn::SessionCommand command{.kind = txn::SessionCommand::Kind::kUpdate, .sequence = 1, .writes = clear};
    for (const std::string& payload : {clear, txn::EncodeSessionCommand(command)}) {
      const raft::Entry entry{RaftTerm{1}, LogIndex{1}, raft::EntryKind::kNormal, std::make_shared<const std::string>(payload)};
      EXPECT_TRUE(state->IsMuchWork(entry)) << bytes;
    }
  }
}

TEST_F(GraphStateTest, ATermThatIsNoneIsSeenBeforeAnyQuadChanges) {
  Open(kSlices);
  Model model;
  Random random(3, "ahead");
  model.Add({.inserts = {RandomQuad(random), RandomQuad(random)}});
  Apply(model.entries.back());
  txn::WriteSet writes{.deletes = {model.at.back().begin(), model.at.back().end()}};
  for (int i = 0; i < 50; ++i) writes.inserts.push_back({Term::Iri("x:s"), Term::Iri("x:p"), Term::Iri(StrCat("x:o", i)), {}});
  std::string bytes = txn::EncodeWriteSet(writes);
  bytes[bytes.rfind("x:o49") - 1] = '\x7F';  // Its kind.
  for (uint64_t index = 2; index < 4; ++index) {
    const raft::Entry entry{RaftTerm{1}, LogIndex{index}, raft::EntryKind::kNormal, std::make_shared<const std::string>(bytes)};
    while (index == 3 && !*state->WorkAhead(entry)) {
    }
    const auto results = state->Apply({&entry, 1});
    ASSERT_TRUE(results.ok());
    EXPECT_EQ(results->front().status().code(), absl::StatusCode::kDataLoss);
    ExpectIs(*state, model.at.back());
  }
}

TEST_F(GraphStateTest, WhatIsLongToStoreIsSaidToBe) {
  Open(kSlices);
  Model model;
  txn::WriteSet writes;
  for (int i = 0; i < 2000; ++i) writes.inserts.push_back({Term::Iri("x:s"), Term::Iri("x:p"), Term::Iri(StrCat("x:o", i)), {}});
  model.Add(writes);
  Apply(model.entries.back());
  EXPECT_TRUE(state->StoresMuch(LogIndex{1}));
  env.RunUntilIdle();
  EXPECT_FALSE(state->StoresMuch(LogIndex{1}));
  ExpectIs(*state, model.at.back());
}

}  // namespace
}  // namespace quadraft::store
