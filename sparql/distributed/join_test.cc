// Checks the choices, the costs and the limits of distributed joins. Their answers are compared
// with those of central joins here, and with the oracle in sim/oracle/gather.
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "sparql/distributed/star_estimates.h"
#include "sparql/parser/parser.h"
#include "sparql/planner/plan_memory.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sparql {
namespace {

class DistributedJoinTest : public testing::Test {
 protected:
  static constexpr uint64_t kItems = 24'000;
  static constexpr std::string_view kCount =
      "SELECT ?k (COUNT(*) AS ?n) { ?x :next ?y . ?y :kind ?k } GROUP BY ?k";

  // Each item has a successor, one of 50 kinds, and a tag that it shares with one other item.
  void Load(uint64_t items, size_t tag_bytes = 0) {
    std::vector<rdf::Quad> quads;
    const auto add = [&quads](const std::string& subject, const std::string& predicate,
                              const std::string& object) {
      quads.push_back({rdf::Term::Iri("urn:" + subject),
                       rdf::Term::Iri("urn:" + predicate),
                       rdf::Term::Iri("urn:" + object),
                       {}});
    };
    for (uint64_t i = 0; i < items; ++i) {
      add(StrCat("n", i), "next", StrCat("n", i * 7919 % items));
      add(StrCat("n", i), "kind", StrCat("k", i % 50));
      add(StrCat("n", i), "tag", StrCat("t", i / 2, std::string(tag_bytes, 'x')));
      if (i < 50) add(StrCat("k", i), "area", StrCat("a", i % 5));
    }
    shards_ =
        std::make_shared<MemoryShards>(quads, ShardLayout{.shards = 12, .local = 0, .nodes = 6});
    options_ = shards_->Options();
  }

  StatusOr<std::string> Ask(std::string_view text, std::optional<ExplainForm> explain = {}) {
    return shards_->Answer(ParseQuery(StrCat("PREFIX : <urn:> ", text), {}).value(), options_,
                           ResultFormat::kCsv, explain);
  }
  std::vector<std::string> Rows(std::string_view text) {
    const auto answer = Ask(text);
    EXPECT_EQ(answer.status(), OkStatus());
    std::vector<std::string> rows = absl::StrSplit(answer.value_or(""), '\n');
    std::ranges::sort(rows);
    return rows;
  }
  std::vector<std::string> CentralRows(std::string_view text) {
    const JoinStrategy before = std::exchange(options_.joins, JoinStrategy::kCentral);
    std::vector<std::string> rows = Rows(text);
    options_.joins = before;
    return rows;
  }

  void Check(std::string_view text, std::string_view in_plan, uint64_t moved_rows_max) {
    const std::string plan = Ask(text, ExplainForm::kText).value_or("");
    SCOPED_TRACE(StrCat(text, "\n", plan));
    EXPECT_NE(plan.find(in_plan), std::string::npos) << in_plan;
    const std::vector<std::string> expected = CentralRows(text);
    const uint64_t before = shards_->counts().rows;
    EXPECT_TRUE(Rows(text) == expected);
    EXPECT_LE(shards_->counts().rows - before, moved_rows_max);
  }

  SpillDisk disk_;
  std::shared_ptr<MemoryShards> shards_;
  GatherOptions options_;
};

TEST_F(DistributedJoinTest, CostsChooseHowRowsMove) {
  Load(kItems);
  Check(kCount, "to the owners of ?y", kItems);
  Check("SELECT (COUNT(*) AS ?n) { ?x :tag ?t . ?y :tag ?t }", "hashed by ?t", 2 * kItems);
  Check("SELECT ?a (COUNT(*) AS ?n) { ?x :kind/:area ?a } GROUP BY ?a", "broadcast of step 2", 500);
  Check("SELECT * { ?x :next ?y . ?y :tag ?t } ORDER BY ?t ?x LIMIT 5", "limit 5(", kItems);
  Check("SELECT (COUNT(?t) AS ?n) { ?x :next ?y OPTIONAL { ?y :tag ?t } }", "optional(", kItems);
  Check("SELECT (COUNT(DISTINCT ?t) AS ?n) { ?x :next/:tag ?t }", "hashed by ?t", 2 * kItems);
  EXPECT_EQ(shards_->counts().failed_joins, 0u);

  const uint64_t joins = shards_->counts().joins;
  Check("SELECT * { ?x :kind :k7 ; :next ?y . ?y :tag ?t }", "keys of ?y", 2 * kItems / 50);
  options_.limits.estimate_only = true;
  EXPECT_NE(Ask(kCount, ExplainForm::kText).value().find("to the owners of ?y"), std::string::npos);
  EXPECT_EQ(shards_->counts().joins, joins);
}

TEST_F(DistributedJoinTest, SitesFetchEachTextOnceAndFewRowsBringTheirTexts) {
  for (const uint64_t items : {kItems, uint64_t{600}}) {
    Load(items);
    options_.joins = JoinStrategy::kOwner;
    const std::vector<std::string> expected = CentralRows(kCount);
    EXPECT_EQ(Rows(kCount), expected);
    const uint64_t texts = shards_->asked_texts();
    EXPECT_EQ(texts > 0, items == kItems);
    EXPECT_LE(texts, items);
    EXPECT_EQ(Rows(kCount), expected);
    EXPECT_EQ(shards_->asked_texts(), texts);
  }
}

TEST_F(DistributedJoinTest, InputsMayExceedTheLimitsOfOneNode) {
  constexpr std::string_view kPairs =
      "SELECT (COUNT(*) AS ?n) { ?x :tag ?t . ?y :tag ?t FILTER(?x != ?y) }";
  Load(kItems);
  options_.limits.memory_bytes_max = 1u << 20;
  options_.limits.spill_bytes_max = 1u << 20;
  options_.limits.spill = disk_.space();
  shards_->LimitSites(options_.limits);
  EXPECT_EQ(Ask(kPairs).value_or(""), StrCat("n\r\n", kItems, "\r\n"));
  options_.joins = JoinStrategy::kCentral;
  EXPECT_TRUE(absl::IsResourceExhausted(Ask(kPairs).status()));
}

TEST_F(DistributedJoinTest, StepsStreamWithinTheMemoryOfTheSites) {
  constexpr std::string_view kHops =
      "SELECT (COUNT(?k) AS ?n) (MIN(?t) AS ?m) { ?x :tag ?t ; :next/:next/:kind ?k FILTER(?t != "
      "?k) }";
  Load(kItems / 2, /*tag_bytes=*/1000);
  const std::vector<std::string> expected = CentralRows(kHops);
  // Each site sends 2 MB of tags, and has no disk.
  options_.limits.memory_bytes_max = 1u << 20;
  options_.joins = JoinStrategy::kOwner;
  EXPECT_EQ(Rows(kHops), expected);
  EXPECT_NE(Ask(kHops, ExplainForm::kText).value().find("in slices"), std::string::npos);
  EXPECT_EQ(shards_->counts().failed_joins, 0u);
}

TEST_F(DistributedJoinTest, LimitEndsTheStepsBeforeIt) {
  Load(kItems);
  options_.joins = JoinStrategy::kOwner;
  EXPECT_EQ(Rows("SELECT * { { SELECT * { ?x :next ?y . ?y :tag ?t } LIMIT 1000 } }").size(),
            1002u);
  EXPECT_EQ(shards_->counts().joins, 1u);
  EXPECT_LT(shards_->counts().rows, kItems / 4);
}

TEST_F(DistributedJoinTest, AskAndLimitRunGrowingSlicesOfALargeJoin) {
  Load(2 * kItems);
  Check("ASK { :n1 :next ?y . ?y :tag ?t }", "keys of ?y", 2);
  Check("ASK { ?x :next ?y . ?y :tag ?t }", "first subjects", 100);
  Check("SELECT * { ?x :next ?y . ?y :tag ?t } LIMIT 100", "first subjects", 1000);
  EXPECT_EQ(shards_->counts().joins, 0u);
  // The slices find nothing, so the whole join follows.
  Check("ASK { ?x :next ?y ; :kind ?k . ?y :tag ?t FILTER(STRSTARTS(STR(?k), STR(?t))) }",
        "distributed join", 3 * kItems);
}

TEST_F(DistributedJoinTest, EqualityPassesKeysOnlyIfNoOtherTermIsEqual) {
  Load(kItems);
  Check("SELECT * { :n8 :tag ?t . ?y :tag ?u FILTER(?t = ?u) }", "keys of ?u", 3);
  Check("SELECT * { :n8 :tag ?t OPTIONAL { ?y :tag ?u FILTER(?u = ?t) } }", "keys of ?u", 3);
  Check("SELECT (COUNT(*) AS ?n) { ?x :tag ?t . ?y :tag ?u FILTER(?t = ?u) }", "broadcast",
        6 * kItems);

  const auto number = [](const char* name, const char* text, std::string_view type) {
    return rdf::Quad{
        rdf::Term::Iri(name), rdf::Term::Iri("urn:v"), rdf::Term::Literal(text, type), {}};
  };
  shards_ = std::make_shared<MemoryShards>(
      std::vector{number("urn:a", "1", rdf::kXsdInteger), number("urn:b", "1.0", rdf::kXsdDecimal)},
      ShardLayout{.local = 0});
  options_ = shards_->Options();
  EXPECT_EQ(Ask("SELECT (COUNT(*) AS ?n) { :a :v ?v . ?y :v ?w FILTER(?v = ?w) }").value(),
            "n\r\n2\r\n");
}

// The planner takes each subject to have a few objects.
TEST_F(DistributedJoinTest, FragmentThatIsFarTooLargeStaysAtTheSites) {
  std::vector<rdf::Quad> quads;
  for (uint64_t i = 0; i < 4 * kItems; ++i) {
    const rdf::Term member = rdf::Term::Iri(StrCat("urn:n", i));
    quads.push_back({rdf::Term::Iri("urn:hub"), rdf::Term::Iri("urn:has"), member, {}});
    quads.push_back({member, rdf::Term::Iri("urn:kind"), rdf::Term::Iri("urn:k"), {}});
  }
  shards_ = std::make_shared<MemoryShards>(
      quads, ShardLayout{.local = 0, .rows_per_answer = 4000, .nodes = 2});
  options_ = shards_->Options();
  Check("SELECT (COUNT(*) AS ?n) { :hub :has ?x . ?x :kind :k }", "given up", 7 * kItems);
  EXPECT_EQ(shards_->counts().joins, 2u);
}

// Each page has another plan, and successive joins run on other sites.
TEST_F(DistributedJoinTest, PagesFitTogether) {
  constexpr size_t kRows = 2400;
  Load(kRows);
  const std::pair<std::string_view, size_t> queries[] = {
      {"SELECT ?x ?k { ?x :next/:kind ?k }", 1100},
      {"SELECT ?x (COUNT(*) AS ?n) { ?x :next/:kind ?k } GROUP BY ?x", 500},
      {"SELECT DISTINCT ?x ?k { ?x :next/:kind ?k } ORDER BY ?k", 500},
      {"SELECT ?x ?a { ?x :kind ?k OPTIONAL { ?k :area ?a } } ORDER BY ?k", 70},
      {"SELECT ?x { ?x :next ?y . ?y :kind ?k } ORDER BY ?k", 70}};
  for (const auto& [text, size] : queries) {
    std::set<std::string> seen;
    for (size_t page = 0; page < 5; ++page) {
      // A forced strategy has no slices, and so gives unsorted rows another order.
      const JoinStrategy other = size > 1000 ? JoinStrategy::kByCost : JoinStrategy::kHash;
      options_.joins = page % 2 == 0 ? other : JoinStrategy::kCentral;
      for (const std::string& row : Rows(StrCat(text, " LIMIT ", size, " OFFSET ", page * size)))
        seen.insert(row);
    }
    // The header and the end of the last line count too.
    EXPECT_EQ(seen.size(), std::min(kRows, 5 * size) + 2) << text;
  }
}

// The first pages come from slices, and the later ones from the whole join.
TEST_F(DistributedJoinTest, UnsortedPagesOfAnySizeHaveOneOrder) {
  Load(kItems / 4);
  for (const std::string_view text :
       {"SELECT ?x ?z { ?x :tag ?t ; :next ?y . ?z :tag ?t }",
        "SELECT DISTINCT ?t { ?x :next ?y . ?y :tag ?t }",
        "SELECT * { ?x :kind :k7 ; :next ?y OPTIONAL { ?y :tag ?t } }",
        "SELECT ?y { :n1 (:next|^:next|:tag|^:tag)+ ?y }"}) {
    const auto page = [&](const std::string& slice) {
      const std::string answer = Ask(StrCat(text, slice)).value();
      return answer.substr(answer.find('\n') + 1);
    };
    std::string pages;
    uint64_t offset = 0;
    for (const uint64_t size : {3, 10, 40, 150, 600, 2000}) {
      pages += page(StrCat(" LIMIT ", size, " OFFSET ", offset));
      offset += size;
    }
    EXPECT_TRUE(pages == page(StrCat(" LIMIT ", offset))) << text;
    pages += page(StrCat(" OFFSET ", offset));
    std::vector<std::string> rows = absl::StrSplit(pages, '\n'),
                             all = absl::StrSplit(page(""), '\n');
    std::ranges::sort(rows);
    std::ranges::sort(all);
    EXPECT_TRUE(rows == all) << text;
  }
}

TEST_F(DistributedJoinTest, TextsOfTheAnswerAreFetchedLast) {
  constexpr size_t kTagBytes = 500;
  constexpr std::string_view kFirst =
      "SELECT ?t { ?x :tag ?t ; :next ?y . ?y :next ?z } ORDER BY ?z ?x LIMIT 5";
  Load(kItems / 2, kTagBytes);
  Check(kFirst, "without the texts of ?t", kItems / 2);
  const uint64_t before = shards_->counts().bytes;
  Rows(kFirst);
  EXPECT_LT(shards_->counts().bytes - before, kItems / 2 * kTagBytes / 20);
  Check("SELECT * { ?x :next ?y OPTIONAL { ?y :tag ?t } } ORDER BY ?x LIMIT 5", "keys of ?y", 60);
}

TEST_F(DistributedJoinTest, FirstRowsOfTheSortedOperandAreTriedFirst) {
  Load(kItems);
  Check("SELECT ?x ?t { ?x :next ?y . ?y :tag ?t } ORDER BY ?x LIMIT 10", "keys of ?y", 1000);
  // The filter rejects all leading rows, so the whole join follows.
  Check(
      "SELECT ?x ?t { ?x :next ?y . ?y :tag ?t FILTER(CONCAT(STR(?x), STR(?t)) > 'urn:n5') } "
      "ORDER BY ?x LIMIT 10",
      "distributed join", kItems);
}

TEST_F(DistributedJoinTest, RowsAreGroupedBeforeTheyMove) {
  Load(kItems / 2);
  Check("SELECT (COUNT(*) AS ?n) { ?x :kind ?k . ?y :kind ?k }", "broadcast of step 1", 2000);
}

TEST_F(DistributedJoinTest, SitesSortAnAnswerThatOneNodeCouldNot) {
  Load(kItems);
  options_.limits.spill = disk_.space();
  shards_->LimitSites(options_.limits);
  const QueryLimits large = options_.limits;
  for (const std::string_view text :
       {"SELECT * { ?x :tag ?t } ORDER BY DESC(?t) ?x",
        "SELECT DISTINCT ?t ?x { ?x :next/:tag ?t } ORDER BY STRLEN(STR(?x)) ?t ?x"}) {
    options_.limits = large;
    options_.joins = JoinStrategy::kCentral;
    const std::string expected = Ask(text).value();
    options_.limits.memory_bytes_max = 3u << 19;
    EXPECT_TRUE(absl::IsResourceExhausted(Ask(text).status()));
    options_.joins = JoinStrategy::kByCost;
    EXPECT_TRUE(Ask(text).value() == expected) << text;
    EXPECT_NE(Ask(text, ExplainForm::kText).value().find("merge of sorted"), std::string::npos);
  }
}

TEST_F(DistributedJoinTest, EstimatesOfStagesLearnFromOtherQueriesOfTheirShape) {
  const auto query = [](int suffix) {
    return StrCat("SELECT * { ?x :next ?y . ?y :tag ?t FILTER(STRENDS(STR(?t), '", suffix, "')) }");
  };
  const auto estimate = [&] {
    options_.limits.estimate_only = true;
    std::string plan = Ask(query(77), ExplainForm::kText).value();
    options_.limits.estimate_only = false;
    return plan;
  };
  Load(2000);
  options_.plan_memory = std::make_shared<PlanMemory>();
  EXPECT_EQ(estimate().find("(about 20)"), std::string::npos) << estimate();
  EXPECT_NE(estimate().find("expected time"), std::string::npos);
  EXPECT_EQ(Rows(query(11)).size(), 22u);
  EXPECT_NE(estimate().find("(about 20)"), std::string::npos) << estimate();
}

TEST_F(DistributedJoinTest, EachRequestOfAPipelineMayFail) {
  constexpr std::string_view kTags = "SELECT ?t ?k { ?x :tag ?t ; :next/:next/:kind ?k }";
  Load(60);
  const std::vector<std::string> expected = CentralRows(kTags);
  options_.joins = JoinStrategy::kOwner;
  options_.limits.fast_paths.eager = true;
  Check(kTags, "without the texts of ?t, in slices", 240);
  const uint64_t before = shards_->questions();
  Rows(kTags);
  for (uint64_t number = shards_->questions() - before; number > 0; --number) {
    shards_->FailSiteAt(number);
    EXPECT_EQ(Rows(kTags), expected) << number;
  }
}

TEST_F(DistributedJoinTest, CentralJoinThatOverflowsIsDistributed) {
  constexpr std::string_view kPairs = "SELECT (COUNT(*) AS ?n) { ?x :tag ?t . ?y :tag ?t }";
  Load(600, /*tag_bytes=*/12'000);
  options_.limits.memory_bytes_max = 4u << 20;
  EXPECT_EQ(Ask(kPairs).value_or(""), "n\r\n1200\r\n");
  // The client should retry, and not be told that the query is too large.
  shards_->FailJoins();
  EXPECT_TRUE(absl::IsUnavailable(Ask(kPairs).status()));
  options_.joins = JoinStrategy::kCentral;
  EXPECT_TRUE(absl::IsResourceExhausted(Ask(kPairs).status()));
}

TEST_F(DistributedJoinTest, LimitOfASiteLeavesTheJoinToTheAskingNode) {
  Load(600);
  options_.joins = JoinStrategy::kOwner;
  shards_->LimitSites({.memory_bytes_max = 100});
  Check(kCount, "given up: the query's intermediate results", 1200);
}

TEST_F(DistributedJoinTest, EachRequestMayFail) {
  Load(200);
  const std::vector<std::string> expected = CentralRows(kCount);
  for (const JoinStrategy strategy : {JoinStrategy::kCentral, JoinStrategy::kHash}) {
    options_.joins = strategy;
    const uint64_t before = shards_->questions();
    EXPECT_EQ(Rows(kCount), expected);
    for (uint64_t number = shards_->questions() - before; number > 0; --number) {
      shards_->FailSiteAt(number);
      EXPECT_EQ(Rows(kCount), expected) << number;
    }
  }
  EXPECT_GT(shards_->counts().restarts, 10u);
  EXPECT_GT(shards_->counts().failed_joins, 100u);
  EXPECT_GT(shards_->counts().joins, shards_->counts().failed_joins);
}

TEST_F(DistributedJoinTest, NestedExistsGetsKeys) {
  Load(600);
  Check("SELECT ?x { ?x :kind :k7 FILTER EXISTS { ?y :next ?x FILTER NOT EXISTS { ?z :tag ?y } } }",
        "keys of ?y", 24);
  Check("SELECT ?x { GRAPH ?g { ?x :next ?y FILTER NOT EXISTS { ?y :tag ?t } } }",
        "over tables of fragments", 0);
  EXPECT_EQ(shards_->counts().quads, 0u);
}

TEST_F(DistributedJoinTest, SubqueriesSupplyTheKeysThatTheyComputeOrSelect) {
  Load(600);
  Check("SELECT * { ?m :tag ?t { SELECT (MAX(?y) AS ?m) { ?x :kind :k7 ; :next ?y } } }",
        "keys of ?m (about 1)", 7);
  Check(
      "SELECT * { { SELECT ?k { ?y :kind ?k } GROUP BY ?k ORDER BY COUNT(*) ?k LIMIT 2 } ?x :kind "
      "?k }",
      "keys of ?k (about 2)", 324);
  Check("SELECT * { ?x :kind :k7 ; :next/:next ?y OPTIONAL { ?y :tag ?t } } ORDER BY ?x LIMIT 3",
        "keys of ?y (about 3)", 27);
  EXPECT_EQ(shards_->counts().quads, 0u);
}

TEST_F(DistributedJoinTest, OneRequestServesAllShardsOfANode) {
  Load(600);
  options_.estimates = std::make_shared<EstimateCache>();
  for (int i = 0; i < 2; ++i) Rows("SELECT ?k (COUNT(*) AS ?n) { ?x :kind ?k } GROUP BY ?k");
  // One shard has given an estimate, once.
  EXPECT_EQ(shards_->questions(), 1u + 2 * 6);
  EXPECT_EQ(shards_->counts().units, 2u * 12);
  Check("SELECT * { ?x :kind :k7 ; :next ?y . ?y :tag ?t }", "together with", 24);
}

TEST(LargeJoin, SearchesEachDictionaryOnceForEachTermAndThenHardlyAtAll) {
  constexpr int kSubjects = 6000, kLinks = 5, kSites = 2;
  const auto node = [](int number) { return rdf::Term::Iri(StrCat("urn:n", number)); };
  std::vector<rdf::Quad> quads;
  for (int i = 0; i < kSubjects; ++i) {
    const rdf::Term value = rdf::Term::Literal(StrCat(i % 90), rdf::kXsdInteger);
    quads.push_back({node(i), rdf::Term::Iri("urn:v"), value, {}});
    for (int j = 1; j <= kLinks; ++j) {
      const rdf::Term target = node((i * 7919 + j * j * 4001) % kSubjects);
      quads.push_back({node(i), rdf::Term::Iri("urn:e"), target, {}});
    }
  }
  const auto shards =
      std::make_shared<MemoryShards>(quads, ShardLayout{.shards = 12, .local = 0, .nodes = kSites});
  const auto finds_of_run = [&shards] {
    const uint64_t before = shards->site_finds();
    Query query = ParseQuery(
                      "PREFIX : <urn:> SELECT (COUNT(*) AS ?n) { ?s :v ?a ; :e ?x . ?x :v ?b "
                      "FILTER(?a < ?b) }",
                      {})
                      .value();
    const std::string plan =
        shards->Answer(std::move(query), shards->Options(), ResultFormat::kJson, ExplainForm::kText)
            .value();
    EXPECT_NE(plan.find("distributed join"), std::string::npos) << plan;
    EXPECT_EQ(plan.find("given up"), std::string::npos) << plan;
    return shards->site_finds() - before;
  };
  const uint64_t cold = finds_of_run();
  EXPECT_GT(cold, uint64_t{kSubjects} / 2);
  EXPECT_LE(cold, uint64_t{kSubjects} * kSites);
  EXPECT_LT(finds_of_run(), 1000u);
}

}  // namespace
}  // namespace quadraft::sparql
