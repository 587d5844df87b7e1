// Column programs and seeks for value ranges against the general evaluator, on random expressions
// over values of every kind.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::string_view kXsdPrefix =
    "PREFIX : <e:> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> ";

// The first kExactValues are integers and decimals, which sum up without errors.
constexpr size_t kExactValues = 20;
constexpr std::string_view kValues[] = {"0",
                                        "1",
                                        "2",
                                        "-3",
                                        "7",
                                        "576460752303423487",
                                        "-576460752303423488",
                                        "9223372036854775807",
                                        "-9223372036854775808",
                                        "99999999999999999999",
                                        "-170141183460469231731687303715884105729",
                                        "1.000000000000000000000000000000000000001",
                                        "'007'^^xsd:integer",
                                        "'5'^^xsd:int",
                                        "1.0",
                                        "0.5",
                                        "-2.5",
                                        "1.50",
                                        "0.000000000000001",
                                        "0.0000000000000000001",
                                        "36028797018963.967",
                                        "'2'^^xsd:decimal",
                                        "1.0E0",
                                        "-2.5E0",
                                        "0.1E0",
                                        "0.0E0",
                                        "-0.0E0",
                                        "1.0E300",
                                        "'NaN'^^xsd:double",
                                        "'INF'^^xsd:double",
                                        "'-INF'^^xsd:double",
                                        "'0.5'^^xsd:float",
                                        "'0.1'^^xsd:float",
                                        "'16777216'^^xsd:float",
                                        "16777217",
                                        "0.1",
                                        "'-3E38'^^xsd:float",
                                        "'NaN'^^xsd:float",
                                        "'x'^^xsd:integer",
                                        "true",
                                        "false",
                                        "'1'^^xsd:boolean",
                                        "'2020-02-29'^^xsd:date",
                                        "'1969-12-31'^^xsd:date",
                                        "'0001-01-01'^^xsd:date",
                                        "'2020-02-29Z'^^xsd:date",
                                        "'12020-01-01'^^xsd:date",
                                        "'-999999999999-01-01'^^xsd:date",
                                        "'2020-02-29T12:00:00'^^xsd:dateTime",
                                        "'2020-02-29T12:00:00.5'^^xsd:dateTime",
                                        "'2020-02-29T12:00:00Z'^^xsd:dateTime",
                                        "'2020-02-29T13:00:00+01:00'^^xsd:dateTime",
                                        "'1200-01-01T00:00:00Z'^^xsd:dateTime",
                                        "'2020-03-01T02:00:00Z'^^xsd:dateTime",
                                        "'2020-03-01T02:00:00.1Z'^^xsd:dateTime",
                                        "'1969-12-31T23:59:59.5-05:30'^^xsd:dateTime",
                                        "'1999-12-31T24:00:00+14:00'^^xsd:dateTime",
                                        "'1677-09-21T00:12:44Z'^^xsd:dateTime",
                                        "'2021-02-29T12:00:00Z'^^xsd:dateTime",
                                        "' 1'",
                                        "'+01.50'",
                                        "'-1e3'",
                                        "'2.'",
                                        "'INF'",
                                        "'*'",
                                        "'EN'",
                                        "'a'@en-GB",
                                        "'2020'^^xsd:gYear",
                                        "'P1D'^^xsd:dayTimeDuration",
                                        "''",
                                        "'a'",
                                        "'ab'",
                                        "'1'",
                                        "'naïve'",
                                        "'a banana, naïvely'",
                                        "'banana bread'",
                                        "'a'@en",
                                        "'a banana'@en",
                                        "'a'@de",
                                        "'an'@ar--rtl",
                                        "'a'^^:type",
                                        ":a",
                                        ":banana",
                                        "<<( :a :b 1 )>>"};

class RandomExpressions {
 public:
  explicit RandomExpressions(Random* random) : random_(*random) {}

  std::string_view Value() {
    return kValues[random_.Below(random_.OneIn(3) ? kExactValues : std::size(kValues))];
  }

  // Each X in a form stands for an operand, and each V for a variable.
  std::string Expression(int depth) {
    constexpr std::string_view kForms[] = {"(X = X)",
                                           "(X != X)",
                                           "(X < X)",
                                           "(X <= X)",
                                           "(X > X)",
                                           "(X >= X)",
                                           "(X + X)",
                                           "(X - X)",
                                           "(X * X)",
                                           "(X / X)",
                                           "(-(X))",
                                           "(X || X)",
                                           "(X && X && X)",
                                           "(!(X))",
                                           "(X in (X, X))",
                                           "(X not in (X, X))",
                                           "if(X, X, X)",
                                           "coalesce(X, X)",
                                           "bound(V)",
                                           "isiri(V)",
                                           "isblank(V)",
                                           "isliteral(X)",
                                           "isnumeric(X)",
                                           "sameterm(X, X)",
                                           "strlen(X)",
                                           "strstarts(X, X)",
                                           "strends(X, X)",
                                           "contains(X, X)",
                                           "strbefore(X, X)",
                                           "strafter(X, 'an')",
                                           "substr(X, X)",
                                           "substr(X, 2, X)",
                                           "str(X)",
                                           "lang(X)",
                                           "abs(X)",
                                           "floor(X)",
                                           "ceil(X)",
                                           "round(X)",
                                           "year(X)",
                                           "month(X)",
                                           "day(X)",
                                           "hours(X)",
                                           "minutes(X)",
                                           "langmatches(X, X)",
                                           "langmatches(lang(X), 'EN')",
                                           "xsd:double(X)",
                                           "xsd:float(X)",
                                           "xsd:dateTime(X)",
                                           "xsd:date(X)",
                                           "xsd:integer(X)",
                                           "xsd:decimal(X)",
                                           "xsd:int(X)",
                                           "regex(X, '^a.*n')",
                                           "regex(X, 'A|^$', 'i')",
                                           "ucase(X)",
                                           "datatype(X)"};
    if (depth == 0) return std::string(random_.OneIn(3) ? Value() : Variable());
    std::string text;
    for (const char c : kForms[random_.Below(std::size(kForms))]) {
      if (c == 'X')
        text += Expression(static_cast<int>(random_.Below(static_cast<uint64_t>(depth))));
      if (c == 'V') text += Variable();
      if (c != 'X' && c != 'V') text += c;
    }
    return text;
  }

 private:
  std::string_view Variable() { return random_.OneIn(2) ? "?a" : "?b"; }

  Random& random_;
};

class ColumnExpressionsTest : public testing::Test {
 protected:
  // Subjects have :a and mostly :b of any kind, and :n and :m that are exact. Each :a is a :v too.
  void SetUp() override {
    std::string data = StrCat(kXsdPrefix, "INSERT DATA { :s :a [] ; :b [] ; :v [] ; :g 0 . ");
    for (size_t i = 0; i < 5 * std::size(kValues); ++i) {
      const std::string_view a = kValues[i % std::size(kValues)];
      StrAppend(&data, ":s", i, " :g ", i % 40, " ; :a ", a, " ; :v ", a);
      if (i % 9 != 0) StrAppend(&data, " ; :b ", expressions_.Value());
      StrAppend(&data, " ; :n ", kValues[random_.Below(kExactValues)]);
      StrAppend(&data, " ; :m ", kValues[random_.Below(kExactValues + (i % 40 < 10 ? 3 : 0))],
                " . ");
    }
    txn::WriteSet writes;
    writes.inserts = sparql::ParseUpdate(data + "}", {}).value().operations[0].quads;
    store_.Apply(writes);
  }

  // The plans are the same, so the rows come in the same order.
  void ExpectSameAnswer(const std::string& query, bool sparql::FastPaths::* fast_path) {
    sparql::QueryLimits general;
    general.fast_paths = sparql::FastPaths::None();
    general.fast_paths.eager = true;
    sparql::QueryLimits fast = general;
    fast.fast_paths.*fast_path = true;
    const StoreView view = store_.ViewAt(1, /*sharded=*/false);
    const std::string text = StrCat(kXsdPrefix, query);
    const StatusOr<std::string> expected = AnswerOf(text, view, general);
    ASSERT_TRUE(expected.ok()) << ToString(expected.status()) << "\n" << query;
    ASSERT_EQ(AnswerOf(text, view, fast).value(), *expected) << query;
  }

  Random random_{1, "expressions"};
  RandomExpressions expressions_{&random_};
  VersionedStore store_{/*block_rows=*/16};
};

TEST_F(ColumnExpressionsTest, FiltersBindingsAndAggregatesEqualTheGeneralEvaluator) {
  constexpr std::string_view kAggregates[] = {
      "SUM(", "AVG(", "MIN(", "MAX(", "COUNT(", "COUNT(DISTINCT ", "GROUP_CONCAT("};
  for (int i = 0; i < 2000 && !HasFailure(); ++i) {
    const std::string expression = expressions_.Expression(i % 4);
    const std::string_view rows =
        i % 3 == 0 ? "?s :n ?a ; :m ?b ; :g ?g" : "?s :a ?a ; :g ?g OPTIONAL { ?s :b ?b }";
    const auto fast_path = &sparql::FastPaths::column_expressions;
    ExpectSameAnswer(StrCat("SELECT ?a ?b (", expression, " AS ?v) { ", rows, " }"), fast_path);
    ExpectSameAnswer(StrCat("SELECT ?a ?b { ", rows, " FILTER(", expression, ") }"), fast_path);
    const std::string_view aggregate = kAggregates[random_.Below(std::size(kAggregates))];
    ExpectSameAnswer(
        StrCat("SELECT ?g (", aggregate, expression, ") AS ?v) { ", rows, " } GROUP BY ?g"),
        fast_path);
  }
}

TEST_F(ColumnExpressionsTest, AllPairsOfValuesCombineAsInTheGeneralEvaluator) {
  for (const std::string_view test : {"?a = ?b", "?a != ?b", "?a < ?b", "?a >= ?b", "?a + ?b",
                                      "?a / ?b", "langmatches(lang(?a), ?b)"}) {
    ExpectSameAnswer(
        StrCat("SELECT ?a ?b (", test, " AS ?v) { { SELECT DISTINCT ?a { ?s :v ?a } } ",
               "{ SELECT DISTINCT ?b { ?s :v ?b } } }"),
        &sparql::FastPaths::column_expressions);
  }
}

TEST_F(ColumnExpressionsTest, ComparisonsOfBareIdsEqualTheGeneralEvaluator) {
  // Each value has a batch of its own, in which its class of ids is the only one.
  for (const std::string_view value : kValues) {
    for (const std::string_view comparison : {"=", "!=", "<", "<=", ">", ">="}) {
      for (int i = 0; i < 12; ++i) {
        const std::string_view other = i == 0 ? value : expressions_.Value();
        const std::string_view right = i % 3 == 1 ? "?b" : other;
        ExpectSameAnswer(StrCat("SELECT * { VALUES (?a ?b) { (", value, " ", other,
                                ") } FILTER(?a ", comparison, " ", right, ") }"),
                         &sparql::FastPaths::column_expressions);
      }
    }
  }
}

TEST_F(ColumnExpressionsTest, AnAggregateRarelyEvaluatesACastAgainForARepeatedTerm) {
  constexpr size_t kPrices = 5000, kRepeats = 40;
  std::string data = StrCat(kXsdPrefix, "INSERT DATA { ");
  for (size_t i = 0; i < kPrices; ++i) StrAppend(&data, ":o", i, " :price '", i, ".25'^^:usd . ");
  txn::WriteSet writes;
  writes.inserts = sparql::ParseUpdate(data + "}", {}).value().operations[0].quads;
  store_.Apply(writes);
  // Each price comes again only after all others.
  std::string query =
      StrCat(kXsdPrefix, "SELECT (AVG(xsd:float(xsd:string(?p))) AS ?mean) { { ?o :price ?p }");
  for (size_t i = 1; i < kRepeats; ++i) query += " UNION { ?o :price ?p }";
  query += "}";
  ReadCounts counts;
  const auto view = std::make_shared<MeteredView>(store_.ViewAt(2, /*sharded=*/false), &counts);
  sparql::QueryLimits general;
  general.fast_paths.column_expressions = false;
  const std::string expected = AnswerOf(query, view, general).value();
  counts = {};
  EXPECT_EQ(AnswerOf(query, view, {}).value(), expected);
  EXPECT_GE(counts.terms, kPrices);
  EXPECT_LT(counts.terms, 5 * kPrices);
}

TEST_F(ColumnExpressionsTest, SeeksPassOverNoRowThatPasses) {
  // Each value then fills more than a batch, so the scan seeks after every one of them.
  std::string data = StrCat(kXsdPrefix, "INSERT DATA { :s :v ", kValues[0]);
  for (const std::string_view value : kValues) StrAppend(&data, ", ", value);
  txn::WriteSet writes;
  const auto update = sparql::ParseUpdate(data + " }", {});
  for (rdf::Quad quad : update.value().operations[0].quads) {
    for (int i = 0; i < 170; ++i) {
      quad.subject = rdf::Term::Iri(StrCat("e:t", i));
      writes.inserts.push_back(quad);
    }
  }
  store_.Apply(writes);
  const StoreView view = store_.ViewAt(2, /*sharded=*/false);
  sparql::QueryLimits general;
  general.fast_paths = sparql::FastPaths::None();
  std::vector<std::string> conditions = {"isIRI(?o)", "isBlank(?o)", "!isLiteral(?o)",
                                         "isLiteral(?o) && ?o > 1"};
  for (const std::string_view value : kValues) {
    for (const std::string_view comparison : {"=", "<", ">="})
      conditions.push_back(StrCat("?o ", comparison, " ", value));
    conditions.push_back(StrCat(value, " < ?o && ?o <= ", expressions_.Value()));
  }
  for (const std::string& condition : conditions) {
    const std::string query = StrCat(kXsdPrefix, "SELECT ?o (COUNT(*) AS ?n) { ?s :v ?o FILTER(",
                                     condition, ") } GROUP BY ?o");
    EXPECT_EQ(AnswerOf(query, view, {}).value(), AnswerOf(query, view, general).value())
        << condition;
  }
  const std::string plan =
      PlanOf(StrCat(kXsdPrefix,
                    "SELECT * { ?s :v ?o FILTER(?o < '1970-01-01'^^xsd:date && isBlank(?o)) }"),
             view, {});
  EXPECT_LT(std::stoull(plan.substr(plan.rfind("  rows ") + 7)), writes.inserts.size() / 3) << plan;
}

}  // namespace
}  // namespace quadraft::sim::oracle
