// What fragments move and how they fail. sim/oracle/gather checks their answers on random queries.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/gather/exchange.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sparql {
namespace {

class PushdownTest : public testing::Test {
 protected:
  static rdf::Term Name(std::string_view name) { return rdf::Term::Iri(StrCat("urn:", name)); }
  static rdf::Term Item(int number) { return Name(StrCat("item", number)); }

  // Item i has the price i, one of five kinds, a label, and item i / 2 as its parent.
  void Load(int items, const ShardLayout& layout = {.local = 0}) {
    std::vector<rdf::Quad> quads;
    for (int i = 1; i <= items; ++i) {
      quads.push_back(
          {Item(i), Name("price"), rdf::Term::Literal(StrCat(i), rdf::kXsdInteger), {}});
      quads.push_back({Item(i), Name("kind"), Name(StrCat("kind", i % 5)), {}});
      quads.push_back({Item(i),
                       Name("label"),
                       rdf::Term::Literal(StrCat(i, " is the number of this item")),
                       {}});
      quads.push_back({Item(i), Name("parent"), Item(i / 2), {}});
    }
    shards_ = std::make_shared<MemoryShards>(quads, layout);
    options_ = shards_->Options();
  }

  static Query Parse(std::string_view text) {
    return ParseQuery(StrCat("PREFIX : <urn:> ", text), {}).value();
  }

  // Returns the answer without its header, or the error. It sets moved_ and status_.
  std::string Ask(std::string_view text, std::optional<ExplainForm> explain = std::nullopt) {
    const GatherCounts before = shards_->counts();
    const auto answer = shards_->Answer(Parse(text), options_, ResultFormat::kCsv, explain);
    const GatherCounts& after = shards_->counts();
    moved_ = {.quads = after.quads - before.quads,
              .bytes = after.bytes - before.bytes,
              .rows = after.rows - before.rows,
              .sent_bytes = after.sent_bytes - before.sent_bytes,
              .units = after.units - before.units};
    status_ = answer.status();
    if (!answer.ok() || explain) return answer.value_or(ToString(status_));
    std::string rows = answer->substr(answer->find('\n') + 1);
    std::erase(rows, '\r');
    return rows;
  }
  int64_t CountRows(std::string_view text) { return std::ranges::count(Ask(text), '\n'); }

  SpillDisk disk_;
  std::shared_ptr<MemoryShards> shards_;
  GatherOptions options_;
  GatherCounts moved_;
  Status status_;
};

TEST_F(PushdownTest, ShardsJoinTheSubjectsThatLieTogether) {
  constexpr int kTeams = 400, kMembers = 25;
  const auto member = [](int team, int number) {
    return Name(StrCat("team", team, ":", number % kMembers));
  };
  std::vector<rdf::Quad> quads;
  for (int team = 0; team < kTeams; ++team) {
    for (int i = 0; i < kMembers; ++i) {
      quads.push_back({member(team, i), Name("knows"), member(team, i + 1), {}});
      quads.push_back({member(team, i), Name("desk"), Name(StrCat("desk", std::max(i, 1))), {}});
    }
    quads.push_back({member(team, 5), Name("knows"), member((team + 1) % kTeams, 5), {}});
  }
  const auto rows_moved = [&](std::string_view partitioner) {
    shards_ = std::make_shared<MemoryShards>(
        quads,
        ShardLayout{.local = 0, .partitioner = *Partitioner::Parse(partitioner), .nodes = 4});
    options_ = shards_->Options();
    EXPECT_EQ(CountRows("SELECT ?a { ?a :knows ?b ; :desk ?d . ?b :desk ?d }"), 2 * kTeams)
        << partitioner;
    return moved_.rows;
  };
  EXPECT_GE(rows_moved("hash"), 7500u);
  EXPECT_LE(rows_moved("prefix:0"), 1200u);
}

TEST_F(PushdownTest, StarGoesOnlyToTheShardsOfItsFamily) {
  const auto hybrid = Partitioner::Parse(R"({"by": "hybrid", "families": [
      {"buckets": 4096, "predicates": ["urn:price", "urn:kind"]}, {"buckets": 12288}]})");
  Load(100, {.local = 0, .partitioner = *hybrid});
  EXPECT_EQ(Ask("SELECT (SUM(?p) AS ?s) { ?i :kind :kind0 ; :price ?p }"), "1050\n");
  EXPECT_EQ(moved_.units, 1u);
  EXPECT_EQ(Ask("SELECT ?p { ?i :price 7 ; :parent ?p }"), "urn:item3\n");
  EXPECT_EQ(Ask("SELECT (COUNT(DISTINCT ?i) AS ?n) { ?i ?p ?o }"), "100\n");
}

TEST_F(PushdownTest, StreamedFragmentAsksNodesUnlessItIsLong) {
  constexpr std::string_view kStar = "SELECT * { ?i :kind :kind0 ; :label ?l }";
  Load(500, {.shards = 12, .local = 0, .nodes = 2});
  EXPECT_EQ(CountRows(kStar), 100);
  EXPECT_EQ(shards_->questions(), 2u);

  Load(5000, {.shards = 12, .local = 0, .rows_per_answer = 256, .nodes = 2});
  EXPECT_EQ(CountRows(kStar), 1000);
  EXPECT_GE(shards_->questions(), 2u + 12);
  EXPECT_LE(moved_.rows, 1000u + 2 * 256);
}

TEST_F(PushdownTest, ShardsSendOnlyWhatTheAnswerNeeds) {
  Load(2000);
  EXPECT_EQ(
      Ask("SELECT ?k (AVG(?p) AS ?a) { ?i :kind ?k ; :price ?p } GROUP BY ?k ORDER BY ?a LIMIT 1"),
      "urn:kind1,998.5\n");
  EXPECT_EQ(moved_.rows, 4u * 5);
  EXPECT_EQ(Ask("SELECT ?i { ?i :kind :kind0 ; :price ?p } ORDER BY DESC(?p) LIMIT 2 OFFSET 1"),
            "urn:item1995\nurn:item1990\n");
  EXPECT_EQ(moved_.rows, 4u * 3);
  EXPECT_EQ(CountRows("SELECT DISTINCT ?k { ?i :kind ?k }"), 5);
  EXPECT_EQ(moved_.rows, 4u * 5);
  EXPECT_EQ(Ask("SELECT (COUNT(*) AS ?n) (COUNT(DISTINCT ?s) AS ?m) { ?s ?p ?o }"), "8000,2000\n");
  EXPECT_EQ(moved_.rows, 4u);
  EXPECT_EQ(CountRows("SELECT * { ?i :price ?p OPTIONAL { ?i :label ?l } FILTER(?p <= 10) FILTER "
                      "NOT EXISTS { ?i :kind :kind0 } }"),
            8);
  EXPECT_EQ(moved_.rows, 8u);
  EXPECT_EQ(shards_->counts().quads, 0u);
}

TEST_F(PushdownTest, OneShardIsAskedIfThatIsEnough) {
  Load(200);
  for (const char* const text :
       {"SELECT * { :item7 :kind ?k ; :price ?p }",
        "SELECT * { VALUES ?i { :item7 } ?i :price ?p }",
        "SELECT * { BIND(:item7 AS ?i) ?i :price ?p }",
        "SELECT * { ?i :kind ?k ; :price ?p } LIMIT 1", "ASK { ?i :kind ?k ; :price ?p }"}) {
    Ask(text);
    EXPECT_EQ(moved_.units, 1u) << text;
    EXPECT_EQ(moved_.rows, 1u) << text;
  }
}

TEST_F(PushdownTest, SelectiveJoinsMoveFewRows) {
  for (const size_t local : {0, 1}) {
    Load(2000, {.local = local});
    for (const char* const where :
         {":item9 :parent/:parent/:label ?l", "?i :price 9 ; :parent ?j . ?j :label ?l",
          "?j :label ?l ; :parent ?i . ?i :price 9", ":item9 :parent ?j OPTIONAL { ?j :label ?l }",
          ":item9 :parent ?j MINUS { ?j :kind :kind0 }",
          ":item9 :parent ?j FILTER EXISTS { ?k :parent ?j ; :label ?l FILTER(?k != ?j) }",
          ":item9 :parent+ ?j . ?j :label ?l", "?i :price 9 ; :parent* ?j . ?j :label ?l",
          ":item9 :parent/:parent ?j BIND(IRI(STR(?j)) AS ?k) ?k :label ?l",
          "?i :price 9 { SELECT ?i (COUNT(*) AS ?n) { ?j :parent ?i } GROUP BY ?i }"}) {
      EXPECT_GT(CountRows(StrCat("SELECT * { ", where, " }")), 0) << where;
      EXPECT_LE(moved_.rows + moved_.quads, 20u) << where;
    }
  }
}

TEST_F(PushdownTest, ExistsWithUnreadObjectsIsGathered) {
  Load(100);
  EXPECT_EQ(
      CountRows("SELECT ?i { ?i :kind :kind0 FILTER EXISTS { ?j :parent ?i ; :label ?a, ?b } }"),
      10);
  EXPECT_EQ(moved_.rows, 20u);
  EXPECT_GT(moved_.quads, 0u);
}

TEST_F(PushdownTest, ManyKeysForAnObjectTravelAsABloomFilter) {
  Load(4000, {.shards = 8, .local = 0, .estimates_values = true});
  const char* const text = "SELECT ?j { ?i :kind :kind0 . ?j :parent ?i }";
  EXPECT_EQ(CountRows(text), 799);
  const std::string plan = Ask(
      "SELECT ?j ?l { ?i :kind :kind0 ; :price ?p FILTER(?p <= 1000) ?j :parent ?i ; :label ?l }",
      ExplainForm::kText);
  EXPECT_NE(plan.find("Bloom filter of ?i"), std::string::npos) << plan;
  EXPECT_LT(moved_.rows, 200u + 600);
  EXPECT_LT(moved_.sent_bytes, 12'000u);
  EXPECT_NE(plan.find("shard 8 on node 0, moved "), std::string::npos) << plan;
}

TEST_F(PushdownTest, ExplainNamesAndRunsTheMethodOfTheQuery) {
  struct Case {
    const char *query, *method, *step;
    int rows;
  };
  Load(100);
  for (const auto& [query, method, step, rows] : std::vector<Case>{
           {"SELECT * { ?i :price ?p }", "as a stream of quads", "  stream {", 100},
           {"SELECT * { ?i :price ?p } OFFSET 2 LIMIT 3", "as a stream of quads", "  stream {", 3},
           {"SELECT * { ?i :kind :kind0 }", "as a streamed fragment", "  fragment [?i]", 20},
           {"SELECT * { ?i :kind ?k ; :price ?p } LIMIT 3", "as a streamed fragment",
            "  fragment [", 3},
           {"SELECT * { ?i :price ?p } ORDER BY ?p", "over tables of fragments", "  fragment [",
            100},
           {"SELECT * { :item9 :parent+ ?j }", "over tables of fragments", "closure [?j]", 4},
           {"SELECT * { :item9 (:parent/:parent)+ ?j }", "in rounds", "path", 2}}) {
    SCOPED_TRACE(query);
    options_.limits.estimate_only = false;
    EXPECT_EQ(CountRows(query), rows);
    const GatherCounts plain = moved_;
    const std::string plan = Ask(query, ExplainForm::kText);
    EXPECT_TRUE(plan.starts_with(StrCat("distributed ", method, "  rows ", rows, " "))) << plan;
    EXPECT_NE(plan.find(step), std::string::npos) << plan;
    // A stream runs without a plan, so it has no expected rows.
    EXPECT_EQ(plan.contains("(expected "), !std::string_view(method).starts_with("as a stream"))
        << plan;
    EXPECT_EQ(moved_.quads, plain.quads);
    EXPECT_EQ(moved_.rows, plain.rows);
    EXPECT_EQ(moved_.units, plain.units);

    options_.limits.estimate_only = true;
    const std::string estimate = Ask(query, ExplainForm::kText);
    EXPECT_TRUE(estimate.starts_with(StrCat("distributed ", method, "  rows expected ")))
        << estimate;
    EXPECT_NE(estimate.find(step), std::string::npos) << estimate;
    EXPECT_EQ(moved_.quads + moved_.rows, 0u);
  }
}

TEST_F(PushdownTest, ExplainedStreamBypassesTheCacheAndCountsNoRows) {
  Load(100);
  options_.cache = std::make_shared<FragmentCache>();
  options_.cache->SetBytesMax(1 << 20);
  const char* const text = "SELECT * { ?i :kind ?k ; :price ?p }";
  EXPECT_EQ(CountRows(text), 100);
  const auto progress = std::make_shared<QueryProgress>();
  options_.owner = progress;
  options_.limits.progress = progress.get();
  EXPECT_PRED_FORMAT2(testing::IsSubstring, R"("shard": 4)", Ask(text, ExplainForm::kJson));
  EXPECT_EQ(moved_.rows, 100u);
  EXPECT_EQ(progress->rows.load(), 0u);
}

TEST_F(PushdownTest, ExplainedStreamIgnoresTheFormatAndReportsFailures) {
  Load(10);
  const char* const text = "CONSTRUCT WHERE { ?i :price ?p }";
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "quads  rows 10 ", Ask(text, ExplainForm::kText));
  shards_->Break(DeadlineExceeded("no replica answers"));
  Ask(text, ExplainForm::kText);
  EXPECT_TRUE(IsShardFailure(status_)) << ToString(status_);
}

TEST_F(PushdownTest, LargeAnswerStreamsInLittleMemoryAcrossFailovers) {
  Load(10'000, {.shards = 24, .local = 1, .fails_one_in = 9});
  const auto pool = std::make_shared<MemoryPool>(size_t{1} << 30);
  options_.limits = {.memory_bytes_max = 300'000, .pool = pool, .spill = disk_.space()};
  const std::string answer = Ask("SELECT * { ?i :label ?l ; :price ?p }");
  ASSERT_TRUE(status_.ok()) << answer;
  const std::set<std::string> different = absl::StrSplit(answer, '\n', absl::SkipEmpty());
  EXPECT_EQ(std::ranges::count(answer, '\n'), 10'000);
  EXPECT_EQ(different.size(), 10'000u);
  EXPECT_GT(shards_->counts().restarts, 0u);

  Ask("SELECT * { ?i :label ?l } ORDER BY ?l");
  EXPECT_TRUE(status_.GetPayload(Absl(kHttpStatusPayload)).has_value());
  EXPECT_NE(Message(status_).find("{ ?i <urn:label> ?l }"), std::string::npos) << Message(status_);
  shards_->executor().RunUntilIdle();
  EXPECT_EQ(pool->used_bytes(), 0u);
  EXPECT_TRUE(disk_.IsClean());
}

TEST_F(PushdownTest, ShardRefusesAFragmentBeyondTheMemoryOfItsQuery) {
  Load(4000);
  options_.limits.memory_bytes_max = 20'000;
  Ask("SELECT ?l (MAX(?p) AS ?m) { ?i :label ?l ; :price ?p } GROUP BY ?l");
  EXPECT_TRUE(absl::IsResourceExhausted(status_)) << ToString(status_);
  EXPECT_TRUE(status_.GetPayload(Absl(kHttpStatusPayload)).has_value());
  EXPECT_EQ(moved_.rows, 0u);
}

TEST_F(PushdownTest, CacheServesOnlyUnchangedShardsToTheSameRights) {
  const auto cache = std::make_shared<FragmentCache>();
  cache->SetBytesMax(1 << 20);
  const char* const text = "SELECT (MAX(?p) AS ?m) { ?i :price ?p }";
  for (const auto& [items, rows] : {std::pair(100, 4u), {100, 0u}, {101, 1u}}) {
    Load(items);
    options_.cache = cache;
    EXPECT_EQ(Ask(text), StrCat(items, "\n"));
    EXPECT_EQ(moved_.rows, rows);
  }
  EXPECT_EQ(cache->stats().hits, 7u);
  for (const int year : {1970, 1971}) {
    for (const char* const now :
         {"NOW()", "<http://www.w3.org/2005/xpath-functions#current-date>()"})
      EXPECT_EQ(Ask(StrCat("SELECT (YEAR(", now, ") AS ?y) { :item1 :price ?p }")),
                StrCat(year, "\n"));
    options_.limits.now.unix_us += int64_t{366} * 86'400'000'000;
  }
  options_.grants.emplace();
  EXPECT_EQ(Ask(text).find("101"), std::string::npos);
  cache->SetBytesMax(1000);
  EXPECT_LE(cache->stats().bytes, 1000u);
  EXPECT_GT(cache->stats().evictions, 0u);
}

TEST_F(PushdownTest, ReaderRefusesCutRequestsAndStopsWhenCancelled) {
  Load(10, {.shards = 1, .local = 1});
  Query query =
      Parse("SELECT ?k (SUM(?p + 1) AS ?n) { ?i :kind|:sort ?k ; :price ?p } GROUP BY ?k");
  const std::string fragment = EncodeFragment({.variables = query.variables,
                                               .pattern = std::move(query.pattern),
                                               .columns = query.projection});
  ShardReader reader(shards_->LocalView(0), 1);
  const auto ask = [&](size_t bytes) {
    return reader.Answer(EncodeFragmentRequest(
        {.fragment = std::string_view(fragment).substr(0, bytes), .memory_bytes_max = 1 << 20}));
  };
  EXPECT_EQ(DecodeFragmentReply(ask(fragment.size()).value()).value().rows, 5u);
  for (size_t bytes = 0; bytes < fragment.size(); ++bytes)
    EXPECT_TRUE(absl::IsDataLoss(ask(bytes).status())) << bytes;
  reader.Cancel();
  EXPECT_TRUE(absl::IsCancelled(ask(fragment.size()).status()));
}

TEST(GatheredSubjectsTest, FollowThePartitionersFingerprint) {
  const ShardLayout layout{.partitioner = Partitioner().WithFingerprint(
                               [](std::string_view) { return Hash128{0, kShardBucketCount - 1}; })};
  const rdf::Term a = rdf::Term::Iri("urn:a");
  for (int i = 0; i < 8; ++i) {
    const std::vector<rdf::Quad> quads = {{rdf::Term::Iri(StrCat("urn:s", i)), a, a, {}}};
    const auto shards = std::make_shared<MemoryShards>(quads, layout);
    GatherOptions options = shards->Options();
    options.pushes = false;
    Query query = ParseQuery(StrCat("SELECT ?o { <urn:s", i, "> <urn:a> ?o, ?other }"), {}).value();
    EXPECT_EQ(shards->Answer(std::move(query), options, ResultFormat::kCsv).value(),
              "o\r\nurn:a\r\n");
  }
}

}  // namespace
}  // namespace quadraft::sparql
