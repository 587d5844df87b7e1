#include "core/merge/or_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/merge/limits.h"
#include "core/txn/commit_placeholder.h"

namespace quadraft::merge {
namespace {

using rdf::Term;

const Definition& StockDefinition() {
  static const auto& definition = *new Definition(
      *Definition::Make("urn:quadraft:merge:stock", *Policies::Make({"urn:name"}, {"urn:count"})));
  return definition;
}

rdf::Quad StockQuad(std::string_view predicate, int object, std::string_view subject = "urn:a") {
  return {Term::Iri(subject), Term::Iri(predicate), IntegerTerm(object), StockDefinition().graph};
}

// A site whose store is a set of quads.
struct ModelSite {
  SiteName name = 0;
  uint64_t now = 0;
  std::set<rdf::Quad> stored = {};
  VersionVector vector = {};

  std::vector<Dot> Dots(const std::vector<txn::ReadPattern>& reads) const {
    std::vector<Dot> dots;
    for (const rdf::Quad& quad : stored) {
      if (std::ranges::any_of(reads, [&](const auto& read) { return read.Matches(quad); }))
        dots.push_back(*DotOf(quad, StockDefinition().dot_family));
    }
    std::ranges::sort(dots);
    return dots;
  }
  std::vector<Dot> AllDots() const { return Dots({{.graph = StockDefinition().dot_family}}); }
  std::vector<rdf::Quad> Shown() const {
    std::vector<rdf::Quad> shown;
    std::ranges::copy_if(stored, std::back_inserter(shown),
                         [](const auto& quad) { return !IsDotGraph(quad.graph); });
    return shown;
  }
  void Commit(txn::WriteSet writes) {
    txn::FillCommitPlaceholders(Timestamp(++now), &writes);
    for (const rdf::Quad& quad : writes.deletes) stored.erase(quad);
    stored.insert(writes.inserts.begin(), writes.inserts.end());
  }
  void Write(txn::WriteSet writes, uint64_t wall_us = 1, bool erases = false) {
    const LocalWrite write = *LocalWrite::Make(StockDefinition(), std::move(writes));
    Commit(*write.Apply(Dots(write.Reads()), {name, wall_us, erases}));
  }
  void Pull(const ModelSite& from) {
    Copy sent{from.AllDots(), from.vector};
    ASSERT_EQ(sent.vector.Raise(from.name, {Timestamp(from.now), {}}), OkStatus());
    Commit(Join(StockDefinition(), name, {AllDots(), vector}, sent));
    ASSERT_EQ(vector.Raise(sent.vector, LeafRange(), name), OkStatus());
  }
};

class OrSetTest : public testing::Test {
 protected:
  void ExpectBothShow(const std::vector<rdf::Quad>& quads) {
    a_.Pull(b_);
    b_.Pull(a_);
    EXPECT_EQ(a_.Shown(), quads);
    EXPECT_EQ(b_.stored, a_.stored);
  }
  ModelSite a_{1}, b_{2};
};

TEST_F(OrSetTest, AnInsertWinsOverADeleteThatHadNotSeenIt) {
  const rdf::Quad quad = StockQuad("urn:tag", 1);
  a_.Write({{}, {quad}});
  ExpectBothShow({quad});
  a_.Write({{quad}, {}});
  b_.Write({{}, {quad}});
  ExpectBothShow({quad});
  a_.Write({{quad}, {}});
  ExpectBothShow({});
  EXPECT_TRUE(b_.stored.empty());
}

TEST_F(OrSetTest, ClocksDecideOnlyBetweenConcurrentWrites) {
  a_.Write({{}, {StockQuad("urn:name", 1)}}, 900);
  b_.Write({{}, {StockQuad("urn:name", 2)}}, 100);
  ExpectBothShow({StockQuad("urn:name", 1)});
  b_.Write({{StockQuad("urn:name", 2)}, {}});
  EXPECT_EQ(b_.AllDots().size(), 2u);
  b_.Write({{StockQuad("urn:name", 2)}, {}}, 1, /*erases=*/true);
  EXPECT_EQ(b_.AllDots().size(), 1u);
  b_.Write({{}, {StockQuad("urn:name", 3)}}, 200);
  ExpectBothShow({StockQuad("urn:name", 3)});
}

TEST_F(OrSetTest, EachSiteAddsItsShareAndEachDeleteSubtractsWhatItSaw) {
  a_.Write({{}, {StockQuad("urn:count", 7)}});
  ExpectBothShow({StockQuad("urn:count", 7)});
  a_.Write({{StockQuad("urn:count", 7)}, {StockQuad("urn:count", 9)}});
  b_.Write({{}, {StockQuad("urn:count", 2)}});
  ExpectBothShow({StockQuad("urn:count", 4)});
  a_.Write({{StockQuad("urn:count", 4)}, {}});
  EXPECT_TRUE(a_.Shown().empty());
  b_.Write({{StockQuad("urn:count", 4)}, {}});
  ExpectBothShow({StockQuad("urn:count", -4)});
}

TEST_F(OrSetTest, SitesThatHaveMetShowWhatTheirEqualDotsSay) {
  constexpr std::array<std::string_view, 3> kPredicates = {"urn:tag", "urn:name", "urn:count"};
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Random random(seed, "sites");
    std::array sites = {ModelSite{1}, ModelSite{2}, ModelSite{3}};
    for (int step = 0; step < 30; ++step) {
      ModelSite& site = sites[random.Below(3)];
      const std::string_view predicate = kPredicates[random.Below(3)];
      const rdf::Quad quad = StockQuad(predicate, static_cast<int>(random.Below(3)));
      const uint64_t action = random.Below(3);
      if (action == 0) site.Write({{}, {quad}}, random.Below(4) + 1);
      if (action == 1) site.Write({{quad}, {}});
      if (action == 2) site.Pull(sites[(site.name + random.Below(2)) % 3]);
      ASSERT_EQ(site.Shown(), ShownBy(site.AllDots(), StockDefinition())) << seed;
    }
    for (size_t i = 0; i < 5; ++i) sites[(i + 1) % 3].Pull(sites[i % 3]);
    ASSERT_EQ(sites[0].stored, sites[1].stored) << seed;
    ASSERT_EQ(sites[0].stored, sites[2].stored) << seed;
  }
}

TEST(SummandTest, TakesIntegersOfUpToThirtyDigits) {
  const auto read = [](const std::string& text) {
    return SummandOf(Term::Literal(text, rdf::kXsdInteger));
  };
  const std::string largest(kSumDigitsMax, '9');
  EXPECT_EQ(IntegerTerm(read("-" + largest).value_or(0)).value, "-" + largest);
  EXPECT_EQ(read("+007"), 7);
  for (const std::string& text :
       {largest + "9", std::string("-"), std::string("1e3"), std::string()})
    EXPECT_FALSE(read(text)) << text;
  EXPECT_FALSE(SummandOf(Term::Literal("7")));
}

TEST(VersionVectorTest, RangesSplitWhereARoundBreaksOffAndJoinWhenOneCompletes) {
  VersionVector sent, own;
  ASSERT_EQ(sent.Raise(7, {Timestamp{5}, {1, 99}}), OkStatus());
  ASSERT_EQ(sent.Raise(8, {Timestamp{5}, {}}), OkStatus());
  ASSERT_EQ(own.Raise(sent, {0, 100}, /*own=*/8), OkStatus());
  const Dot dot{.subject = {}, .predicate = {}, .object = {}, .site = 7, .at = Timestamp{5}};
  EXPECT_TRUE(own.Covers(99, dot));
  EXPECT_FALSE(own.Covers(100, dot));
  EXPECT_EQ(own.CountRanges(), 2u);
  EXPECT_EQ(own.CountSites(), 1u);
  EXPECT_EQ(*VersionVector::Decode(own.Encode()), own);
  ASSERT_EQ(own.Raise(sent, LeafRange(), 8), OkStatus());
  ASSERT_EQ(own.Raise(7, {Timestamp{4}, {}}), OkStatus());
  EXPECT_EQ(own.CountRanges(), 1u);
  EXPECT_EQ(own.TagsOf(7), (std::vector<Tag>{{1, 99}}));
}

TEST(VersionVectorTest, ARaiseBeyondALimitChangesNothing) {
  VersionVector sent, own;
  ASSERT_EQ(sent.Raise(7, {Timestamp{5}, {}}), OkStatus());
  for (uint32_t leaf = 0; leaf < kRangesMax; leaf += 2)
    ASSERT_EQ(own.Raise(sent, {leaf, leaf + 1}, 1), OkStatus());
  const VersionVector full = own;
  EXPECT_TRUE(absl::IsResourceExhausted(own.Raise(sent, {5000, 5001}, 1)));
  EXPECT_EQ(own, full);
}

TEST(HashTreeTest, ANodeIsTheSumOfItsLeaves) {
  HashTree tree;
  tree.Add(0x1234, {0, 1});
  tree.Add(0x12ff, {0, 2});
  tree.Add(kLeaves - 1, {0, 4});
  EXPECT_EQ(tree.root(), (Hash128{0, 7}));
  EXPECT_EQ(tree.Children(0, 0)[1], (Hash128{0, 3}));
  EXPECT_EQ(tree.Children(2, 0x12)[3], (Hash128{0, 1}));
  EXPECT_EQ(tree.Children(3, 0xfff)[15], (Hash128{0, 4}));
}

}  // namespace
}  // namespace quadraft::merge
