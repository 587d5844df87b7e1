// Shows that the planted bugs of the planner are caught, and checks what its steps record as read.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "gtest/gtest.h"
#include "sparql/distributed/star_estimates.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_shards.h"

namespace quadraft::sparql {
namespace {

class PlannerBugsTest : public testing::Test {
 protected:
  static rdf::Term Name(std::string_view name) { return rdf::Term::Iri(StrCat("urn:", name)); }
  static rdf::Term Node(int number) { return Name(StrCat("n", number)); }

  // The default graph has a binary tree, and the graph :secret has a link from each node.
  PlannerBugsTest() {
    std::vector<rdf::Quad> quads;
    for (int i = 2; i < 4096; ++i) {
      quads.push_back({Node(i), Name("up"), Node(i / 2), {}});
      quads.push_back({Node(i), Name("link"), Node(i + 1), Name("secret")});
    }
    shards_ = std::make_shared<MemoryShards>(quads, ShardLayout{.local = 0, .nodes = 2});
    options_ = shards_->Options();
  }

  void TearDown() override { SetActiveMutants({}); }

  std::string Ask(std::string_view text) {
    Query query = ParseQuery(StrCat("PREFIX : <urn:> ", text), {}).value();
    return shards_->Answer(std::move(query), options_, ResultFormat::kCsv).value();
  }

  std::shared_ptr<MemoryShards> shards_;
  GatherOptions options_;
};

TEST_F(PlannerBugsTest, ClosureEndsOnlyWhenItsFrontierIsEmpty) {
  constexpr std::string_view kBelow = "SELECT (COUNT(*) AS ?n) { ?x :up+ :n64 }";
  EXPECT_EQ(Ask(kBelow), "n\r\n62\r\n");
  SetActiveMutants({"frontier-dropped"});
  EXPECT_NE(Ask(kBelow), "n\r\n62\r\n");
}

TEST_F(PlannerBugsTest, CoverReadsEachShardOnce) {
  constexpr std::string_view kEdges = "SELECT (COUNT(*) AS ?n) { ?x :up ?y }";
  EXPECT_EQ(Ask(kEdges), "n\r\n4094\r\n");
  SetActiveMutants({"cover-reads-shard-twice"});
  EXPECT_NE(Ask(kEdges), "n\r\n4094\r\n");
}

TEST(StreamBugsTest, NextReplicaRepeatsNoQuad) {
  const auto listed_rows = [] {
    std::vector<rdf::Quad> quads;
    quads.reserve(2000);
    for (int i = 0; i < 2000; ++i) {
      const rdf::Term node = rdf::Term::Iri(StrCat("urn:n", i));
      quads.push_back({node, rdf::Term::Iri("urn:p"), node, {}});
    }
    const auto shards = std::make_shared<MemoryShards>(
        quads, ShardLayout{.local = 0, .rows_per_answer = 100, .fails_one_in = 5});
    const std::string rows = shards
                                 ->Answer(ParseQuery("SELECT * { ?s ?p ?o }", {}).value(),
                                          shards->Options(), ResultFormat::kCsv)
                                 .value();
    EXPECT_GT(shards->failovers(), 0u);
    return std::ranges::count(rows, '\n') - 1;
  };
  EXPECT_EQ(listed_rows(), 2000);
  SetActiveMutants({"range-read-twice"});
  EXPECT_GT(listed_rows(), 2000);
  SetActiveMutants({});
}

// The guest's questions show whether the plan has used the estimates of another user.
TEST_F(PlannerBugsTest, CachedEstimatesRevealNoHiddenGraph) {
  const auto questions_of_guest = [this](bool after_owner) {
    constexpr std::string_view kJoin =
        "SELECT (COUNT(*) AS ?n) { GRAPH ?g { ?x :link ?y . ?y :link ?z } }";
    options_.estimates = std::make_shared<EstimateCache>();
    options_.grants.reset();
    if (after_owner) Ask(kJoin);
    options_.grants = {*auth::Grant::Parse("allow read dataset"),
                       *auth::Grant::Parse("deny read graph urn:secret")};
    const uint64_t before = shards_->questions();
    EXPECT_EQ(Ask(kJoin), "n\r\n0\r\n");
    return shards_->questions() - before;
  };
  EXPECT_EQ(questions_of_guest(true), questions_of_guest(false));
  SetActiveMutants({"statistics-ignore-rights"});
  EXPECT_NE(questions_of_guest(true), questions_of_guest(false));
}

TEST_F(PlannerBugsTest, StepsRecordTheSubjectsThatTheyHaveAskedFor) {
  std::vector<std::string> reads;
  options_.shards = std::make_shared<LayeredShards>(
      shards_, [](auto view) { return view; },
      [&reads](const txn::ReadPattern& read) {
        const auto text = [](const auto& term) { return term ? term->value.substr(4) : "?"; };
        reads.push_back(
            StrCat(text(read.subject), " ", text(read.predicate), " ", text(read.object)));
      });
  const auto reads_of = [&](std::string_view where) {
    Ask(StrCat("SELECT * { ", where, " }"));
    std::ranges::sort(reads);
    reads.erase(std::unique(reads.begin(), reads.end()), reads.end());
    return std::exchange(reads, {});
  };
  using Texts = std::vector<std::string>;
  EXPECT_EQ(reads_of(":n9 :up ?x . ?x :name ?n"), (Texts{"n4 name ?", "n9 up ?"}));
  EXPECT_EQ(reads_of(":n9 :up ?x . ?y :up ?x"), (Texts{"? up n4", "n9 up ?"}));
  EXPECT_EQ(reads_of(":n4 :up+ ?x"), (Texts{"n1 up ?", "n2 up ?", "n4 up ?"}));
  EXPECT_EQ(reads_of("VALUES ?s { :n8 :n9 } ?s ?p ?o"), (Texts{"n8 ? ?", "n9 ? ?"}));
  // Any :c of a subject keeps its ?x bound, so that the MINUS has no effect.
  EXPECT_EQ(reads_of(":n9 :up ?x { ?y :a ?x MINUS { ?y :b ?z OPTIONAL { ?y :c ?x } } }"),
            (Texts{"? a ?", "? b ?", "? c ?", "n9 up ?"}));
  options_.joins = JoinStrategy::kOwner;
  EXPECT_EQ(reads_of("?y :up ?x . ?x :name ?n"), (Texts{"? name ?", "? up ?"}));
  options_.joins = JoinStrategy::kByCost;
  SetActiveMutants({"empty-scan-not-locked"});
  EXPECT_EQ(reads_of(":n9 :up ?x . ?x :name ?n"), Texts{"n9 up ?"});
}

}  // namespace
}  // namespace quadraft::sparql
