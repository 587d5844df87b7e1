#include "sparql/exec/statistics.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/spill_disk.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kPrologue =
    "PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> "
    "PREFIX agg: <http://jena.apache.org/ARQ/function/aggregate#> "
    "PREFIX afn: <http://jena.apache.org/ARQ/function#> "
    "PREFIX rdf4j: <http://rdf4j.org/aggregate#> ";

// Returns the rows of the answer as CSV with a space between rows, or the text of the error.
std::string Answer(std::string_view text, const QueryLimits& limits = {}) {
  auto query = ParseQuery(StrCat(kPrologue, text), {});
  if (!query.ok()) return ToString(query.status());
  const auto whole =
      WholeAnswer(StartQuery(*std::move(query), MemoryView::Of({}), ResultFormat::kCsv, limits));
  if (!whole.ok()) return ToString(whole.status());
  std::string csv = *whole;
  std::erase(csv, '\r');
  csv.erase(0, csv.find('\n') + 1);
  if (!csv.empty()) csv.pop_back();
  std::replace(csv.begin(), csv.end(), '\n', ' ');
  return csv;
}

// Returns the lexical form of `call` over the values of ?v, or "unbound".
std::string Over(std::string_view call, std::string_view values) {
  return Answer(
      StrCat("SELECT (COALESCE(", call, ", 'unbound') AS ?x) { VALUES ?v { ", values, " } }"));
}

TEST(StatisticsTest, EverySpellingNamesItsAggregate) {
  // The squared distances of these eight values from their mean add up to 32.
  constexpr std::string_view kValues = "2 4 4 4 5 5 7 9";
  const std::pair<std::string_view, std::vector<std::string_view>> cases[] = {
      {"4.5", {"MEDIAN", "median"}},
      {"4.0E0", {"VAR_POP", "agg:var_pop", "afn:var_pop", "rdf4j:variance_population"}},
      {"2.0E0", {"STDEV_POP", "agg:stdev_pop", "rdf4j:stdev_population"}},
      {"4.571428571428571E0",
       {"VARIANCE", "VAR_SAMP", "agg:variance", "agg:var_samp", "rdf4j:variance"}},
      {"2.138089935299395E0",
       {"STDEV", "STDEV_SAMP", "agg:stdev", "agg:stdev_samp", "afn:stdev", "rdf4j:stdev"}},
  };
  for (const auto& [expected, names] : cases) {
    for (const std::string_view name : names) {
      EXPECT_EQ(Over(StrCat(name, "(?v)"), kValues), expected) << name;
    }
  }
}

TEST(StatisticsTest, DistinctComparesTerms) {
  EXPECT_EQ(Over("MEDIAN(DISTINCT ?v)", "1 1 1 2 3"), "2");
  EXPECT_EQ(Over("MEDIAN(DISTINCT ?v)", "1 01 1.0 2 3"), "1");
  EXPECT_EQ(Over("agg:var_samp(DISTINCT ?v)", "1 3 3 3"), "2.0E0");
  EXPECT_EQ(Over("VAR_POP(DISTINCT ABS(?v))", "-1 1 3"), "1.0E0");
}

TEST(StatisticsTest, SmallGroupsAndErrors) {
  EXPECT_EQ(Over("MEDIAN(?v)", ""), "0");
  EXPECT_EQ(Over("VAR_POP(?v)", ""), "unbound");
  EXPECT_EQ(Over("STDEV(?v)", ""), "unbound");
  EXPECT_EQ(Over("STDEV(?v)", "7"), "unbound");
  EXPECT_EQ(Over("STDEV_POP(?v)", "7"), "0.0E0");
  for (const std::string_view call : {"MEDIAN(?v)", "STDEV(DISTINCT ?v)"}) {
    EXPECT_EQ(Over(call, "1 'two' 3"), "unbound") << call;
    EXPECT_EQ(Over(call, "1 UNDEF 3"), "unbound") << call;
    EXPECT_EQ(Over(call, "1 'NaN'^^xsd:double 3 4"), "NaN") << call;
  }
  EXPECT_EQ(Over("VARIANCE(?v)", "1 'INF'^^xsd:double"), "NaN");
}

TEST(StatisticsTest, VarianceOfCloseValuesKeepsItsDigits) {
  EXPECT_EQ(Over("VAR_SAMP(?v)", "1000000000004 1000000000007 1000000000013 1000000000016"),
            "3.0E1");
  EXPECT_EQ(Over("VAR_POP(?v)", "0.1 0.1 0.1"), "0.0E0");
}

TEST(StatisticsTest, MedianIsExactAndKeepsTheType) {
  EXPECT_EQ(Over("MEDIAN(?v)", "9007199254740993 9007199254740994 9007199254740992"),
            "9007199254740993");
  EXPECT_EQ(Over("MEDIAN(?v)", "-1.00000000000000000002 -1 -1.000000000000000000011"),
            "-1.000000000000000000011");
  EXPECT_EQ(Over("MEDIAN(?v)", "0.1 0.2"), "0.15");
  EXPECT_EQ(Over("MEDIAN(?v)", "3 -2.5e0 -7 '-INF'^^xsd:double 0.5"), "-2.5E0");
  EXPECT_EQ(Over("MEDIAN(?v)", "1 2e0"), "1.5E0");
  EXPECT_EQ(Over("MEDIAN(?v)", "1.5e308 1.5e308"), "1.5E308");
  EXPECT_EQ(Over("DATATYPE(MEDIAN(?v))", "1 2 3"), rdf::kXsdInteger);
  EXPECT_EQ(Over("DATATYPE(MEDIAN(?v))", "1 3"), rdf::kXsdDecimal);
  EXPECT_EQ(Over("DATATYPE(MEDIAN(?v))", "1 '2'^^xsd:float 3"), rdf::kXsdFloat);
}

TEST(StatisticsTest, StandsWhereOtherAggregatesDo) {
  EXPECT_EQ(Answer("SELECT ?g (MEDIAN(?v) AS ?m) { VALUES (?g ?v) { (1 1) (2 5) (3 1) (4 1) (1 9) "
                   "(2 6) (3 1) (4 'a') } } GROUP BY ?g HAVING agg:stdev(?v) ORDER BY "
                   "agg:var_pop(?v)"),
            "2,5.5 1,5");
  EXPECT_NE(Answer("SELECT * { ?s ?p ?v FILTER agg:stdev(?v) }").find("only in SELECT, HAVING"),
            std::string::npos);
  EXPECT_NE(Over("SUM(MEDIAN(?v))", "1").find("not inside another aggregate"), std::string::npos);
  EXPECT_NE(Over("agg:stdev(?v, 2)", "1").find("expected ')'"), std::string::npos);
  EXPECT_NE(Over("MEDIAN(<urn:f>(?v))", "").find("urn:f is not supported"), std::string::npos);
}

template <typename Numbers>
std::string MedianText(const Numbers& numbers) {
  std::vector<int64_t> sorted(numbers.begin(), numbers.end());
  std::sort(sorted.begin(), sorted.end());
  const int64_t sum = sorted[(sorted.size() - 1) / 2] + sorted[sorted.size() / 2];
  return Decimal::Normalized(Int128{sum} * 5, 1).ToString();
}

TEST(StatisticsTest, SpilledGroupsHaveTheSameResults) {
  std::map<int64_t, std::vector<int64_t>> groups;
  std::string rows;
  for (int64_t i = 0; i < 6000; ++i) {
    // One group is large, and the others keep appearing until the end.
    const int64_t group = i % 2 == 0 ? 0 : i / 100, value = i * i % 1009 - 500;
    groups[group].push_back(value);
    StrAppend(&rows, "(", group, " ", value, ")");
  }
  std::string medians;
  for (const auto& [group, values] : groups) {
    StrAppend(&medians, medians.empty() ? "" : " ", MedianText(values), ",",
              MedianText(std::set<int64_t>(values.begin(), values.end())));
  }
  const auto query = [&](std::string_view a, std::string_view b) {
    return StrCat("SELECT (", a, " AS ?a) (", b, " AS ?b) { VALUES (?g ?v) { ", rows,
                  " } } GROUP BY ?g ORDER BY ?g");
  };
  SpillDisk disk;
  const std::string median = query("MEDIAN(?v)", "MEDIAN(DISTINCT ?v)");
  EXPECT_EQ(Answer(median), medians);
  EXPECT_EQ(Answer(median, disk.SpillAtOnce()), medians);
  const std::string spread = query("STDEV(?v)", "VAR_POP(DISTINCT ?v)");
  EXPECT_EQ(Answer(spread, disk.SpillAtOnce()), Answer(spread));
  EXPECT_GT(disk.writes(), 0u);
  EXPECT_TRUE(disk.IsClean());
}

// Drives one aggregate over the only column of its batches.
class DrivenStatistic {
 public:
  DrivenStatistic(std::string_view function, const QueryLimits& limits)
      : context_(MemoryView::Of({}), limits), env_(&context_) {
    Expression call;
    call.kind = ExpressionKind::kAggregate;
    call.function = function;
    call.args.push_back(std::make_unique<Expression>());
    call.args[0]->kind = ExpressionKind::kVariable;
    const ExpressionScope scope = {.env = &env_, .columns = {call.args[0]->variable}};
    aggregate_ = NewStatistic(call, &context_, scope).value();
  }

  // Adds full batches of the number 1 to the first of `group_count` groups.
  Status AddBatches(int batches, size_t group_count) {
    const Batch batch = {{std::vector<TermId>(kBatchRows, env_.IdOf(Value::Integer(1)))},
                         kBatchRows};
    const std::vector<uint32_t> groups(kBatchRows);
    for (int i = 0; i < batches; ++i) {
      QR_RETURN_IF_ERROR(aggregate_->Add(batch, groups, group_count));
    }
    return OkStatus();
  }

  Aggregate& aggregate() { return *aggregate_; }
  size_t used_bytes() const { return context_.used_bytes(); }

 private:
  ExecContext context_;
  EvaluationEnvironment env_;
  std::unique_ptr<Aggregate> aggregate_;
};

TEST(StatisticsTest, ValuesAndGroupsCountAgainstTheMemoryLimit) {
  const QueryLimits limits = {.memory_bytes_max = 1 << 20};
  DrivenStatistic median("MEDIAN", limits), variance("VAR_POP", limits);
  EXPECT_TRUE(absl::IsResourceExhausted(median.AddBatches(40, 1)));
  EXPECT_TRUE(variance.AddBatches(40, 1).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(variance.AddBatches(1, 100'000)));
  for (DrivenStatistic* const statistic : {&median, &variance}) {
    EXPECT_TRUE(statistic->aggregate().Clear().ok());
    EXPECT_EQ(statistic->used_bytes(), 0u);
  }
}

TEST(StatisticsTest, MedianFeelsCancellationAfterItsInput) {
  std::atomic<bool> cancelled = false;
  DrivenStatistic median("MEDIAN", {.cancelled = &cancelled});
  ASSERT_TRUE(median.AddBatches(2, 1).ok());
  cancelled = true;
  EXPECT_TRUE(absl::IsCancelled(median.aggregate().EndInput()));
}

}  // namespace
}  // namespace quadraft::sparql
