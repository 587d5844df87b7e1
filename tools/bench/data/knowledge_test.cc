// Checks the shape of the knowledge graph, and the engine's answers to its queries.
#include "tools/bench/data/knowledge.h"

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/base/strings.h"
#include "core/rdf/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/oracle.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "tools/bench/data/knowledge_shape.h"

namespace quadraft::bench::knowledge {
namespace {

namespace oracle = sim::oracle;

// Every query finds something in this data, and the oracle's nested loops can still afford it.
constexpr uint64_t kJudgedQuads = 2000;
constexpr uint64_t kJudgedSeed = 1;
constexpr size_t kJudgedStepsMax = 50'000'000;

std::vector<rdf::Quad> KnowledgeQuads(uint64_t quads, uint64_t seed) {
  std::string text;
  TripleWriter out([&](std::string_view piece) { text.append(piece); });
  GenerateKnowledge(quads, seed, &out);
  out.Flush();
  rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNQuads, {});
  EXPECT_TRUE(parsed.status.ok()) << ToString(parsed.status);
  return std::move(parsed.quads);
}

TEST(KnowledgeTest, SeedDeterminesTheData) {
  EXPECT_TRUE(KnowledgeQuads(1000, 1) == KnowledgeQuads(1000, 1));
  EXPECT_FALSE(KnowledgeQuads(1000, 1) == KnowledgeQuads(1000, 2));
}

TEST(KnowledgeTest, DataIsAsDescribed) {
  const std::vector<rdf::Quad> quads = KnowledgeQuads(20'000, 1);
  EXPECT_NEAR(quads.size(), 20'100, 100);
  EXPECT_EQ(std::set(quads.begin(), quads.end()).size(), quads.size());
  std::set<std::string> languages, zones, default_predicates, named_predicates;
  std::map<std::string, int> graphs, knows, known_by;
  for (const rdf::Quad& quad : quads) {
    const bool named = !quad.graph.is_default_graph();
    (named ? named_predicates : default_predicates).insert(quad.predicate.value);
    if (named) ++graphs[quad.graph.value];
    if (!quad.object.language.empty()) languages.insert(quad.object.language);
    if (quad.object.datatype == rdf::kXsdDateTime) zones.insert(quad.object.value.substr(19));
    if (quad.predicate.value.ends_with("#knows")) {
      ++knows[quad.subject.value];
      ++known_by[quad.object.value];
    }
  }
  EXPECT_EQ(languages.size(), 16u);
  for (const char* zone : {"", "Z", "-05:00"}) EXPECT_TRUE(zones.contains(zone)) << zone;
  EXPECT_EQ(graphs.size(), 400u);
  for (const auto& [graph, size] : graphs) EXPECT_TRUE(size >= 4 && size <= 9) << graph;
  for (const std::string& one : named_predicates) EXPECT_FALSE(default_predicates.contains(one));
  for (const auto* degrees : {&knows, &known_by}) {
    std::multiset<int> sorted;
    for (const auto& [person, degree] : *degrees) sorted.insert(degree);
    EXPECT_GT(*sorted.rbegin(), 10 * *std::next(sorted.begin(), std::ssize(sorted) / 2));
  }
}

TEST(KnowledgeTest, FullSizeHasManyGraphsAndDeepHierarchies) {
  const GraphShape shape(5'000'000, 1);
  EXPECT_EQ(shape.claims.count, 100'000u);
  const auto depth = [](const Hierarchy& tree, uint64_t node) {
    int levels = 0;
    for (; node != 0; node = tree.Parent(node)) ++levels;
    return levels;
  };
  EXPECT_GT(depth(shape.class_tree, shape.classes.count - 1), 20);
  EXPECT_GT(depth(shape.place_tree, shape.places.count - 1), 20);
}

// The oracle has no dates, so it gets each one as a string: 19 characters with the time in UTC,
// and then the original text. A constant of a query becomes only the first part. That keeps the
// meaning of >= and <, because no query compares a time with a zone to one without.
std::string InUtc(std::string text) {
  if (text.find('T') == std::string::npos) text.insert(10, "T00:00:00");
  if (text.size() == 19) return text;
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime(absl::RFC3339_sec, text, &time, nullptr)) << text;
  return absl::FormatCivilTime(absl::ToCivilSecond(time, absl::UTCTimeZone()));
}

void ReplaceDate(rdf::Term* term) {
  if (term->datatype != rdf::kXsdDateTime && term->datatype != rdf::kXsdDate) return;
  *term = rdf::Term::Literal(StrCat(InUtc(term->value), term->value));
}

std::string WithoutDates(std::string query) {
  for (const std::string_view ending : {"\"^^xsd:dateTime", "\"^^xsd:date"}) {
    for (size_t end = query.find(ending); end != std::string::npos; end = query.find(ending)) {
      const size_t start = query.rfind('"', end - 1) + 1;
      const std::string utc = InUtc(query.substr(start, end - start));
      query.replace(start, end + ending.size() - start, StrCat(utc, "\""));
    }
  }
  return absl::StrReplaceAll(query, {{"YEAR(?time)", "xsd:integer(SUBSTR(?time, 20, 4))"},
                                     {"MONTH(?time)", "xsd:integer(SUBSTR(?time, 25, 2))"}});
}

// The engine runs the original query on the original data.
StatusOr<oracle::Answer> AnswerWithoutDates(const std::string& text,
                                            std::shared_ptr<const store::ReadView> view) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  QR_ASSIGN_OR_RETURN(const std::string json,
                      sparql::WholeAnswer(sparql::StartQuery(std::move(query), std::move(view),
                                                             sparql::ResultFormat::kJson, {})));
  QR_ASSIGN_OR_RETURN(sparql::JsonResults results, sparql::ReadJsonResults(json));
  for (oracle::Row& row : results.rows) {
    for (auto& term : row) {
      if (term) ReplaceDate(&*term);
    }
  }
  return oracle::Answer{results.boolean, std::move(results.variables), std::move(results.rows), {}};
}

TEST(KnowledgeTest, AnswersAreRightAndSpellingsAgree) {
  std::stringstream text;
  text << std::ifstream("tools/bench/peers/knowledge.txt").rdbuf();
  Random random(kJudgedSeed);
  const auto filled = FilledIn(text.str(), KnowledgeParameters(kJudgedQuads, kJudgedSeed)(&random));
  ASSERT_TRUE(filled.ok()) << ToString(filled.status());
  const QueryFile file = ReadQueryFile(*filled);
  ASSERT_FALSE(file.queries.empty());

  std::vector<rdf::Quad> quads = KnowledgeQuads(kJudgedQuads, kJudgedSeed);
  const auto view = sparql::MemoryView::Dense(quads);
  for (rdf::Quad& quad : quads) ReplaceDate(&quad.object);
  const oracle::Dataset data(quads);

  std::map<std::string, std::multiset<oracle::Row>> rows;
  for (const NamedQuery& query : file.queries) {
    SCOPED_TRACE(query.name);
    const std::string full = StrCat(file.prefixes, "\n", query.text);
    const auto answer = AnswerWithoutDates(full, view);
    ASSERT_TRUE(answer.ok()) << ToString(answer.status());
    EXPECT_TRUE(!answer->rows.empty() && answer->rows[0][0].value().value != "0") << "no match";
    rows[query.name].insert(answer->rows.begin(), answer->rows.end());
    const auto parsed = sparql::ParseQuery(WithoutDates(full), {});
    ASSERT_TRUE(parsed.ok()) << ToString(parsed.status());
    const oracle::Judgement judged = JudgeAnswer(*parsed, data, *answer, kJudgedStepsMax);
    EXPECT_EQ(judged.verdict, oracle::Judgement::kRight) << judged.why;
    if (const size_t mark = query.name.find('~'); mark != std::string::npos) {
      EXPECT_TRUE(rows[query.name] == rows[query.name.substr(0, mark)]);
    }
  }
}

}  // namespace
}  // namespace quadraft::bench::knowledge
