// Equalities of two variables, which the planner turns into joins on one.
#include <string>

#include "gtest/gtest.h"
#include "sim/oracle/fast_paths/metered_view.h"
#include "sim/oracle/fast_paths/versioned_store.h"
#include "sim/oracle/oracle.h"
#include "sparql/results/json_reader.h"

namespace quadraft::sim::oracle {
namespace {

TEST(EquatedVariablesTest, AnEqualityOfNodesSeeks) {
  constexpr uint64_t kTriples = 20'000;
  txn::WriteSet writes;
  for (uint64_t i = 0; i < kTriples; ++i)
    writes.inserts.push_back({rdf::Term::Iri(StrCat("n:", i)),
                              rdf::Term::Iri("p:p"),
                              rdf::Term::Iri(StrCat("f:", i / 2)),
                              {}});
  VersionedStore store(/*block_rows=*/256);
  store.Apply(writes);
  ReadCounts counts;
  const auto view = std::make_shared<MeteredView>(store.ViewAt(1, false), &counts);
  EXPECT_EQ(
      AnswerOf("SELECT ?b { <n:6> <p:p> ?a . ?x <p:p> ?b FILTER (?a = ?b) }", view, {}).value(),
      "?b\n<f:3>\n<f:3>\n");
  EXPECT_LT(counts.rows, kTriples / 10);
}

std::string RandomEqualities(Random& random) {
  const auto var = [&random] { return StrCat(" ?v", random.Below(6), " "); };
  const auto triple = [&](int subject) {
    return StrCat("?v", subject, " <p:", random.Below(2), "> ?v", subject + 1, " . ");
  };
  std::string text = "SELECT * { " + triple(0);
  constexpr const char* kGroups[] = {"", "", "OPTIONAL", "FILTER EXISTS", "MINUS"};
  StrAppend(&text, kGroups[random.Below(std::size(kGroups))], " { ");
  text += triple(random.OneIn(2) ? 1 : 2);
  text += triple(4);
  for (int group = 0; group < 2; ++group, text += "}") {
    for (uint64_t i = random.Below(3); i > 0; --i) {
      const std::string a = var(), b = var();
      text += random.OneIn(4) ? StrCat(" FILTER sameTerm(", a, ",", b, ")")
                              : StrCat(" FILTER (", a, "=", b, ")");
    }
  }
  return text;
}

TEST(EquatedVariablesTest, AnswersAreThoseOfTheOracle) {
  const auto insert = sparql::ParseUpdate(
      "INSERT DATA { <n:1> <p:0> <n:1>, <n:2> ; <p:1> 1, <n:2> . <n:2> <p:0> <n:3> ; <p:1> 1.0, "
      "01, 'NaN'^^<http://www.w3.org/2001/XMLSchema#double> }",
      {});
  const Dataset data = Apply(insert.value(), Dataset(), "x").value();
  VersionedStore store(/*block_rows=*/3);
  store.Apply({.inserts = data.Quads()});
  Random random(1, "equalities");
  int merged = 0;
  for (int i = 0; i < 1500 && !HasFailure(); ++i) {
    const std::string text = RandomEqualities(random);
    const StoreView view = store.ViewAt(1, /*sharded=*/random.OneIn(2));
    const sparql::QueryLimits limits{.fast_paths = {.eager = random.OneIn(2)}};
    merged += PlanOf(text, view, limits).find("extend") != std::string::npos ? 1 : 0;
    const auto results =
        sparql::ReadJsonResults(AnswerOf(text, view, limits, sparql::ResultFormat::kJson).value())
            .value();
    const Judgement judged = JudgeAnswer(sparql::ParseQuery(text, {}).value(), data,
                                         {{}, results.variables, results.rows, {}}, 300'000);
    EXPECT_EQ(judged.verdict, Judgement::kRight) << judged.why << "\n" << text;
  }
  EXPECT_GT(merged, 150);
}

}  // namespace
}  // namespace quadraft::sim::oracle
