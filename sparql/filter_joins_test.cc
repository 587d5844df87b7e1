// Filters that the planner turns into joins, constants and anti-joins (planner/filter_shapes.h): the plan has them, and the answer is that of the same
// condition in a form that the planner leaves alone. exec/random_pattern_test.cc compares many more with the definitions.
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/exec/solutions.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

using View = std::shared_ptr<const MemoryView>;

rdf::Quad Q(std::string_view s, std::string_view p, const rdf::Term& o) {
  return {rdf::Term::Iri(s), rdf::Term::Iri(p), o, rdf::Term::DefaultGraph()};
}

std::string Csv(std::string_view text, const View& view) {
  auto query = ParseQuery(text, {});
  if (!query.ok()) return ToString(query.status());
  const auto whole = WholeAnswer(StartQuery(*std::move(query), view, ResultFormat::kCsv, {}));
  if (!whole.ok()) return ToString(whole.status());
  std::string answer = *whole;
  std::erase(answer, '\r');
  return answer;
}

std::string Explain(std::string_view text, const View& view) {
  const auto query = ParseQuery(text, {});
  const auto solutions = Solutions::Open(*query->pattern, query->variables, query->dataset, view, {}, query->projection);
  return (*solutions)->Explain();
}

// Terms that `=` finds equal though they are written differently, and some that only look alike.
View Spellings() {
  const std::vector<rdf::Term> terms = {
      rdf::Term::Literal("1", rdf::kXsdInteger),     rdf::Term::Literal("01", rdf::kXsdInteger),  rdf::Term::Literal("1.0", rdf::kXsdDecimal),
      rdf::Term::Literal("1", rdf::kXsdDouble),      rdf::Term::Literal("0.1", rdf::kXsdFloat),   rdf::Term::Literal("0.1", rdf::kXsdDecimal),
      rdf::Term::Literal("0.1", rdf::kXsdDouble),    rdf::Term::Literal("-0", rdf::kXsdDouble),   rdf::Term::Literal("0", rdf::kXsdInteger),
      rdf::Term::Literal("NaN", rdf::kXsdDouble),    rdf::Term::Literal("NaN", rdf::kXsdFloat),   rdf::Term::Literal("true", rdf::kXsdBoolean),
      rdf::Term::Literal("1", rdf::kXsdBoolean),     rdf::Term::Literal("1"),                     rdf::Term::Literal("a longer string"),
      rdf::Term::Literal("a longer string", "u:dt"), rdf::Term::Iri("n:1"),                       rdf::Term::Blank("b"),
      rdf::Term::Literal("2020-01-01T12:00:00Z", rdf::kXsdDateTime), rdf::Term::Literal("2020-01-01T13:00:00+01:00", rdf::kXsdDateTime),
  };
  std::vector<rdf::Quad> quads;
  for (size_t i = 0; i < terms.size(); ++i) {
    quads.push_back(Q(StrCat("s:", i), "p:left", terms[i]));
    quads.push_back(Q(StrCat("s:", i), "p:right", terms[i]));
  }
  return MemoryView::Of(std::move(quads));
}

TEST(FilterJoinsTest, EqualValuesJoin) {
  const std::string joined = "SELECT ?s ?t { ?s <p:left> ?a . ?t <p:right> ?b FILTER(?a = ?b) } ORDER BY ?s ?t";
  const std::string compared = "SELECT ?s ?t { ?s <p:left> ?a . ?t <p:right> ?b BIND((?a = ?b) AS ?same) FILTER(?same) } ORDER BY ?s ?t";
  EXPECT_NE(Explain(joined, Spellings()).find(" on ?"), std::string::npos) << Explain(joined, Spellings());
  EXPECT_EQ(Explain(compared, Spellings()).find(" on ?"), std::string::npos);
  const std::string answer = Csv(joined, Spellings());
  EXPECT_EQ(answer, Csv(compared, Spellings()));
  EXPECT_NE(answer.find("s:0,s:3\n"), std::string::npos) << "an integer and a double:\n" << answer;
  EXPECT_EQ(answer.find("s:9,"), std::string::npos) << "NaN is equal to nothing:\n" << answer;
}

TEST(FilterJoinsTest, EqualValuesJoinTheOptionalPart) {
  const std::string joined = "SELECT ?s ?t { ?s <p:left> ?a OPTIONAL { ?t <p:right> ?b FILTER(?a = ?b && ?s != ?t) } } ORDER BY ?s ?t";
  const std::string compared = "SELECT ?s ?t { ?s <p:left> ?a OPTIONAL { ?t <p:right> ?b FILTER(!(?a != ?b) && ?s != ?t) } } ORDER BY ?s ?t";
  EXPECT_NE(Explain(joined, Spellings()).find(" on ?a = ?b"), std::string::npos) << Explain(joined, Spellings());
  EXPECT_EQ(Csv(joined, Spellings()), Csv(compared, Spellings()));
}

TEST(FilterJoinsTest, ComparedWithAConstantIsAConstant) {
  for (const std::string constant : {"<n:1>", "\"a longer string\"", "\"1\"", "<n:unheard>"}) {
    const std::string pinned = StrCat("SELECT ?s ?p ?a { ?s ?p ?a . ?s <p:left> ?a FILTER(?a = ", constant, ") } ORDER BY ?p");
    const std::string compared = StrCat("SELECT ?s ?p ?a { ?s ?p ?a . ?s <p:left> ?a FILTER(!(?a != ", constant, ")) } ORDER BY ?p");
    EXPECT_EQ(Explain(pinned, Spellings()).find("filter"), std::string::npos) << Explain(pinned, Spellings());
    EXPECT_EQ(Csv(pinned, Spellings()), Csv(compared, Spellings())) << constant;
  }
  EXPECT_EQ(Csv("SELECT ?p ?a { ?s ?p ?a FILTER(?p = <p:left> && ?a = <n:1>) }", Spellings()), "p,a\np:left,n:1\n");
  EXPECT_NE(Explain("SELECT * { ?s ?p ?a FILTER(?a = 1) }", Spellings()).find("filter"), std::string::npos) << "1.0 is equal too";
}

TEST(FilterJoinsTest, NegationByOptionalIsAnAntiJoin) {
  std::vector<rdf::Quad> quads;
  for (int i = 0; i < 3000; ++i) {
    quads.push_back(Q(StrCat("n:", i), "p:next", rdf::Term::Iri(StrCat("n:", i + 1))));
    quads.push_back(Q(StrCat("n:", i), "p:kind", rdf::Term::Literal(StrCat(i % 3), rdf::kXsdInteger)));
  }
  const View chain = MemoryView::Of(std::move(quads));
  const std::string first = "SELECT ?s { ?s <p:next> ?t OPTIONAL { ?u <p:next> ?s . ?u <p:kind> ?k } FILTER(!BOUND(?u)) }";
  EXPECT_NE(Explain(first, chain).find("anti join"), std::string::npos) << Explain(first, chain);
  EXPECT_EQ(Csv(first, chain), "s\nn:0\n");
  // With a condition that some partners fail, and what is negated negated again inside.
  EXPECT_EQ(Csv("SELECT ?s { ?s <p:next> ?t OPTIONAL { ?u <p:next> ?s . ?u <p:kind> ?k FILTER(?k < 2 || ?t != <n:3>) } FILTER(!BOUND(?u)) }", chain), "s\nn:0\n");
  const std::string twice = "SELECT ?s { ?s <p:next> ?t OPTIONAL { ?u <p:next> ?s . ?u <p:kind> ?k "
                            "OPTIONAL { ?v <p:next> ?u . ?v <p:kind> ?l } FILTER(!BOUND(?v)) } FILTER(!BOUND(?u)) } ORDER BY ?s LIMIT 2";
  EXPECT_EQ(Csv(twice, chain), "s\nn:0\nn:10\n") << "all but n:1, whose predecessor has none";
  const std::string optional_inside = "SELECT ?s { ?s <p:next> ?t OPTIONAL { ?u <p:next> ?s OPTIONAL { ?u <p:none> ?k } } FILTER(!BOUND(?k)) }";
  EXPECT_EQ(Explain(optional_inside, chain).find("anti join"), std::string::npos) << "a partner may leave ?k unbound";
}

}  // namespace
}  // namespace quadraft::sparql
