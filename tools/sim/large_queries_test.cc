// Queries over tens of thousands of quads, where batches, windows and morsels end in the middle of
// equal keys. Real threads run the morsels, and the general path judges the answers.
#include <algorithm>
#include <atomic>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "net/env/helper_pool.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sim::oracle {
namespace {

constexpr uint64_t kItems = 6000;

// Items have a class, a price, a name and some parts. One item has very many parts, and few are
// rare. A second version deletes a tenth of the quads, and a third brings half of those back.
const VersionedStore& Catalog() {
  static const VersionedStore* const catalog = [] {
    auto* const store = new VersionedStore(/*block_rows=*/64);
    Random random(1, "catalog");
    std::array<txn::WriteSet, 3> writes;
    const auto iri = [](std::string_view kind, uint64_t number) {
      return rdf::Term::Iri(StrCat("e:", kind, number));
    };
    for (uint64_t i = 0; i < kItems; ++i) {
      const auto add = [&](std::string_view predicate, const rdf::Term& object) {
        const rdf::Quad quad{iri("item", i), rdf::Term::Iri(StrCat("e:", predicate)), object, {}};
        writes[0].inserts.push_back(quad);
        if (!random.OneIn(10)) return;
        writes[1].deletes.push_back(quad);
        if (random.OneIn(2)) writes[2].inserts.push_back(quad);
      };
      add("class", iri("class", i % 5));
      const uint64_t units = random.Below(300);
      add("price", rdf::Term::Literal(StrCat(units, ".", random.Below(20)), rdf::kXsdDecimal));
      add("name", rdf::Term::Literal(StrCat("The name of item ", random.Below(kItems))));
      for (uint64_t n = i == 77 ? 3000 : random.Below(4); n > 0; --n)
        add("part", iri("item", random.Below(kItems)));
      if (i % 700 == 77) add("rare", iri("class", i % 3));
    }
    for (const txn::WriteSet& version : writes) store->Apply(version);
    return store;
  }();
  return *catalog;
}

std::vector<std::string> SortedLines(const StatusOr<std::string>& answer) {
  if (!answer.ok()) return {ToString(answer.status())};
  std::vector<std::string> lines = absl::StrSplit(*answer, '\n');
  std::ranges::sort(lines);
  return lines;
}

sparql::QueryLimits WithThreads(bool eager) {
  sparql::QueryLimits limits;
  limits.helpers = std::make_shared<net::HelperPool>(3);
  limits.pool = std::make_shared<sparql::MemoryPool>(size_t{1} << 30);
  limits.fast_paths.eager = eager;
  return limits;
}

constexpr std::string_view kLargeQueries[] = {
    "SELECT * { ?s :class ?c ; :part ?p ; :price ?x }",
    "SELECT * { ?s :part ?p ; :rare ?r }",
    "SELECT (COUNT(*) AS ?n) { ?s :part ?p . ?p :part ?q . ?q :class :class1 }",
    "SELECT * { ?s :part ?p . ?p :part ?s }",
    "SELECT * { ?s :class :class2 OPTIONAL { ?s :part ?p } OPTIONAL { ?s :rare ?r } }",
    "SELECT * { ?s :part ?p OPTIONAL { ?p :rare ?r } }",
    "SELECT * { ?s :part ?p OPTIONAL { ?p :price ?x ; :class ?c FILTER(?s != ?p && ?x > 150) } }",
    "SELECT * { ?s :price ?x MINUS { ?s :part ?p } }",
    "SELECT * { ?s :rare ?r MINUS { ?s :part ?p ; :class :class2 } }",
    "SELECT * { ?s :part ?p FILTER EXISTS { ?s :rare ?r } }",
    "SELECT * { ?s :class ?c FILTER EXISTS { ?s :part ?p } FILTER NOT EXISTS { ?t :part ?s } }",
    "SELECT * { ?s :price ?x FILTER EXISTS { ?s :part ?p . ?p :price ?y FILTER(?y > ?x) } }",
    ("SELECT * { ?s :price ?x FILTER NOT EXISTS { ?s :part ?p . ?p :price ?y FILTER(?y > ?x && ?y "
     "< 250) } }"),
    "SELECT * { { ?s :part ?o } UNION { ?s :rare ?o } ?s :price ?x FILTER(?x < 20) }",
    ("SELECT ?c (SUM(?x * 1.5) AS ?a) (AVG(?x) AS ?b) (MIN(?n) AS ?d) (COUNT(?n) AS ?e) { ?s "
     ":class ?c ; :price ?x ; :name ?n } GROUP BY ?c"),
    "SELECT (MAX(?s) AS ?m) (AVG(?x) AS ?a) (COUNT(*) AS ?n) { ?s :price ?x FILTER(?x > 1000) }",
    "SELECT ?s (COUNT(?p) AS ?n) (MAX(?p) AS ?m) { ?s :part ?p } GROUP BY ?s",
    ("SELECT ?c ?k (COUNT(DISTINCT ?p) AS ?n) { ?s :class ?c ; :part ?p . ?p :class ?k } GROUP BY "
     "?c ?k"),
    "SELECT (COUNT(DISTINCT ?p) AS ?n) { ?s ?p ?o }",
    "SELECT DISTINCT ?o { ?s ?p ?o FILTER isIRI(?o) }",
    ("SELECT ?t (COUNT(*) AS ?k) { ?s :name ?n ; :class ?c BIND(UCASE(SUBSTR(?n, 1, 18)) AS ?t) } "
     "GROUP BY ?t"),
    ("SELECT * { ?s :name ?n BIND(CONCAT(?n, '!') AS ?t) VALUES ?t { 'The name of item 5!' 'The "
     "name of item 6!' } }"),
    "SELECT ?s ?x { ?s :price ?x ; :class :class3 } ORDER BY DESC(?x) ?s LIMIT 25",
    "SELECT DISTINCT ?c { ?s :price ?x ; :class ?c } ORDER BY DESC(?x) ?s LIMIT 5",
    "SELECT ?s ?n { ?s :name ?n ; :class ?c } ORDER BY ?c DESC(?n) ?s",
    "SELECT (COUNT(*) AS ?n) { ?s :part ?p FILTER(?s = :item77) ?p :part? ?q }",
    "SELECT (COUNT(*) AS ?n) { { SELECT * { ?s :part ?p . ?p :name ?m } LIMIT 100 } }",
    "SELECT * { { ?s :part ?o } UNION { ?o :part ?s } UNION { ?s :class ?x } ?s :price ?x }",
    "SELECT * { { ?s :part ?o } UNION { ?s :class ?o } ?s :name ?n }",
    "SELECT (COUNT(DISTINCT ?c) AS ?n) (SUM(DISTINCT ?x) AS ?m) { ?s :class ?c ; :price ?x }",
    "SELECT * { ?s :rare ?r OPTIONAL { ?s :part ?p . ?p :part ?q . ?q :name ?n } }",
    "SELECT * { ?s :class :class1 ; :part ?p . ?p :name ?n ; :price ?x }",
    "SELECT * { ?s :rare ?r ; :part ?p OPTIONAL { ?p :name ?n } }",
    "SELECT * { ?s :rare ?r ; :part ?p FILTER EXISTS { ?t :part ?p } MINUS { ?p :part ?n } }",
};

TEST(LargeFastPathsTest, AnswersAreThoseOfTheGeneralPath) {
  sparql::QueryLimits general;
  general.fast_paths = sparql::FastPaths::None();
  sparql::SpillDisk disk;
  std::vector<sparql::QueryLimits> all = {
      {}, WithThreads(false), WithThreads(true), disk.SpillAtOnce()};
  all.back().helpers = std::make_shared<NoHelperThreads>(2);
  all.back().fast_paths.eager = true;
  for (const std::string_view text : kLargeQueries) {
    const std::string query = StrCat("PREFIX : <e:> ", text);
    for (const uint64_t version : {1, 3}) {
      const std::vector<std::string> expected =
          SortedLines(AnswerOf(query, Catalog().ViewAt(version, false), general));
      ASSERT_GT(expected.size(), 2u) << text << "\n" << expected[0];
      for (size_t i = 0; i < 2 * all.size(); ++i) {
        const StoreView view = Catalog().ViewAt(version, /*sharded=*/i % 2 == 1);
        const sparql::QueryLimits& limits = all[i / 2];
        ASSERT_TRUE(SortedLines(AnswerOf(query, view, limits)) == expected)
            << text << "\nrun " << i << "\n"
            << PlanOf(query, view, limits);
        EXPECT_TRUE(limits.pool == nullptr || limits.pool->used_bytes() == 0) << text;
      }
    }
  }
}

TEST(LargeFastPathsTest, TheOrderOfRowsDoesNotDependOnTheThreads) {
  const sparql::QueryLimits threads = WithThreads(true);
  sparql::QueryLimits alone = threads;
  alone.helpers = std::make_shared<NoHelperThreads>(3);
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/true);
  for (const std::string_view text : kLargeQueries) {
    const std::string query = StrCat("PREFIX : <e:> ", text);
    EXPECT_TRUE(AnswerOf(query, view, threads).value() == AnswerOf(query, view, alone).value())
        << text;
  }
}

// Runs the work on real threads, and counts the steps that asked for them.
class CountedHelpers : public net::HelperPool {
 public:
  using HelperPool::HelperPool;
  void RunTogether(size_t helpers_max, absl::FunctionRef<void()> work) override {
    steps += helpers_max > 0 ? 1 : 0;
    HelperPool::RunTogether(helpers_max, work);
  }

  std::atomic<size_t> steps = 0;
};

// With this memory a plan has no morsels, so only blocking steps ask for helpers.
sparql::QueryLimits WithoutMorsels() {
  sparql::QueryLimits limits = WithThreads(true);
  limits.memory_bytes_max = 31u << 20;
  limits.helpers = nullptr;
  return limits;
}

TEST(LargeFastPathsTest, SharedStepsGiveTheBytesOfOneThread) {
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/false);
  for (const std::string_view text : {
           // The tables are addressed directly, by the hash of one key, and by that of two.
           "SELECT * { ?s :part ?p . ?t :part ?p . qr:hint qr:joinMethod 'hash' }",
           "SELECT * { ?s :price ?x . ?t :price ?x . qr:hint qr:joinMethod 'hash' }",
           "SELECT * { ?s :part ?p . ?s ?q ?p . qr:hint qr:joinMethod 'hash' }",
           // These sort by ids and by values.
           "SELECT * { ?s :name ?n ; :part ?p . ?p :class ?c . qr:hint qr:joinMethod 'merge' }",
           "SELECT * { ?s ?p ?o } ORDER BY DESC(?o) ?p",
           "SELECT DISTINCT ?p ?o { ?s ?p ?o }",
           ("SELECT ?p ?c (GROUP_CONCAT(?x) AS ?a) (SUM(?x * 1e-1) AS ?b) (AVG(?x) AS ?d) "
            "(SAMPLE(?s) AS ?e) "
            "{ ?s :class ?c ; :part ?p ; :price ?x } GROUP BY ?p ?c"),
           ("SELECT ?t ?r (COUNT(DISTINCT UCASE(?n)) AS ?a) (MIN(?t) AS ?b) { ?s :name ?n OPTIONAL "
            "{ ?s :rare ?r } "
            "BIND(SUBSTR(?n, 1, 19) AS ?t) } GROUP BY ?t ?r ?nowhere"),
       }) {
    const std::string query = StrCat("PREFIX : <e:> PREFIX qr: <urn:quadraft:> ", text);
    sparql::QueryLimits limits = WithoutMorsels();
    const std::string expected = AnswerOf(query, view, limits).value();
    ASSERT_GT(expected.size(), 1000u) << text;
    for (const size_t threads : {2, 3, 11}) {
      const auto helpers = std::make_shared<CountedHelpers>(threads);
      limits.helpers = helpers;
      EXPECT_TRUE(AnswerOf(query, view, limits).value() == expected) << threads << ": " << text;
      EXPECT_GT(helpers->steps, 0u) << text;
      EXPECT_EQ(limits.pool->used_bytes(), 0u) << text;
    }
    EXPECT_EQ(PlanOf(query, view, limits).find("parallel"), std::string::npos) << text;
  }
}

// As the memory shrinks, the partitions first run out of it, and then their input does not fit.
TEST(LargeFastPathsTest, PartitionedGroupsGiveWayToOneThreadWhenMemoryIsShort) {
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/false);
  const std::string query =
      "SELECT ?p ?o (SAMPLE(?s) AS ?a) (MIN(?s) AS ?b) (MAX(?s) AS ?c) { ?s ?p ?o } GROUP BY ?p ?o";
  sparql::SpillDisk disk;
  sparql::QueryLimits limits = WithoutMorsels();
  limits.spill = disk.SpillAtOnce().spill;
  const std::string expected = AnswerOf(query, view, limits).value();
  for (const size_t megabytes : {31, 7, 3}) {
    const auto helpers = std::make_shared<CountedHelpers>(3);
    limits.helpers = helpers;
    limits.memory_bytes_max = megabytes << 20;
    EXPECT_TRUE(AnswerOf(query, view, limits).value() == expected) << megabytes;
    EXPECT_EQ(limits.pool->used_bytes(), 0u);
  }
}

TEST(LargeFastPathsTest, AUnionIsJoinedWithoutAHashTable) {
  const std::string plan =
      PlanOf("PREFIX : <e:> SELECT * { { ?s :part ?o } UNION { ?s :class ?o } ?s :name ?n }",
             Catalog().ViewAt(3, /*sharded=*/false), {});
  EXPECT_EQ(plan.find("hash join"), std::string::npos) << plan;
  EXPECT_LT(plan.find("union"), plan.find("merge join")) << plan;
}

// It passes the deadline after so many looks, on whichever threads.
class CountingClock : public Clock {
 public:
  MonotonicTime Now() const override { return MonotonicTime(Duration(++looks)); }
  WallTime WallNow() const override { return {}; }

  mutable std::atomic<int64_t> looks = 0;
};

TEST(LargeFastPathsTest, MorselsObeyTheDeadlineAndTheMemoryOfTheQuery) {
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/false);
  CountingClock clock;
  sparql::QueryLimits limits = WithThreads(false);
  limits.clock = &clock;
  limits.deadline = MonotonicTime(Duration(5000));
  const std::string endless =
      "SELECT (COUNT(*) AS ?n) { ?a ?b ?c . ?d ?e ?f . ?g <e:part> ?h FILTER(?a != ?d || ?c = ?h) "
      "}";
  EXPECT_TRUE(absl::IsDeadlineExceeded(AnswerOf(endless, view, limits).status()));
  EXPECT_LT(clock.looks, 5100);
  EXPECT_EQ(limits.pool->used_bytes(), 0u);

  sparql::QueryProgress progress;
  limits = WithThreads(false);
  limits.progress = &progress;
  limits.memory_bytes_max = 32u << 20;
  const std::string texts =
      "SELECT (MAX(?t) AS ?x) { ?a <e:name> ?n . ?b <e:name> ?m BIND(CONCAT(?n, ?m) AS ?t) }";
  EXPECT_TRUE(absl::IsResourceExhausted(AnswerOf(texts, view, limits).status()));
  EXPECT_LT(progress.memory_bytes_peak, 41u << 20) << "caches may add a quarter";
  EXPECT_EQ(limits.pool->used_bytes(), 0u);
  limits.estimate_only = true;
  for (const std::string& query : {endless, texts})
    EXPECT_NE(PlanOf(query, view, limits).find("parallel"), std::string::npos) << query;
}

TEST(LargeFastPathsTest, HintsFixTheOrderAndTheMethod) {
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/false);
  const auto query = [](std::string_view hint) {
    return StrCat(
        "PREFIX : <e:> PREFIX qr: <urn:quadraft:> SELECT * { ?s :part ?p . ?p :price ?x . ?s :rare "
        "?r . ",
        hint, " }");
  };
  const std::vector<std::string> expected = SortedLines(AnswerOf(query(""), view, {}));
  for (const std::string_view method : {"hash", "merge", "index"}) {
    const std::string text = query(StrCat("qr:hint qr:joinMethod '", method, "'"));
    const std::string plan = PlanOf(text, view, {});
    for (const std::string_view other : {"hash", "merge", "index"})
      EXPECT_EQ(plan.find(StrCat(other, " join")) != std::string::npos, other == method) << plan;
    EXPECT_EQ(SortedLines(AnswerOf(text, view, {})), expected);
  }
  const std::string written = query("qr:hint qr:joinOrder 'written' ; qr:joinMethod 'index'");
  const std::string plan = PlanOf(written, view, {});
  EXPECT_LT(plan.find("<e:rare>"), plan.find("<e:price>")) << plan;
  EXPECT_LT(plan.find("<e:price>"), plan.find("<e:part>")) << plan;
  EXPECT_EQ(SortedLines(AnswerOf(written, view, {})), expected);
}

TEST(LargeFastPathsTest, AskAndSmallSidesReadFewRows) {
  const StoreView view = Catalog().ViewAt(3, /*sharded=*/false);
  for (const std::string_view text : {"ASK { ?s :part ?p . ?p :part ?q . ?q :name ?n }",
                                      "SELECT * { ?s :rare ?r MINUS { ?s :name ?n } }",
                                      "SELECT * { ?s :name ?n FILTER EXISTS { ?s :rare ?r } }"}) {
    const std::string plan = PlanOf(StrCat("PREFIX : <e:> ", text), view, {});
    uint64_t read = 0;
    for (size_t at = plan.find("scan ["); at != std::string::npos; at = plan.find("scan [", at + 1))
      read += std::stoull(plan.substr(plan.find("  rows ", at) + 7));
    EXPECT_LT(read, text.starts_with("ASK") ? 2 * kItems : kItems / 2) << plan;
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
