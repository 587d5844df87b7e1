#include "node/shard/latches.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

using rdf::Term;

txn::WriteSet Insert(const char* subject) {
  txn::WriteSet writes;
  writes.inserts.push_back({Term::Iri(subject), Term::Iri("p"), Term::Iri("o"), {}});
  return writes;
}

std::vector<txn::ReadPattern> Reads(const char* subject) {
  txn::ReadPattern pattern;
  pattern.subject = Term::Iri(subject);
  return {pattern};
}

TEST(LatchesTest, AConflictLastsUntilTheSnapshotHoldsTheWrite) {
  Latches latches;
  const uint64_t ticket = latches.Proposed(Insert("a"));
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{4}), ticket);
  EXPECT_EQ(latches.FindConflict(Reads("b"), LogIndex{4}), std::nullopt);
  latches.Pin(LogIndex{4});  // An evaluation at 4 is under way while the entry applies at 5.
  latches.Applied(ticket, LogIndex{5});
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{4}), ticket);
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{5}), std::nullopt);
  latches.Unpin(LogIndex{4});
  EXPECT_EQ(latches.size(), 0u);
}

TEST(LatchesTest, AnEmptiedGraphTouchesAllThatMayBeInIt) {
  Latches latches;
  const uint64_t ticket = latches.Proposed({}, txn::GraphClear{.graph = Term::Iri("g")});
  std::vector<txn::ReadPattern> reads = Reads("a");
  EXPECT_EQ(latches.FindConflict(reads, LogIndex{4}), ticket);
  reads[0].graph = Term::Iri("g");
  EXPECT_EQ(latches.FindConflict(reads, LogIndex{4}), ticket);
  reads[0].graph = Term::DefaultGraph();
  EXPECT_EQ(latches.FindConflict(reads, LogIndex{4}), std::nullopt);
}

TEST(LatchesTest, WhatALaterOneHasReadStaysUntilItIsApplied) {
  Latches latches;
  const uint64_t large = latches.Proposed(Insert("a"), std::nullopt, Reads("b")), small = latches.Proposed(Insert("c"));
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt), large);
  EXPECT_EQ(latches.FindReader(Insert("a"), std::nullopt), std::nullopt);
  EXPECT_EQ(latches.FindReader({}, txn::GraphClear{.graph = Term::Iri("g")}), large);
  latches.Applied(small, LogIndex{7});  // It has passed.
  EXPECT_EQ(latches.size(), 1u);
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{7}), large);
  latches.Applied(large, LogIndex{9});
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt), std::nullopt);
  EXPECT_EQ(latches.size(), 0u);
}

// Two that hold what they read: the later one waits, so that they do not wait for each other.
TEST(LatchesTest, ReadsAreHeldBeforeThereIsAProposal) {
  Latches latches;
  const uint64_t first = latches.HoldReads(Reads("a")), second = latches.HoldReads(Reads("b"));
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt), second);
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt, first), std::nullopt);
  EXPECT_EQ(latches.FindReader(Insert("a"), std::nullopt, second), first);
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{4}), std::nullopt);
  const uint64_t proposed = latches.Proposed(Insert("c"), std::nullopt, Reads("b"));
  latches.Forget(second);
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt, first), proposed) << "it cannot be evaluated again";
  latches.Forget(first);
  EXPECT_EQ(latches.FindReader(Insert("a"), std::nullopt), std::nullopt);
}

TEST(LatchesTest, WritesMayHaveBeenHashedBefore) {
  Latches latches;
  const auto footprint = std::make_shared<txn::Footprint>();
  footprint->AddWrites(Insert("a"));
  const uint64_t ticket = latches.Proposed(Insert("a"), std::nullopt, Reads("a"), footprint);
  EXPECT_EQ(latches.FindReader(Insert("a"), std::nullopt, 0, footprint.get()), ticket);
  EXPECT_EQ(latches.FindReader(Insert("b"), std::nullopt), std::nullopt);
  EXPECT_EQ(latches.FindConflict(Reads("a"), LogIndex{4}), ticket);
  EXPECT_EQ(latches.FindConflict(Reads("b"), LogIndex{4}), std::nullopt);
}

TEST(LatchesTest, WaitersRunWhenSettledOrAtOnce) {
  Latches latches;
  const uint64_t applied = latches.Proposed(Insert("a")), forgotten = latches.Proposed(Insert("a"));
  int ran = 0;
  latches.WhenSettled(applied, [&](bool) { ++ran; });
  latches.WhenSettled(forgotten, [&](bool) { ++ran; });
  EXPECT_EQ(ran, 0);
  latches.Applied(applied, LogIndex{1});
  EXPECT_EQ(ran, 1);
  latches.Forget(forgotten);
  EXPECT_EQ(ran, 2);
  latches.WhenSettled(applied, [&](bool) { ++ran; });
  EXPECT_EQ(ran, 3);
}

TEST(LatchesTest, UnpinKeepsWhatAnOlderEvaluationNeeds) {
  Latches latches;
  latches.Pin(LogIndex{1});
  latches.Pin(LogIndex{2});
  const uint64_t ticket = latches.Proposed(Insert("a"));
  latches.Applied(ticket, LogIndex{3});
  latches.Unpin(LogIndex{2});
  EXPECT_EQ(latches.size(), 1u);
  latches.Unpin(LogIndex{1});
  EXPECT_EQ(latches.size(), 0u);
}

}  // namespace
}  // namespace quadraft::node
