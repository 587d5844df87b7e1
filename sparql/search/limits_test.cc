// Single literals and single calls that must not outlast a query's deadline or exceed its memory.
#include <cmath>
#include <numbers>
#include <string>

#include "core/search/kinds.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/functions/geo_budget.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/ticking_clock.h"

namespace quadraft::sparql {
namespace {

class SearchLimitsTest : public testing::Test {
 protected:
  static std::string Repeated(std::string_view text, int count) {
    std::string all;
    for (int i = 0; i < count; ++i) all += text;
    return all;
  }

  // Asks for `where` over the one triple `:s :p literal`.
  Status Run(rdf::Term literal, std::string_view where) const {
    constexpr std::string_view kPrologue =
        "PREFIX : <urn:> PREFIX text: <http://jena.apache.org/text#> "
        "PREFIX w: <http://www.opengis.net/ont/geosparql#wktLiteral> "
        "PREFIX geof: <http://www.opengis.net/def/function/geosparql/> ";
    QR_ASSIGN_OR_RETURN(Query query, ParseQuery(StrCat(kPrologue, "SELECT * { ", where, " }"), {}));
    const auto view = MemoryView::Dense({{rdf::Term::Iri("urn:s"), rdf::Term::Iri("urn:p"),
                                          std::move(literal), rdf::Term::DefaultGraph()}});
    QR_ASSIGN_OR_RETURN(const auto run,
                        StartQuery(std::move(query), view, ResultFormat::kCsv, limits_));
    while (!run->done()) QR_RETURN_IF_ERROR(run->NextPiece(1U << 16).status());
    return OkStatus();
  }

  Status RunBriefly(rdf::Term literal, std::string_view where) {
    clock_.ExpireAfter(100, &limits_);
    return Run(std::move(literal), where);
  }

  TickingClock clock_;
  QueryLimits limits_;
};

TEST_F(SearchLimitsTest, GeosObeysTheLimitsInFunctionsAggregatesAndSearches) {
  std::string ring = "1 0";
  for (int i = 1; i <= 101; ++i) {
    const double angle = 2 * std::numbers::pi * (i * 50 % 101) / 101;
    StrAppend(&ring, ",", std::cos(angle), " ", std::sin(angle));
  }
  const auto star = rdf::Term::Literal(StrCat("POLYGON((", ring, "))"),
                                       "http://www.opengis.net/ont/geosparql#wktLiteral");
  QueryLimits indexed;
  indexed.fast_paths.eager = true;
  indexed.indexes = std::make_shared<search::IndexCatalog>(search::IndexCatalog{
      {{.name = "places", .kind = search::IndexKind::kGeo, .predicates = {"urn:p"}}}});
  for (const char* const where :
       {"?s :p ?o BIND(geof:centroid(?o) AS ?x)", "SELECT (geof:aggUnion(?o) AS ?x) { ?s :p ?o }",
        "?s :p ?o FILTER geof:sfIntersects(?o, 'POINT(0 0)'^^w:)"}) {
    SCOPED_TRACE(where);
    limits_ = indexed;
    EXPECT_TRUE(absl::IsDeadlineExceeded(RunBriefly(star, where)));
    limits_ = indexed;
    limits_.memory_bytes_max = 4U << 20;
    EXPECT_THAT(Message(Run(star, where)), testing::HasSubstr("--query-memory-mb"));
    // A retry may help if other queries hold the memory.
    limits_ = indexed;
    limits_.pool = std::make_shared<MemoryPool>(64U << 20);
    ASSERT_TRUE(limits_.pool->Take(60U << 20));
    const Status busy = Run(star, where);
    EXPECT_TRUE(absl::IsResourceExhausted(busy) && !busy.GetPayload(Absl(kHttpStatusPayload)));
  }
}

TEST_F(SearchLimitsTest, PostingsDoNotDependOnTheLimitsOfTheSearch) {
  const auto line = rdf::Term::Literal(StrCat("LINESTRING(1 1", Repeated(",2 2", 5000), ")"),
                                       "http://www.opengis.net/ont/geosparql#wktLiteral");
  const auto keys = [&line] {
    std::string all;
    search::NewIndexer({.kind = search::IndexKind::kGeo})
        ->AddPostings(rdf::TermView::Of(line),
                      [&all](std::string_view key, std::string_view) { all += key; });
    return all;
  };
  const std::string unlimited = keys();
  ExecContext context(nullptr, {.memory_bytes_max = 1});
  GeoBudget budget(&context);
  EXPECT_EQ(keys(), unlimited);
}

TEST_F(SearchLimitsTest, MatchingOneLiteralIsInterrupted) {
  const auto word = rdf::Term::Literal(std::string(100'000, 'a'));
  EXPECT_EQ(RunBriefly(word, "?s text:query '*a?b'"), OkStatus());
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      RunBriefly(word, StrCat("?s text:query '*", Repeated("a?", 2000), "b'"))));
  // The search stops at the first occurrence of the phrase, whereas highlighting visits all.
  const auto words = rdf::Term::Literal(Repeated("a ", 100'000));
  const std::string search = StrCat("(?s ?n ?o) text:query ('\"", Repeated("a ", 1000), "\"'");
  EXPECT_EQ(RunBriefly(words, search + ")"), OkStatus());
  EXPECT_TRUE(absl::IsDeadlineExceeded(RunBriefly(words, search + " 'highlight:')")));
}

TEST_F(SearchLimitsTest, LongListsAreReadOrRefused) {
  const auto with_properties = [this](int count) {
    std::string list;
    for (int i = 0; i < count; ++i) StrAppend(&list, ":p", i, " ");
    return Run(rdf::Term::Literal("fox"), StrCat("?s text:query (", list, ":p 'fox')"));
  };
  EXPECT_EQ(with_properties(16'000), OkStatus());
  EXPECT_THAT(Message(with_properties(20'000)), testing::HasSubstr("each member of a list"));
}

}  // namespace
}  // namespace quadraft::sparql
