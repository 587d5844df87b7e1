// Checks the engine's answers to Sparqloscope's queries over small data against the oracle. The
// queries are not part of this repository, so the test reads them from
// $QUADRAFT_SHARED/data/sparqloscope, and is skipped without them.
//
// The oracle does not judge dates, SAMPLE, or regular expressions over non-ASCII text. The test
// checks those queries in other ways, so that no answer goes unchecked.
#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "core/base/strings.h"
#include "core/rdf/testing.h"
#include "gtest/gtest.h"
#include "sim/oracle/oracle.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/results/json_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "tools/bench/data/query_table.h"
#include "tools/bench/data/sparqloscope.h"

namespace quadraft::bench {
namespace {

using sim::oracle::Answer;
using sim::oracle::Judgement;
using sim::oracle::Row;

constexpr uint64_t kTriples = 2000;
constexpr size_t kOracleStepsMax = 50'000'000;

// These queries also answer with zero, or with an error, on the real DBLP. The exception is
// numeric-greater, for which some engines add up booleans although SPARQL has an error.
constexpr std::string_view kWithoutMatches[] = {
    "join-xlarge-star-on-small-predicates",
    "join-xlarge-chain-on-small-predicates",
    "minus-join-small-large",
    "minus-join-2-large-large-with-large-result",
    "minus-join-3-star-1",
    "minus-join-3-star-2",
    "minus-join-3-chain-1",
    "minus-join-3-chain-2",
    "union-constraint-filter-restrictive",
    "filter-few-results",
    "filter-language-en",
    "date-month",
    "date-day",
    "numeric-greater",
};

StatusOr<Answer> Select(const std::string& text, std::shared_ptr<const store::ReadView> view) {
  QR_ASSIGN_OR_RETURN(sparql::Query query, sparql::ParseQuery(text, {}));
  QR_ASSIGN_OR_RETURN(const std::string json,
                      sparql::WholeAnswer(sparql::StartQuery(std::move(query), std::move(view),
                                                             sparql::ResultFormat::kJson, {})));
  QR_ASSIGN_OR_RETURN(sparql::JsonResults results, sparql::ReadJsonResults(json));
  return Answer{results.boolean, std::move(results.variables), std::move(results.rows), {}};
}

// Replaces each non-ASCII character of the literals by "?", which no ASCII pattern of the
// benchmark can tell from the original.
std::vector<rdf::Quad> WithAsciiTexts(std::vector<rdf::Quad> quads) {
  for (rdf::Quad& quad : quads) {
    std::string& text = quad.object.value;
    std::erase_if(text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; });
    std::replace_if(
        text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) >= 0x80; },
        '?');
  }
  return quads;
}

class SparqloscopeAnswersTest : public testing::Test {
 protected:
  void SetUp() override {
    const char* const shared = std::getenv("QUADRAFT_SHARED");
    std::ifstream file;
    if (shared != nullptr) file.open(StrCat(shared, "/data/sparqloscope/dblp.benchmark.tsv"));
    if (!file.is_open()) GTEST_SKIP() << "QUADRAFT_SHARED does not lead to data/sparqloscope";
    std::stringstream table;
    table << file.rdbuf();
    auto queries = ReadQueryTable(table.str());
    ASSERT_TRUE(queries.ok()) << ToString(queries.status());
    queries_ = *std::move(queries);

    std::string text;
    TripleWriter out([&](std::string_view piece) { text.append(piece); });
    GenerateSparqloscope(kTriples, 1, &out);
    out.Flush();
    rdf::Parsed parsed = rdf::Parse(text, rdf::Syntax::kNTriples, {});
    ASSERT_TRUE(parsed.status.ok()) << ToString(parsed.status);
    quads_ = std::move(parsed.quads);
    data_ = sim::oracle::Dataset(quads_);
  }

  void Check(const NamedQuery& query, const Answer& answer) const {
    if (query.name.starts_with("date-")) {
      CheckDate(query.name, answer);
    } else if (query.name == "group-by-complex-aggregate") {
      CheckSample(query.text, answer);
    } else if (query.name.starts_with("regex-")) {
      Judge(query.text, sim::oracle::Dataset(WithAsciiTexts(quads_)), answer);
    } else {
      Judge(query.text, data_, answer);
    }
  }

  static void Judge(const std::string& text, const sim::oracle::Dataset& data,
                    const Answer& answer) {
    const auto query = sparql::ParseQuery(text, {});
    ASSERT_TRUE(query.ok()) << ToString(query.status());
    const Judgement judged = JudgeAnswer(*query, data, answer, kOracleStepsMax);
    EXPECT_EQ(judged.verdict, Judgement::kRight) << judged.why;
  }

  // The dates are of type xsd:gYear, so the sums of their months and days are errors.
  void CheckDate(const std::string& name, const Answer& answer) const {
    int64_t years = 0;
    for (const rdf::Quad& quad : quads_) {
      if (quad.predicate.value.ends_with("#yearOfPublication")) {
        years += std::stoll(quad.object.value);
      }
    }
    Row expected(1);
    if (name == "date-year") expected[0] = rdf::Term::Literal(StrCat(years), rdf::kXsdInteger);
    EXPECT_EQ(answer.rows, std::vector<Row>{expected});
  }

  // The sample must be in its group. The oracle then judges the answer with MIN in its place.
  void CheckSample(std::string text, Answer answer) const {
    ASSERT_EQ(answer.columns, (std::vector<std::string>{"o1", "count", "min", "max", "sample"}));
    for (Row& row : answer.rows) {
      const auto describes_sample = [&](const rdf::Quad& quad, std::string_view predicate) {
        return quad.subject == row[4] && quad.predicate.value.ends_with(predicate);
      };
      EXPECT_TRUE(std::ranges::any_of(quads_, [&](const rdf::Quad& quad) {
        return describes_sample(quad, "#bibtexType") && quad.object == row[0];
      }));
      EXPECT_TRUE(std::ranges::any_of(
          quads_, [&](const rdf::Quad& quad) { return describes_sample(quad, "#hasSignature"); }));
      row[4] = row[2];
    }
    constexpr std::string_view kSample = "SAMPLE";
    const size_t at = text.find(kSample);
    ASSERT_NE(at, std::string::npos);
    Judge(text.replace(at, kSample.size(), "MIN"), data_, answer);
  }

  std::vector<NamedQuery> queries_;
  std::vector<rdf::Quad> quads_;
  sim::oracle::Dataset data_;
};

TEST_F(SparqloscopeAnswersTest, AnswersAreRightInBothLayouts) {
  ASSERT_EQ(queries_.size(), 105u);
  const auto dense = sparql::MemoryView::Dense(quads_), bucketed = sparql::MemoryView::Of(quads_);
  for (const NamedQuery& query : queries_) {
    SCOPED_TRACE(query.name);
    const auto answer = Select(query.text, dense), other = Select(query.text, bucketed);
    ASSERT_TRUE(answer.ok()) << ToString(answer.status());
    ASSERT_TRUE(other.ok()) << ToString(other.status());
    Check(query, *answer);
    if (other->rows != answer->rows) Check(query, *other);
  }
}

TEST_F(SparqloscopeAnswersTest, QueriesMatchWhereTheyDoOnDblp) {
  const auto view = sparql::MemoryView::Dense(quads_);
  for (const NamedQuery& query : queries_) {
    // The smallest number of creators is zero in DBLP, and here only in larger data.
    if (query.name == "group-by-implicit-numeric-min") continue;
    const auto answer = Select(query.text, view);
    ASSERT_TRUE(answer.ok()) << query.name << ": " << ToString(answer.status());
    ASSERT_FALSE(answer->rows.empty()) << query.name;
    const std::optional<rdf::Term>& first = answer->rows[0][0];
    EXPECT_EQ(!first || first->value == "0", std::ranges::count(kWithoutMatches, query.name) > 0)
        << query.name;
  }
}

}  // namespace
}  // namespace quadraft::bench
