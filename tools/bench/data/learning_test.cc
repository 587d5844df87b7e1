// Measures how much the planner learns about queries that it has not seen. Each parameterised query
// of the benchmarks runs with some constants, and is then estimated for others.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "core/rdf/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sparql/exec/explain.h"
#include "sparql/planner/plan_memory.h"
#include "tools/bench/data/benchmarks.h"
#include "tools/bench/data/knowledge_shape.h"

namespace quadraft::bench {
namespace {

constexpr uint64_t kTriples = 100'000;
// A shape learns from so many queries, and as many others are measured.
constexpr size_t kQueriesPerShape = 8;
constexpr int kDrawsMax = 200;

// Each is the factor by which an estimate was too high or too low.
struct Factors {
  std::vector<double> before, after;
  std::vector<uint64_t> rows;

  void AddFrom(const Factors& other, uint64_t rows_min) {
    for (size_t i = 0; i < other.rows.size(); ++i) {
      if (other.rows[i] < rows_min) continue;
      before.push_back(other.before[i]);
      after.push_back(other.after[i]);
      rows.push_back(other.rows[i]);
    }
  }
};

double Quantile(std::vector<double> values, size_t percent) {
  std::ranges::sort(values);
  return values[values.size() * percent / 100];
}

void PrintFactors(const std::string& name, const Factors& factors) {
  std::printf("%-14s %4zu queries: median %.2f -> %.2f, 90th percentile %.2f -> %.2f\n",
              name.c_str(), factors.before.size(), Quantile(factors.before, 50),
              Quantile(factors.after, 50), Quantile(factors.before, 90),
              Quantile(factors.after, 90));
}

// Explains the WHERE part of a query, whose solutions are the same in every plan.
sparql::ReportedOperator ExplainWhere(const std::string& text, const sim::oracle::StoreView& view,
                                      const sparql::QueryLimits& limits) {
  using enum sparql::PatternKind;
  constexpr sparql::PatternKind kModifiers[] = {kSlice,   kDistinct, kProject,
                                                kOrderBy, kExtend,   kGroup};
  sparql::Query query = sparql::ParseQuery(text, {}).value();
  while (std::ranges::count(kModifiers, query.pattern->kind) > 0)
    query.pattern = std::move(query.pattern->children[0]);
  const auto running =
      sparql::StartExplain(std::move(query), view, sparql::ExplainForm::kText, limits).value();
  while (!running->done()) EXPECT_TRUE(running->NextPiece(1).ok()) << text;
  sparql::ReportedOperator root;
  running->Describe(&root);
  return root;
}

// The measured queries only ask the memory for an estimate, so none of them teaches it.
void MeasureShape(const std::vector<std::string>& texts, const sim::oracle::StoreView& view,
                  Factors* factors) {
  const auto memory = std::make_shared<sparql::PlanMemory>();
  for (size_t i = 0; i < texts.size() / 2; ++i)
    ExplainWhere(texts[i], view, {.plan_memory = memory});
  for (size_t i = texts.size() / 2; i < texts.size(); ++i) {
    const sparql::ReportedOperator plain = ExplainWhere(texts[i], view, {});
    const auto factor = [&plain](uint64_t expected) {
      const auto [low, high] =
          std::minmax({static_cast<double>(expected), static_cast<double>(plain.rows)});
      return std::max(1.0, high) / std::max(1.0, low);
    };
    factors->rows.push_back(plain.rows);
    factors->before.push_back(factor(plain.expected_rows));
    factors->after.push_back(
        factor(ExplainWhere(texts[i], view, {.estimate_only = true, .plan_memory = memory})
                   .expected_rows));
  }
}

// The knowledge benchmark has one value for each parameter, so this draws others by popularity.
DrawParameters VaryingParameters(const Benchmark& benchmark) {
  DrawParameters draw = benchmark.parameters(kTriples, 1);
  if (benchmark.name != "knowledge") return draw;
  return [draw, shape = knowledge::GraphShape(kTriples, 1)](Random* random) {
    Parameters parameters = draw(random);
    for (const auto& [name, entities] : {std::pair("Organization", shape.organizations),
                                         {"City", shape.places},
                                         {"Topic", shape.classes},
                                         {"Person", shape.people},
                                         {"Source", shape.sources}})
      parameters[name] = StrCat("<", entities.Iri(entities.Popular(random)), ">");
    return parameters;
  };
}

Factors MeasureFile(const std::string& name, const Benchmark& benchmark,
                    const sim::oracle::StoreView& view) {
  std::stringstream content;
  content << std::ifstream(StrCat("tools/bench/peers/", name, ".txt")).rdbuf();
  const QueryFile file = ReadQueryFile(content.str());
  const DrawParameters draw = VaryingParameters(benchmark);
  Random random(1, "learning");
  Factors factors;
  for (const NamedQuery& query : file.queries) {
    std::vector<std::string> texts;
    for (int i = 0; i < kDrawsMax && texts.size() < 2 * kQueriesPerShape; ++i) {
      const std::string text =
          StrCat(file.prefixes, "\n", FilledIn(query.text, draw(&random)).value());
      if (std::ranges::count(texts, text) == 0) texts.push_back(text);
    }
    if (texts.size() > 1) MeasureShape(texts, view, &factors);
  }
  return factors;
}

TEST(LearnedEstimatesTest, HalvesTheMedianErrorOfUnseenQueries) {
  const std::pair<const char*, std::vector<std::string>> suites[] = {
      {"knowledge", {"knowledge"}}, {"bsbm", {"bsbm-explore", "bsbm-bi"}}, {"watdiv", {"watdiv"}}};
  Factors all;
  for (const auto& [name, files] : suites) {
    std::string text;
    TripleWriter out([&text](std::string_view piece) { text.append(piece); });
    FindBenchmark(name)->generate(kTriples, 1, &out);
    out.Flush();
    sim::oracle::VersionedStore store(store::kBlockRowsMax);
    store.Apply({.inserts = rdf::Parse(text, rdf::Syntax::kNQuads, {}).quads});
    for (const std::string& file : files) {
      const Factors factors = MeasureFile(file, *FindBenchmark(name), store.ViewAt(1, false));
      ASSERT_FALSE(factors.before.empty()) << file;
      PrintFactors(file, factors);
      all.AddFrom(factors, 0);
    }
  }
  // Many answers are empty or tiny, and those are easy to learn.
  Factors large;
  large.AddFrom(all, 10);
  for (const auto& [name, factors] : {std::pair("all", all), {"from 10 rows", large}}) {
    PrintFactors(name, factors);
    // The square root of a factor is half the error on a logarithmic scale.
    EXPECT_LE(Quantile(factors.after, 50), std::sqrt(Quantile(factors.before, 50))) << name;
    EXPECT_LE(Quantile(factors.after, 90), Quantile(factors.before, 90) / 2) << name;
  }
}

}  // namespace
}  // namespace quadraft::bench
