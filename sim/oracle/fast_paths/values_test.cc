// DISTINCT with ORDER BY, and expressions over languages, times and casts: their answers against
// plainer queries, and the work that they take.
#include <algorithm>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sparql/testing/counting_view.h"
#include "sparql/testing/spill_disk.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kValuesPrologue =
    "PREFIX : <e:> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> ";
constexpr size_t kEntries = 6000, kRepeatedValues = 50;

// The general evaluator reads terms one by one, and the fast paths read them in batches.
class SingleLookupsView : public sparql::CountingView {
 public:
  using CountingView::CountingView;

  StatusOr<rdf::Term> Lookup(TermId id) const override {
    ++single_lookups;
    return CountingView::Lookup(id);
  }

  mutable size_t single_lookups = 0;
};

class ValueQueriesTest : public testing::Test {
 protected:
  void SetUp() override {
    constexpr std::string_view kZones[] = {"", "Z", "+05:30", "-14:00"};
    constexpr std::string_view kTags[] = {"en", "de", "de-CH", "de--ltr"};
    std::string data = StrCat(kValuesPrologue, "INSERT DATA { ");
    for (size_t i = 0; i < kEntries; ++i) {
      const std::string text = StrCat("'entry ", i * 7919 % 1501, "'@", kTags[i % 4]);
      const std::string time = StrCat("'", 1900 + i % 121, "-01-01T0", i % 7, ":", 10 + i % 3,
                                      ":00", kZones[i % 4], "'^^xsd:dateTime");
      const std::string any[] = {text, time, StrCat(i % 9), StrCat(i % 9, ".0"),
                                 StrCat(":n", i % 70)};
      StrAppend(&data, ":n", i, " :k ", i % kRepeatedValues, " ; :text ", text, " ; :at ", time);
      StrAppend(&data, " ; :digits '", 10'000'000 + i, "'");
      if (i % 11 != 0) StrAppend(&data, " ; :any ", any[i % std::size(any)]);
      data += " . ";
    }
    txn::WriteSet writes;
    writes.inserts = sparql::ParseUpdate(data + "}", {}).value().operations[0].quads;
    store_.Apply(writes);
    view_ = store_.ViewAt(1, /*sharded=*/false);
  }

  // Returns the lines of the answer without its heading.
  std::vector<std::string> Rows(std::string_view query, const sparql::QueryLimits& limits = {},
                                const StoreView& view = nullptr) {
    const auto answer =
        AnswerOf(StrCat(kValuesPrologue, query), view == nullptr ? view_ : view, limits);
    EXPECT_TRUE(answer.ok()) << query << ": " << ToString(answer.status());
    std::istringstream lines(answer.value_or(""));
    std::vector<std::string> rows;
    std::string line;
    for (std::getline(lines, line); std::getline(lines, line);) rows.push_back(line);
    return rows;
  }

  // Returns how many rows the topmost operator of this name has made.
  uint64_t RowsOfOperator(std::string_view query, std::string_view name) {
    constexpr std::string_view kLabel = "  rows ";
    const std::string plan = PlanOf(StrCat(kValuesPrologue, query), view_, {});
    const size_t at = plan.find(kLabel, plan.find(StrCat(name, " [")));
    EXPECT_NE(at, std::string::npos) << plan;
    return at == std::string::npos ? 0 : std::stoull(plan.substr(at + kLabel.size()));
  }

  // Expects the solutions that `plain` has on the general path, and returns the query's counts.
  std::shared_ptr<SingleLookupsView> Counted(std::string_view query, std::string_view plain) {
    auto view = std::make_shared<SingleLookupsView>(view_);
    std::vector<std::string> rows = Rows(query, {}, view);
    std::vector<std::string> expected = Rows(plain, {.fast_paths = sparql::FastPaths::None()});
    std::ranges::sort(rows);
    std::ranges::sort(expected);
    EXPECT_FALSE(expected.empty()) << plain;
    EXPECT_EQ(rows, expected) << query;
    return view;
  }

  VersionedStore store_{/*block_rows=*/128};
  StoreView view_;
};

TEST_F(ValueQueriesTest, PagesOfDistinctRowsAreThoseOfTheWholeOrder) {
  sparql::SpillDisk disk;
  const sparql::QueryLimits parallel{.helpers = std::make_shared<NoHelperThreads>(3),
                                     .fast_paths = {.eager = true}};
  for (const std::string_view query :
       {"?t { ?x :text ?t } ORDER BY ?t", "?t { ?x :at ?t } ORDER BY DESC(?t)",
        "?t { ?x :any ?t } ORDER BY ?t", "?k ?none { ?x :k ?k } ORDER BY DESC(?k)",
        "?none { ?x :text ?t } ORDER BY ?t", "?k { ?x :k ?k ; :text ?t } ORDER BY ?t ?x",
        "?k { ?x :k ?k ; :at ?t } ORDER BY ?t DESC(?k)",
        "?t ?k { ?x :k ?k OPTIONAL { ?x :any ?t } } ORDER BY DESC(?t) ?k",
        "?t { ?x :k ?k OPTIONAL { ?x :any ?t } } ORDER BY (?t + ?k) DESC(?x)",
        "?u { ?x :text ?t BIND(UCASE(STR(?t)) AS ?u) } ORDER BY DESC(?u)"}) {
    for (const sparql::QueryLimits& limits :
         {sparql::QueryLimits(), disk.SpillAtOnce(), parallel}) {
      std::vector<std::string> whole;
      std::set<std::string> seen;
      for (const std::string& row : Rows(StrCat("SELECT ", query), limits)) {
        if (seen.insert(row).second) whole.push_back(row);
      }
      ASSERT_EQ(Rows(StrCat("SELECT DISTINCT ", query), limits), whole) << query;
      for (const ptrdiff_t limit : {0, 1, 10, 35, 700}) {
        const ptrdiff_t offset = limit / 3, size = std::ssize(whole);
        const std::vector page(whole.begin() + std::min(offset, size),
                               whole.begin() + std::min(offset + limit, size));
        const std::string text = StrCat("SELECT ", limit == 35 ? "REDUCED " : "DISTINCT ", query,
                                        " LIMIT ", limit, " OFFSET ", offset);
        ASSERT_EQ(Rows(text, limits), page) << text;
      }
    }
  }
  EXPECT_GT(disk.writes(), 0u);
  EXPECT_TRUE(disk.IsClean());
}

TEST_F(ValueQueriesTest, DuplicatesInASpilledRunDoNotFillTheLimit) {
  sparql::SpillDisk disk;
  const std::string_view query =
      "SELECT DISTINCT ?v { { VALUES ?v { 1 1 } } UNION { VALUES ?v { 2 } } } ORDER BY ?v LIMIT 2";
  EXPECT_EQ(Rows(query, disk.SpillAtOnce()).size(), 2u);
  EXPECT_GT(disk.writes(), 0u);
}

TEST_F(ValueQueriesTest, ASortKeepsOnlyTheDistinctRowsThatAreWanted) {
  constexpr size_t kMemoryBytes = 50 * kEntries;
  EXPECT_TRUE(absl::IsResourceExhausted(AnswerOf("SELECT ?t { ?x <e:text> ?t } ORDER BY ?t", view_,
                                                 {.memory_bytes_max = kMemoryBytes})
                                            .status()));
  for (const std::string_view query :
       {"SELECT DISTINCT ?t { ?x :text ?t } ORDER BY ?t LIMIT 10",
        "SELECT REDUCED ?t { ?x :text ?t } ORDER BY ?t LIMIT 10",
        "SELECT DISTINCT ?x { ?x :at ?t } ORDER BY DESC(?t) LIMIT 10"}) {
    EXPECT_EQ(RowsOfOperator(query, "top"), 10u) << query;
    EXPECT_EQ(Rows(query, {.memory_bytes_max = kMemoryBytes}).size(), 10u) << query;
  }
  EXPECT_EQ(RowsOfOperator("SELECT DISTINCT ?k { ?x :k ?k } ORDER BY ?k", "order by"),
            kRepeatedValues);
}

TEST_F(ValueQueriesTest, ALiteralWithALanguageIsLookedUp) {
  for (const std::string_view condition :
       {"?t = 'entry 7'@en", "'entry 7'@DE-ch = ?t", "?t = 'entry 7'@de--ltr",
        "?t IN ('entry 7'@de, 'entry 7'@DE, 'entry 8'@en, 'entry 9', 'absent'@en)",
        "?t = 'entry 7'@de || ?t = 'entry 7'@fr"}) {
    const auto counts =
        Counted(StrCat("SELECT * { ?x :text ?t FILTER(", condition, ") }"),
                StrCat("SELECT * { ?x :text ?t FILTER(IF(", condition, ", true, false)) }"));
    EXPECT_LT(counts->count(), kEntries / 10) << condition;
  }
}

TEST_F(ValueQueriesTest, LanguagesTimesCastsAndSortKeysAreReadByColumn) {
  for (const std::string_view rest :
       {"{ ?x :text ?t FILTER langMatches(LANG(?t), 'DE') }",
        "{ ?x :at ?t FILTER(?t >= '2000-01-01T14:10:00Z'^^xsd:dateTime) }",
        "{ ?x :at ?t FILTER(?t < xsd:dateTime('2000-01-01T00:00:00')) }",
        "{ ?x :at ?t FILTER(?t > NOW() - 'P400D'^^xsd:dayTimeDuration) }",
        "{ ?x :at ?t BIND(YEAR(?t) + MONTH(?t) + DAY(?t) + HOURS(?t) + MINUTES(?t) AS ?v) }",
        "{ ?x :digits ?t FILTER(xsd:double(?t) + xsd:integer(?t) + xsd:decimal(?t) > 30001000) }",
        "{ ?x :text ?t } ORDER BY ?t"}) {
    const std::string query = StrCat("SELECT * ", rest);
    EXPECT_LT(Counted(query, query)->single_lookups, kEntries / 20) << query;
  }
}

TEST_F(ValueQueriesTest, TheIdOfARepeatedResultIsSearchedForOnce) {
  const std::string_view query = "SELECT * { ?x :k ?k BIND(xsd:double(?k) / 7 AS ?v) }";
  EXPECT_LT(Counted(query, query)->finds(), 4 * kRepeatedValues);
}

TEST_F(ValueQueriesTest, TheConcatenationOfOneStringIsNotSearchedFor) {
  const std::string_view single =
      "SELECT ?x (GROUP_CONCAT(?t) AS ?v) { ?x :digits ?t } GROUP BY ?x";
  EXPECT_LT(Counted(single, "SELECT ?x ?v { ?x :digits ?v }")->finds(), kEntries / 20);
  Counted("SELECT ?x (GROUP_CONCAT(?t) AS ?v) { ?x :text ?t } GROUP BY ?x",
          "SELECT ?x (STR(?t) AS ?v) { ?x :text ?t }");
  Counted("SELECT ?x (GROUP_CONCAT(?t) AS ?v) { ?x :digits ?t VALUES ?n { 1 2 } } GROUP BY ?x",
          "SELECT ?x (CONCAT(?t, ' ', ?t) AS ?v) { ?x :digits ?t }");
}

// A query looks at the clock once for a fixed amount of work, and each call here is charged with
// the length of its argument.
TEST_F(ValueQueriesTest, AFunctionOfFewValuesIsCalledOnceForEach) {
  struct LookCounter : Clock {
    MonotonicTime Now() const override { return MonotonicTime(Duration(++looks)); }
    WallTime WallNow() const override { return {}; }
    mutable int64_t looks = 0;
  };
  const std::string text = StrCat("'", std::string(4000, '1'), "'");
  // The first has a column form that cannot decide, and the second has none.
  for (const std::string& aggregate : {StrCat("SUM(STRLEN(STRAFTER(", text, ", STR(?k))))"),
                                       StrCat("MAX(MD5(CONCAT(", text, ", STR(?k))))")}) {
    const std::string query = StrCat("SELECT (", aggregate, " AS ?v) { ?x :k ?k }");
    LookCounter fast, general;
    EXPECT_EQ(Rows(query, {.clock = &fast}),
              Rows(query, {.clock = &general, .fast_paths = {.column_expressions = false}}));
    EXPECT_LT(2 * fast.looks, general.looks) << aggregate.substr(0, 10);
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
