// Value indexes and summaries of literals (docs/adr/0032-value-indexes.md): their answers against
// the general path and the oracle, and the rows and texts that they save.
#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "core/auth/grants.h"
#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/oracle.h"
#include "sparql/results/json_reader.h"
#include "store/read/restricted_view.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kIndexPrologue =
    "PREFIX : <e:> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> ";

std::vector<rdf::Quad> QuadsOfData(std::string_view data) {
  const std::string update = StrCat(kIndexPrologue, "INSERT DATA { ", data, " }");
  return sparql::ParseUpdate(update, {}).value().operations[0].quads;
}

std::vector<std::string> SortedAnswer(const std::string& query, const StoreView& view,
                                      const sparql::QueryLimits& limits) {
  const auto answer = AnswerOf(query, view, limits);
  EXPECT_TRUE(answer.ok()) << query << ": " << ToString(answer.status());
  std::istringstream text(answer.value_or(""));
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  std::ranges::sort(lines);
  return lines;
}

StoreView HidingOneGraph(const StoreView& view) {
  return store::Restrict(
      view, auth::GraphRights({auth::Grant::Parse("allow read dataset").value(),
                               auth::Grant::Parse("deny read graph e:hidden").value()}));
}

// Draws values that lie close together, and at the edges of what keys and summaries can hold.
class EdgeValues {
 public:
  // The oracle judges neither dates nor base directions, so `for_oracle` leaves them out.
  EdgeValues(Random* random, bool for_oracle) : random_(random), for_oracle_(for_oracle) {}

  std::string Object() {
    if (random_->OneIn(8)) {
      return Any({":ab", "7", "1.5", "true", "'07'^^xsd:integer", "'x'^^xsd:integer",
                  "'7'^^xsd:int", "'ab'^^:own", "'ab'^^:other"});
    }
    if (!for_oracle_ && random_->OneIn(2)) return Moment();
    std::string text = Text();
    if (random_->OneIn(2)) return text;
    text += "@" + Tag();
    return !for_oracle_ && random_->OneIn(6) ? text + "--rtl" : text;
  }

  std::string Query() {
    const std::string pattern =
        Any({"?s :p ?o", "?s :p ?o", "?s :p ?o ; :q ?v", "GRAPH ?g { ?s :p ?o }"});
    if (!for_oracle_ && random_->OneIn(5)) return Top(pattern);
    std::string condition = Condition();
    if (random_->OneIn(3)) {
      condition += Any({" && ", " && ", " || "});
      condition += Condition();
    }
    if (random_->OneIn(8))
      return StrCat("SELECT * { ?s :q ?v OPTIONAL { ?s :p ?o FILTER(", condition, ") } }");
    if (!random_->OneIn(4)) return StrCat("SELECT * { ", pattern, " FILTER(", condition, ") }");
    const std::string value =
        for_oracle_ ? Any({condition, "LANG(?o)", "DATATYPE(?o)"})
                    : Any({condition, condition, "LANG(?o)", "STR(DATATYPE(?o))", "LANGDIR(?o)",
                           "hasLANG(?o)", "YEAR(?o) * 400 + MONTH(?o) * 32 + DAY(?o)",
                           "HOURS(?o) * 60 + MINUTES(?o)"});
    return StrCat("SELECT * { ", pattern, " BIND(", value, " AS ?b) }");
  }

 private:
  std::string Any(const std::vector<std::string>& all) { return all[random_->Below(all.size())]; }

  std::string Tag() {
    return Any({"en", "de", "DE-ch", "de-CH-1996", "del", "de-Latn-CH-1901", "de-Latn-CH-1996"});
  }

  std::string Text() {
    const std::string head = Any({"", "", "abcdef", "https://example.org/", std::string(127, 'a')});
    return StrCat("'", head, Any({"", "a", "ab", "b", "B", "é", "a\\u0000", "\\U0010FFFF"}), "'");
  }

  std::string Moment() {
    const std::string day =
        !random_->OneIn(5)
            ? Any({"2019-12-31", "2020-01-01", "2020-01-02"})
            : Any({"1969-12-31", "1677-09-21", "2262-04-11", "0000-01-01", "-0044-03-15",
                   "40000-01-01", "999999999999-01-01", "-999999999999-01-01", "2020-02-30"});
    const std::string zone = Any(
        {"", "", "Z", "Z", "-00:00", "+14:00", "-14:00", "+10:00", "-09:59", "+05:45", "+14:01"});
    if (random_->OneIn(3)) return StrCat("'", day, zone, "'^^xsd:date");
    const std::string time = Any({"00:00:00", "10:00:00", "14:00:00", "24:00:00", "14:00:00.000001",
                                  "14:00:00.000000001", "23:59:59.5", "00:00:00.0", "25:00:00"});
    return StrCat("'", day, "T", time, zone, "'^^xsd:dateTime", random_->OneIn(10) ? "Stamp" : "");
  }

  std::string Comparison(const std::string& a, const std::string& b) {
    const std::string sign = Any({" < ", " <= ", " > ", " >= ", " = ", " != "});
    return random_->OneIn(3) ? b + sign + a : a + sign + b;
  }

  std::string Condition() {
    if (!for_oracle_ && random_->OneIn(2)) {
      const std::string bound = Moment();
      return Comparison("?o", Any({bound, bound, StrCat("xsd:dateTime(", bound, ")"),
                                   bound + " - 'PT14H'^^xsd:dayTimeDuration"}));
    }
    const std::string operand = Any({"?o", "STR(?o)"}), text = Text();
    const std::string tag = StrCat("'", Any({Tag(), "de", "de-ch", "", "*"}), "'");
    return Any({Comparison(operand, text), Comparison("LANG(?o)", tag),
                StrCat("STRSTARTS(", operand, ", ", text, Any({"", "", "@de"}), ")"),
                StrCat(Any({"", "", "!"}), "LANGMATCHES(LANG(?o), ", tag, ")"),
                StrCat("LANG(?o) IN ('en', ", tag, ")"),
                "DATATYPE(?o) = " + Any({"xsd:string", "xsd:date", "xsd:integer", ":own"})});
  }

  // The later keys make the order total, so that the limit has only one right cut.
  std::string Top(const std::string& pattern) {
    const std::string select = Any({"?s ?o", "DISTINCT ?o", "DISTINCT ?s"});
    const std::string key =
        Any({"?o", "DESC(?o)", "?o", "DESC(?o)", "STR(?o)", "DESC(STRLEN(?o))"});
    const std::string kinds = Any(
        {"true", "HOURS(?o) >= 0", "DATATYPE(?o) = xsd:date", "hasLANG(?o)", "STRLEN(?o) >= 0"});
    return StrCat("SELECT ", select, " { ", pattern, " FILTER(", kinds, ") } ORDER BY ", key,
                  " ?o STR(?o) DATATYPE(?o) ?s LIMIT ", 1 + random_->Below(20));
  }

  Random* const random_;
  const bool for_oracle_;
};

// Each version deletes some earlier quads, and brings some deleted ones back.
void WriteEdgeHistory(EdgeValues& values, Random& random, VersionedStore* store) {
  std::vector<rdf::Quad> written;
  while (store->version() < 8) {
    std::string data;
    for (int i = 0; i < 60; ++i) {
      constexpr std::string_view kGraphs[] = {":g", ":h", ":hidden"};
      const std::string object = values.Object();
      const std::string triple =
          StrCat(":s", random.Below(60), i % 5 == 0 ? " :q " : " :p ", object);
      data += i % 4 == 0 ? StrCat("GRAPH ", kGraphs[i % 3], " { ", triple, " } ") : triple + " . ";
    }
    const std::vector<rdf::Quad> added = QuadsOfData(data);
    txn::WriteSet writes{.inserts = added};
    for (const rdf::Quad& quad : written) {
      if (random.OneIn(6)) (random.OneIn(2) ? writes.deletes : writes.inserts).push_back(quad);
    }
    written.insert(written.end(), added.begin(), added.end());
    store->Apply(writes);
  }
}

// Calls `check` with random queries, each with a view and with limits that take the fast paths.
template <typename Check>
void ForEdgeQueries(bool for_oracle, int queries_per_store, const Check& check) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    Random random(seed, "value indexes");
    EdgeValues values(&random, for_oracle);
    VersionedStore store(/*block_rows=*/seed % 2 == 0 ? 3 : 24);
    WriteEdgeHistory(values, random, &store);
    for (int i = 0; i < queries_per_store && !testing::Test::HasFailure(); ++i) {
      const uint64_t version = store.version() - random.Below(5);
      StoreView view = store.ViewAt(version, /*sharded=*/random.OneIn(2));
      if (random.OneIn(4)) view = HidingOneGraph(view);
      sparql::QueryLimits limits{.fast_paths = {.eager = true}};
      if (random.OneIn(2)) limits.helpers = std::make_shared<NoHelperThreads>(3);
      const std::string query = StrCat(kIndexPrologue, values.Query());
      SCOPED_TRACE(StrCat("seed ", seed, ": ", query));
      check(query, view, limits);
    }
  }
}

TEST(ValueIndexAnswersTest, AreThoseOfTheGeneralPath) {
  int with_rows = 0;
  ForEdgeQueries(
      /*for_oracle=*/false, 400, [&](const auto& query, const auto& view, const auto& limits) {
        const auto expected = SortedAnswer(query, view, {.fast_paths = sparql::FastPaths::None()});
        EXPECT_EQ(SortedAnswer(query, view, limits), expected);
        with_rows += expected.size() > 1 ? 1 : 0;
      });
  EXPECT_GT(with_rows, 1500);
}

TEST(ValueIndexAnswersTest, AreThoseOfTheOracle) {
  int right = 0;
  ForEdgeQueries(
      /*for_oracle=*/true, 80, [&](const auto& query, const auto& view, const auto& limits) {
        const store::QuadSet quads = store::ReadAll(*view).value();
        const std::string json = AnswerOf(query, view, limits, sparql::ResultFormat::kJson).value();
        const sparql::JsonResults results = sparql::ReadJsonResults(json).value();
        const Judgement judged = JudgeAnswer(sparql::ParseQuery(query, {}).value(),
                                             Dataset(std::vector(quads.begin(), quads.end())),
                                             {.columns = results.variables, .rows = results.rows});
        EXPECT_NE(judged.verdict, Judgement::kWrong) << judged.why;
        right += judged.verdict == Judgement::kRight ? 1 : 0;
      });
  EXPECT_GT(right, 400);
}

class TextCountingView : public MeteredView {
 public:
  TextCountingView(StoreView base, ReadCounts* counts, size_t* texts)
      : MeteredView(std::move(base), counts), texts_(texts) {}

  StatusOr<rdf::Term> Lookup(TermId id) const override {
    ++*texts_;
    return base()->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    *texts_ += ids.size();
    return base()->LookupAll(ids, out);
  }

 private:
  size_t* const texts_;
};

class ValueIndexWorkTest : public testing::Test {
 protected:
  static constexpr size_t kSubjects = 4000;

  void SetUp() override {
    std::string data;
    for (size_t i = 0; i < kSubjects; ++i) {
      const size_t n = i * 7919 % kSubjects;
      const std::string day = StrCat(1800 + n / 10, "-01-1", n % 10);
      StrAppend(&data, ":n", i, " :at '", day, "T10:00:00+01:00'^^xsd:dateTime ; :day '", day);
      StrAppend(&data, "Z'^^xsd:date ; :code 'c", n, "' ; :url 'https://example.org/page/", n);
      StrAppend(&data, "' ; :label 'label ", n, "'@", n % 50 == 0 ? "pt-BR" : "en");
      StrAppend(&data, " ; :tagged 'x'@x-", n % 700, " . ");
    }
    store_.Apply({.inserts = QuadsOfData(data)});
    // The store folds its rows into blocks after the third version.
    while (store_.version() < 3) store_.Apply({});
  }

  StoreView Latest(bool sharded = false) const { return store_.ViewAt(store_.version(), sharded); }

  // Checks the answer, and sets the counts.
  void Measure(std::string_view text, const StoreView& view) {
    const std::string query = StrCat(kIndexPrologue, text);
    counts_ = {};
    texts_ = 0;
    const auto expected = SortedAnswer(query, view, {.fast_paths = sparql::FastPaths::None()});
    EXPECT_GT(expected.size(), 1u) << text;
    const auto counting = std::make_shared<TextCountingView>(view, &counts_, &texts_);
    EXPECT_EQ(SortedAnswer(query, counting, {}), expected) << text;
  }

  VersionedStore store_{/*block_rows=*/64};
  ReadCounts counts_;
  size_t texts_ = 0;
};

TEST_F(ValueIndexWorkTest, AScanYieldsLittleMoreThanItsRange) {
  for (const std::string_view rest :
       {(":at ?o FILTER(?o >= '2000-01-01T00:00:00Z'^^xsd:dateTime && ?o < "
         "xsd:dateTime('2005-01-01T00:00:00'))"),
        ":at ?o FILTER(NOW() - 'P165Y'^^xsd:yearMonthDuration > ?o)",
        ":day ?o FILTER(?o > '2190-01-01+14:00'^^xsd:date)",
        ":code ?o FILTER(?o >= 'c20' && ?o < 'c21')",
        ":url ?o FILTER STRSTARTS(?o, 'https://example.org/page/12')",
        ":label ?o FILTER(LANG(?o) = 'en' && STRSTARTS(STR(?o), 'label 33'))",
        ":label ?o FILTER LANGMATCHES(LANG(?o), 'PT')"}) {
    for (const StoreView& view : {Latest(), Latest(/*sharded=*/true), HidingOneGraph(Latest())}) {
      Measure(StrCat("SELECT ?s { ?s ", rest, " }"), view);
      EXPECT_LT(counts_.rows, kSubjects / 20) << rest;
    }
  }
}

TEST_F(ValueIndexWorkTest, AnnotationsTimesAndDatesNeedFewTexts) {
  for (const std::string_view query :
       {"SELECT DISTINCT (LANG(?o) AS ?v) { ?s :label ?o }",
        "SELECT DISTINCT (DATATYPE(?o) AS ?v) { ?s :url ?o }",
        "SELECT (COUNT(*) AS ?v) { ?s :label ?o FILTER(LANG(?o) IN ('en', 'de')) }",
        "SELECT (SUM(YEAR(?o)) AS ?v) { ?s :at ?o }", "SELECT (MAX(?o) AS ?v) { ?s :day ?o }",
        "SELECT ?s { ?s :at ?o } ORDER BY DESC(?o) LIMIT 5",
        "SELECT DISTINCT ?o { ?s :at ?o } ORDER BY ?o LIMIT 5"}) {
    for (const StoreView& view : {Latest(), HidingOneGraph(Latest(/*sharded=*/true))}) {
      Measure(query, view);
      EXPECT_LT(texts_, kSubjects / 20) << query;
    }
  }
}

TEST_F(ValueIndexWorkTest, NumbersOutsideTheirIdsNeedFewTexts) {
  std::string data;
  for (size_t i = 0; i < kSubjects; ++i)
    StrAppend(&data, ":n", i, " :price ", i, ".50, '-", i, "'^^xsd:int . ");
  // A summary holds digits from -2^50 to 2^50 - 1.
  data +=
      ":n7 :edge +1125899906842623, +1125899906842624, -01125899906842624, -01125899906842625, "
      "0.000000000000000001, 0.0000000000000000001, -0.00, 2.00, '300'^^xsd:byte, '1.5'^^xsd:int, "
      "'1.50'^^xsd:float, '2'^^xsd:decimal, '2'^^xsd:gYear, '2'^^:own";
  store_.Apply({.inserts = QuadsOfData(data)});
  while (store_.version() < 6) store_.Apply({});
  for (const std::string_view query : {"SELECT (SUM(?o) AS ?v) { ?s :price ?o }",
                                       "SELECT DISTINCT (DATATYPE(?o) AS ?v) { ?s :price ?o }",
                                       "SELECT ?o { ?s :price ?o FILTER(?o * 2 = 41) }"}) {
    Measure(query, Latest());
    EXPECT_LT(texts_, kSubjects / 20) << query;
  }
  Measure(
      "SELECT (?o * 1 AS ?v) (STR(?o) AS ?t) (DATATYPE(?o) AS ?d) { ?s ?p ?o FILTER(?p != :at) }",
      Latest());
  Measure("SELECT ?o { ?s :price|:edge ?o } ORDER BY DESC(?o) LIMIT 9", Latest());
}

TEST_F(ValueIndexWorkTest, MoreLanguagesThanAStepRemembersAreReadAsTexts) {
  Measure("SELECT ?s (LANG(?o) AS ?l) (DATATYPE(?o) AS ?d) { ?s :tagged ?o }", Latest());
}

TEST_F(ValueIndexWorkTest, HiddenMatchesDoNotChangeWhatAScanYields) {
  constexpr std::string_view kQuery = "SELECT ?s { ?s :code ?o FILTER STRSTARTS(?o, 'c20') }";
  Measure(kQuery, HidingOneGraph(Latest()));
  const uint64_t rows = counts_.rows;
  std::string data;
  for (int i = 0; i < 500; ++i) StrAppend(&data, "GRAPH :hidden { :n", i, " :code 'c20", i, "' } ");
  store_.Apply({.inserts = QuadsOfData(data)});
  while (store_.version() < 6) store_.Apply({});
  Measure(kQuery, HidingOneGraph(Latest()));
  EXPECT_EQ(counts_.rows, rows);
}

}  // namespace
}  // namespace quadraft::sim::oracle
