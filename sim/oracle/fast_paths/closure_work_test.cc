// Counts what closures read from a real store, including what the planner's trials read.
#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"

namespace quadraft::sim::oracle {
namespace {

constexpr uint64_t kTreeNodes = 16'383, kChainEdges = 300;

class ClosureWorkTest : public testing::Test {
 protected:
  // The nodes form a binary tree below :n1, by :up and by its inverse :down. Each node is the type
  // of one instance, and lies :in one hub. The first ones also form a chain by :next.
  ClosureWorkTest() {
    txn::WriteSet writes;
    const auto add = [&](const std::string& s, const std::string& p, const std::string& o) {
      writes.inserts.push_back(
          {rdf::Term::Iri("e:" + s), rdf::Term::Iri("e:" + p), rdf::Term::Iri("e:" + o), {}});
    };
    for (uint64_t i = 1; i <= kTreeNodes; ++i) {
      const std::string node = StrCat("n", i), parent = StrCat("n", i / 2);
      if (i > 1) add(node, "up", parent);
      if (i > 1) add(parent, "down", node);
      add(StrCat("i", i), "type", node);
      add(node, "in", "hub");
      if (i % 4000 == 0) add(StrCat("i", i), "tag", "rare");
      if (i <= kChainEdges) add(node, "next", StrCat("n", i + 1));
    }
    store_.Apply(writes);
    // The store folds its rows into blocks after the third version.
    while (store_.version() < 3) store_.Apply({});
  }

  // Runs a pattern that must have so many solutions, and keeps them in answer_.
  ReadCounts Read(std::string_view pattern, uint64_t solutions) {
    ReadCounts reads;
    const StoreView base = store_.ViewAt(store_.version(), sharded_);
    const std::string text = StrCat("PREFIX : <e:> SELECT * { ", pattern, " }");
    const auto answer =
        AnswerOf(text, std::make_shared<MeteredView>(base, &reads, gathered_), limits_);
    EXPECT_EQ(answer.status(), OkStatus()) << pattern;
    answer_ = answer.value_or("");
    EXPECT_EQ(static_cast<uint64_t>(std::ranges::count(answer_, '\n')), solutions + 1) << pattern;
    std::puts(StrCat(reads.look_ups(), " look-ups, ", reads.seeking_scans + reads.whole_scans,
                     " scans, ", reads.rows, " rows: ", pattern)
                  .c_str());
    return reads;
  }

  void ExpectAlike(const std::vector<std::string_view>& spellings, uint64_t solutions,
                   uint64_t cost_max) {
    uint64_t least = UINT64_MAX, most = 0;
    for (const std::string_view pattern : spellings) {
      const uint64_t cost = Read(pattern, solutions).cost();
      EXPECT_LT(cost, cost_max) << pattern;
      least = std::min(least, cost);
      most = std::max(most, cost);
    }
    EXPECT_LE(most, 3 * least) << spellings[0];
  }

  uint64_t ShardCount() const { return sharded_ ? 3 : 1; }

  VersionedStore store_{/*block_rows=*/256};
  bool sharded_ = false, gathered_ = false;
  sparql::QueryLimits limits_;
  std::string answer_;
};

TEST_F(ClosureWorkTest, FewNodesAreTestedWithoutReadingTheHierarchy) {
  ExpectAlike(
      {"VALUES ?x { :n16000 :n9000 } ?x :up* :n1",
       "VALUES ?x { :n16000 :n9000 } ?x :up* ?y FILTER(sameTerm(?y, :n1))",
       "VALUES ?x { :n16000 :n9000 } VALUES ?y { :n1 } ?x :up* ?y",
       "VALUES ?x { :n16000 :n9000 } :n1 :down* ?x", "VALUES ?x { :n16000 :n9000 } :n1 (^:up)+ ?x",
       "VALUES ?x { :n16000 :n9000 } FILTER EXISTS { ?x :up+ :n1 }"},
      2, kTreeNodes);
}

TEST_F(ClosureWorkTest, FewInstancesOfALargeClass) {
  ExpectAlike(
      {"?x :tag :rare ; :type/:up* :n1", "?c :up* :n1 . ?x :type ?c ; :tag :rare",
       ":n1 :down*/^:type ?x . ?x :tag :rare", "?x :tag :rare ; :type/:up* ?c FILTER(?c = :n1)"},
      4, kTreeNodes);
}

TEST_F(ClosureWorkTest, AllInstancesOfASmallClass) {
  ExpectAlike(
      {"?x :type/:up* :n2000", ":n2000 :down*/^:type ?x", "?x :type/:up* ?c FILTER(?c = :n2000)",
       "?x :type/:up* ?c FILTER(sameTerm(?c, :n2000))", "VALUES ?c { :n2000 } ?x :type/:up* ?c"},
      15, kTreeNodes / 4);
}

TEST_F(ClosureWorkTest, AllInstancesOfALargeClass) {
  ExpectAlike({"?x :type/:up* :n1", ":n1 :down*/^:type ?x", "?x :type/:up* ?c FILTER(?c = :n1)",
               "VALUES ?c { :n1 } ?x :type/:up* ?c", "?x :type ?c { SELECT ?c { ?c :up* :n1 } }"},
              kTreeNodes, 6 * kTreeNodes);
}

TEST_F(ClosureWorkTest, TwoConstantsAreConnectedFromTheCheaperEnd) {
  EXPECT_LT(Read(":n16000 :up+ :n3", 1).cost(), kTreeNodes / 3);
  EXPECT_LT(Read(":n16000 :up+ :n2", 0).cost(), kTreeNodes / 3);
  EXPECT_LT(Read(":n3 :down+ :n16000", 1).cost(), kTreeNodes / 3);
  EXPECT_LT(Read(":n2 :down+ :n16000", 0).cost(), kTreeNodes / 3);
  EXPECT_LT(Read(":hub (^:in)+ :n16000", 1).cost(), kTreeNodes / 3);
  EXPECT_LT(Read(":hub (^:in)+ :i7", 0).cost(), kTreeNodes / 3);
}

TEST_F(ClosureWorkTest, AWideFrontierIsMergedWithAScan) {
  for (const std::string_view pattern : {"?x :up+ :n1", ":n1 :down+ ?x"}) {
    const ReadCounts reads = Read(pattern, kTreeNodes - 1);
    EXPECT_GT(reads.seeking_scans, 0u);
    EXPECT_LT(reads.cost(), 4 * kTreeNodes);
  }
  EXPECT_LT(Read("SELECT * { ?x :up+ :n1 } LIMIT 10", 10).look_ups(), 20u);
}

TEST_F(ClosureWorkTest, ShardsAreProbedWithTheWholeFrontierAndKeepTheOrder) {
  // The last path meets the hub, whose edges are too many to be sorted.
  const std::pair<std::string_view, uint64_t> cases[] = {
      {"?x :up+ :n1", kTreeNodes - 1},
      {":n1 :down+ ?x", kTreeNodes - 1},
      {"?x (!(:in|:type|:down|:next))+ :n1", kTreeNodes - 1},
      {":n5 (:in|^:in|^:up)+ ?x", kTreeNodes + 1}};
  for (const auto& [pattern, solutions] : cases) {
    for (const bool eager : {false, true}) {
      limits_.fast_paths.eager = eager;
      sharded_ = false;
      Read(pattern, solutions);
      const std::string expected = answer_;
      sharded_ = true;
      EXPECT_LT(Read(pattern, solutions).look_ups(), 400u) << pattern;
      EXPECT_TRUE(answer_ == expected) << "the rows or their order differ: " << pattern;
    }
  }
}

// Each look-up of an object asks every shard, so the list pays sooner than with one shard.
TEST_F(ClosureWorkTest, ShardsAreReadWholeBeforeAFrontierThatWouldCostMore) {
  for (const std::string_view pattern : {"?x :up+ :n20", "?x (^:down)+ :n20"}) {
    sharded_ = false;
    Read(pattern, 1022);
    const std::string expected = answer_;
    sharded_ = true;
    const ReadCounts reads = Read(pattern, 1022);
    EXPECT_EQ(reads.whole_scans, ShardCount()) << pattern;
    EXPECT_LT(reads.rows, kTreeNodes + store::kBatchRows) << pattern;
    EXPECT_TRUE(answer_ == expected) << "the rows or their order differ: " << pattern;
  }
}

TEST_F(ClosureWorkTest, ManyStartsShareOneReadOfTheEdges) {
  constexpr uint64_t kPairs = kChainEdges * (kChainEdges + 1) / 2;
  ExpectAlike({"?x :next+ ?y", "?y (^:next)+ ?x", "?x (:next|:none)+ ?y", "?x (:none?/:next)+ ?y",
               "?x :next/:next* ?y"},
              kPairs, 20 * kChainEdges);
  EXPECT_LT(Read("?x :type/:next* ?y", kTreeNodes + kPairs).look_ups(), 100u);
}

TEST_F(ClosureWorkTest, WithoutMemoryForTheListTheAnswerIsTheSame) {
  constexpr std::string_view kPattern =
      "VALUES ?y { :n8 :n9 :n10 :n11 :n8 :n9 :n10 :n11 } ?x :up+ ?y";
  constexpr uint64_t kSolutions = 8 * (kTreeNodes / 8 - 1);
  for (const bool sharded : {false, true}) {
    sharded_ = sharded;
    limits_ = {};
    const ReadCounts with_list = Read(kPattern, kSolutions);
    const std::string expected = answer_;
    limits_.memory_bytes_max = 256u << 10;
    EXPECT_EQ(Read(kPattern, kSolutions).whole_scans + ShardCount(), with_list.whole_scans);
    EXPECT_TRUE(answer_ == expected) << "the rows or their order differ";
  }
}

TEST_F(ClosureWorkTest, AGatheredViewIsAskedOnlyForTheNodesThatAreReached) {
  gathered_ = true;
  const ReadCounts below = Read("?x :up+ :n8", kTreeNodes / 8 - 1);
  EXPECT_EQ(below.look_ups(), kTreeNodes / 8);
  EXPECT_EQ(below.rows, kTreeNodes / 8 - 1);
  const ReadCounts pair = Read(":n1 :next+ :n200", 1);
  EXPECT_EQ(pair.subject_look_ups, 199u);
  EXPECT_EQ(pair.object_look_ups + pair.seeking_scans + pair.whole_scans, 0u);
}

}  // namespace
}  // namespace quadraft::sim::oracle
