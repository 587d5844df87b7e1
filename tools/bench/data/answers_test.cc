// The queries of every benchmark over small data: the engine's answers against the oracle's, which evaluates them by nested loops.
#include <cstdio>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <string>

#include "core/base/strings.h"
#include "core/rdf/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/oracle.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "tools/bench/data/benchmarks.h"

namespace quadraft::bench {
namespace {

using sim::oracle::Answer;
using sim::oracle::Judgement;

constexpr size_t kStepsMax = 150'000'000;

struct Case {
  std::string_view file, benchmark;
  uint64_t triples;
  // Of what is numbered only the first so many are described: a benchmark's smallest data is much for nested loops.
  uint64_t subjects;
  std::set<std::string> without_rows;  // Queries that find nothing in so little data, or nothing that the oracle judges.
};

constexpr int kDrawsMax = 60;  // Until one has rows.

uint64_t NumberOf(const std::string& name) {
  size_t digits = 0;
  while (digits < name.size() && name[name.size() - 1 - digits] >= '0' && name[name.size() - 1 - digits] <= '9') ++digits;
  return digits == 0 || digits > 9 ? 0 : std::stoull(name.substr(name.size() - digits));
}

std::vector<rdf::Quad> Data(const Case& one) {
  std::string text;
  TripleWriter out([&](std::string_view piece) { text.append(piece); });
  FindBenchmark(one.benchmark)->generate(one.triples, 1, &out);
  out.Flush();
  rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNTriples, {});
  EXPECT_TRUE(parsed.status.ok()) << ToString(parsed.status);
  std::erase_if(parsed.quads, [&](const rdf::Quad& quad) { return NumberOf(quad.subject.value) > one.subjects; });
  std::printf("%s: %zu triples\n", std::string(one.benchmark).c_str(), parsed.quads.size());
  return std::move(parsed.quads);
}

StatusOr<Answer> AskEngine(sparql::Query query, std::shared_ptr<const store::ReadView> view) {
  const bool triples = query.form == sparql::QueryForm::kConstruct || query.form == sparql::QueryForm::kDescribe;
  const auto format = triples ? sparql::ResultFormat::kNTriples : sparql::ResultFormat::kJson;
  QR_ASSIGN_OR_RETURN(const std::string text, sparql::WholeAnswer(sparql::StartQuery(std::move(query), std::move(view), format, {})));
  if (triples) {
    rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNTriples, {});
    QR_RETURN_IF_ERROR(parsed.status);
    return Answer{{}, {}, {}, std::move(parsed.quads)};
  }
  QR_ASSIGN_OR_RETURN(sparql::JsonResults results, sparql::ReadJsonResults(text));
  return Answer{results.boolean, std::move(results.variables), std::move(results.rows), {}};
}

size_t RowsOf(const Answer& answer) { return answer.boolean.value_or(false) ? 1 : answer.rows.size() + answer.quads.size(); }

void Check(const Case& one) {
  std::ifstream file(StrCat("tools/bench/peers/", one.file, ".txt"));
  ASSERT_TRUE(file) << one.file;
  std::stringstream text;
  text << file.rdbuf();
  const QueryFile queries = ReadQueryFile(text.str());
  ASSERT_FALSE(queries.queries.empty());
  const std::vector<rdf::Quad> quads = Data(one);
  const auto view = sparql::MemoryView::Of(quads);
  const sim::oracle::Dataset data(quads);
  const DrawParameters draw = FindBenchmark(one.benchmark)->parameters(one.triples, 1);
  Random random(1, "queries");
  for (const NamedQuery& query : queries.queries) {
    const bool drawn = query.text.find('%') != std::string::npos;
    size_t rows = 0;
    std::string note;
    for (int i = 0; i < (drawn ? kDrawsMax : 1) && rows == 0; ++i) {
      const auto filled = FilledIn(query.text, draw(&random));
      ASSERT_TRUE(filled.ok()) << ToString(filled.status());
      const std::string full = StrCat(queries.prefixes, "\n", *filled);
      const auto parsed = sparql::ParseQuery(full, {});
      ASSERT_TRUE(parsed.ok()) << ToString(parsed.status()) << "\n" << full;
      auto again = sparql::ParseQuery(full, {});
      const auto answer = AskEngine(*std::move(again), view);
      ASSERT_TRUE(answer.ok()) << ToString(answer.status()) << "\n" << full;
      if (i > 0 && RowsOf(*answer) == 0) continue;  // Of the empty answers one is judged: the oracle is slow.
      const Judgement judged = JudgeAnswer(*parsed, data, *answer, kStepsMax);
      EXPECT_NE(judged.verdict, Judgement::kWrong) << one.file << " " << query.name << ": " << judged.why << "\n" << full;
      if (judged.verdict == Judgement::kRight) rows = RowsOf(*answer);
      if (judged.verdict == Judgement::kBeyond) {
        note = StrCat(", not judged: ", judged.why);
        break;
      }
    }
    std::printf("%s %s: %zu rows%s\n", std::string(one.file).c_str(), query.name.c_str(), rows, note.c_str());
    EXPECT_EQ(rows == 0, one.without_rows.contains(query.name)) << one.file << " " << query.name << note;
  }
}

TEST(AnswersTest, Lubm) { Check({"lubm", "lubm", 20, 20, {"Q1", "Q2", "Q9", "Q10", "Q13"}}); }
TEST(AnswersTest, Sp2Bench) { Check({"sp2bench", "sp2bench", 2000, 1000, {"Q2", "Q3c", "Q4", "Q5a", "Q5b", "Q7", "Q12a", "Q12c"}}); }
TEST(AnswersTest, Sp2BenchStars) { Check({"sp2bench-stars", "sp2bench", 2000, 1000, {"S1", "S2", "S5"}}); }
TEST(AnswersTest, BsbmExplore) { Check({"bsbm-explore", "bsbm", 5000, 130, {"Q4", "Q10"}}); }
TEST(AnswersTest, BsbmBusinessIntelligence) { Check({"bsbm-bi", "bsbm", 5000, 130, {"Q3", "Q6"}}); }
TEST(AnswersTest, Watdiv) { Check({"watdiv", "watdiv", 20000, 1000, {"S4", "S5", "S6", "F1", "F2", "F4", "C1", "C2"}}); }
TEST(AnswersTest, WatdivStars) { Check({"watdiv-stars", "watdiv", 20000, 1000, {"S2", "S3", "S5", "S6"}}); }

}  // namespace
}  // namespace quadraft::bench
