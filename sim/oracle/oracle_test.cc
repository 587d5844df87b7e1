// That the oracle can say "wrong": answers and effects that differ a little from the right ones.
#include "sim/oracle/oracle.h"

#include "gtest/gtest.h"
#include "sparql/parser/parser.h"

namespace quadraft::sim::oracle {
namespace {

Dataset DataOf(const std::string& quads) {
  const auto update = sparql::ParseUpdate("INSERT DATA { " + quads + " }", {});
  EXPECT_TRUE(update.ok()) << ToString(update.status());
  return *Apply(*update, Dataset(), "d");
}

Judgement Judge(const std::string& text, const std::string& quads,
                const std::vector<std::string>& columns, const std::vector<Row>& rows) {
  const auto query = sparql::ParseQuery(text, {});
  EXPECT_TRUE(query.ok()) << ToString(query.status());
  return JudgeAnswer(*query, DataOf(quads),
                     {.boolean = {}, .columns = columns, .rows = rows, .quads = {}});
}

rdf::Term Int(int number) { return rdf::Term::Literal(StrCat(number), rdf::kXsdInteger); }

constexpr const char* kData =
    "<s:1> <p:v> 1 . <s:2> <p:v> 2 . <s:3> <p:v> 3 . GRAPH <g:1> { <s:1> <p:v> 9 }";

TEST(OracleTest, ARowTooManyTooFewOrDoubledIsWrong) {
  const std::string query = "SELECT ?v { ?s <p:v> ?v FILTER(?v > 1) }";
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(3)}, {Int(2)}}).verdict, Judgement::kRight);
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(2)}}).verdict, Judgement::kWrong);
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(2)}, {Int(3)}, {Int(9)}}).verdict, Judgement::kWrong);
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(2)}, {Int(2)}}).verdict, Judgement::kWrong);
  EXPECT_EQ(Judge(query, kData, {"w"}, {{Int(2)}, {Int(3)}}).verdict, Judgement::kWrong);
}

TEST(OracleTest, ADescriptionFollowsBlankNodesAndNoIris) {
  const Dataset data = DataOf("<s:1> <p:v> _:b, <s:2> . _:b <p:v> _:b, 7 . <s:2> <p:v> 2");
  const auto query = sparql::ParseQuery("DESCRIBE <s:1>", {});
  ASSERT_TRUE(query.ok()) << ToString(query.status());
  const auto judge = [&](const std::string& quads) {
    return JudgeAnswer(*query, data, {.quads = DataOf(quads).Quads()}).verdict;
  };
  EXPECT_EQ(judge("<s:1> <p:v> _:x, <s:2> . _:x <p:v> _:x, 7"), Judgement::kRight);
  EXPECT_EQ(judge("<s:1> <p:v> _:x, <s:2>"), Judgement::kWrong);
  EXPECT_EQ(judge("<s:1> <p:v> _:x, <s:2> . _:x <p:v> _:x, 7 . <s:2> <p:v> 2"), Judgement::kWrong);
}

TEST(OracleTest, OrderAndLimit) {
  const std::string query = "SELECT ?v { ?s <p:v> ?v } ORDER BY DESC(?v) LIMIT 2";
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(3)}, {Int(2)}}).verdict, Judgement::kRight);
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(2)}, {Int(3)}}).verdict, Judgement::kWrong);
  EXPECT_EQ(Judge(query, kData, {"v"}, {{Int(3)}, {Int(1)}}).verdict, Judgement::kWrong);
  // Where keys are equal, any of them may be cut.
  const std::string tied = "SELECT ?s { ?s <p:a> ?v } ORDER BY STRLEN(STR(?s)) LIMIT 1";
  const std::string data = "<s:1> <p:a> 1 . <s:2> <p:a> 1 . <s:33> <p:a> 1";
  EXPECT_EQ(Judge(tied, data, {"s"}, {{rdf::Term::Iri("s:1")}}).verdict, Judgement::kRight);
  EXPECT_EQ(Judge(tied, data, {"s"}, {{rdf::Term::Iri("s:2")}}).verdict, Judgement::kRight);
  EXPECT_EQ(Judge(tied, data, {"s"}, {{rdf::Term::Iri("s:33")}}).verdict, Judgement::kWrong);
}

TEST(OracleTest, OnlyPairsThatHaveAnOrderAreJudged) {
  const std::string query = "SELECT ?v { ?s <p:v> ?v } ORDER BY ?v";
  const std::string data = "<s:1> <p:v> 1 . <s:2> <p:v> 2 . <s:3> <p:v> \"a\"";
  const rdf::Term text = rdf::Term::Literal("a");
  const auto verdict = [&](std::vector<Row> rows) {
    return Judge(query, data, {"v"}, rows).verdict;
  };
  EXPECT_EQ(verdict({{text}, {Int(1)}, {Int(2)}}), Judgement::kRight);
  EXPECT_EQ(verdict({{Int(1)}, {text}, {Int(2)}}), Judgement::kRight);
  EXPECT_EQ(verdict({{Int(1)}, {Int(2)}, {text}}), Judgement::kRight);
  EXPECT_EQ(verdict({{Int(2)}, {text}, {Int(1)}}), Judgement::kWrong);
  EXPECT_EQ(Judge(query + " LIMIT 1", data, {"v"}, {{Int(2)}}).verdict, Judgement::kWrong);
  EXPECT_EQ(Judge(query + " LIMIT 1", data, {"v"}, {{text}}).verdict, Judgement::kRight);
}

TEST(OracleTest, NoTripleTermBecomesASubject) {
  const Dataset data({{rdf::Term::Iri("s:1"), rdf::Term::Iri("p:v"),
                       rdf::Term::Triple(rdf::Term::Iri("s:1"), rdf::Term::Iri("p:v"), Int(1)),
                       rdf::Term::DefaultGraph()}});
  const auto after = Apply(*sparql::ParseUpdate("INSERT { ?x <p:w> 1 } WHERE { ?x <p:v>? ?x }", {}),
                           data, "n");
  ASSERT_TRUE(after.ok()) << ToString(after.status());
  EXPECT_EQ(after->size(), 2u);
}

TEST(OracleTest, CalculatedNumbersCountByValue) {
  const std::string query = "SELECT (SUM(?v) / 4 AS ?x) { ?s <p:v> ?v }";
  EXPECT_EQ(Judge(query, kData, {"x"}, {{rdf::Term::Literal("1.5", rdf::kXsdDecimal)}}).verdict,
            Judgement::kRight);
  EXPECT_EQ(Judge(query, kData, {"x"}, {{rdf::Term::Literal("1.50", rdf::kXsdDecimal)}}).verdict,
            Judgement::kRight);
  EXPECT_EQ(Judge(query, kData, {"x"}, {{rdf::Term::Literal("1.5", rdf::kXsdDouble)}}).verdict,
            Judgement::kWrong);
  EXPECT_EQ(Judge(query, kData, {"x"}, {{rdf::Term::Literal("1.6", rdf::kXsdDecimal)}}).verdict,
            Judgement::kWrong);
  EXPECT_EQ(Judge("SELECT (1e0 / 0 AS ?x) { }", kData, {"x"}, {{rdf::Term::Literal("1.0E0", rdf::kXsdDouble)}}).verdict,
            Judgement::kWrong);
}

TEST(OracleTest, ANamedGraphWithoutQuadsMayCountOrNot) {
  const auto query = sparql::ParseQuery("ASK FROM NAMED <x:g> { GRAPH <x:g> { <x:s> <x:p>* ?o } }", {});
  ASSERT_TRUE(query.ok()) << query.status();
  for (const bool boolean : {false, true}) {
    EXPECT_EQ(JudgeAnswer(*query, DataOf(kData), {.boolean = boolean}, 1000).verdict, Judgement::kRight);
  }
  const auto bound = sparql::ParseQuery("ASK FROM NAMED <x:g> { GRAPH <x:g> { ?s <x:p> ?o } }", {});
  EXPECT_EQ(JudgeAnswer(*bound, DataOf(kData), {.boolean = true}, 1000).verdict, Judgement::kWrong);
}

TEST(OracleTest, WhatIsBeyondItIsSaidNotGuessed) {
  EXPECT_EQ(Judge("SELECT (MD5(\"a\") AS ?x) { }", kData, {"x"}, {}).verdict, Judgement::kBeyond);
  EXPECT_EQ(Judge("SELECT (SAMPLE(?v) AS ?x) { ?s <p:v> ?v }", kData, {"x"}, {}).verdict,
            Judgement::kBeyond);
  for (const char* text : {"SELECT ?x { ?x <p:v> <<( ?x <p:v> 1 )>> }", "SELECT (LANG(\"a\"@ar--rtl) AS ?x) { }",
                           "SELECT (<<( <a:> <p:v> 1 )>> = 1 AS ?x) { }"}) {
    EXPECT_EQ(Judge(text, kData, {"x"}, {}).verdict, Judgement::kBeyond) << text;
  }
  EXPECT_TRUE(absl::IsUnimplemented(
      Apply(*sparql::ParseUpdate("INSERT DATA { <s:1> <p:v> <<( <s:1> <p:v> 1 )>> }", {}), DataOf(kData), "n").status()));
  const auto query = sparql::ParseQuery("SELECT * { ?a <p:v> ?b . ?c <p:v> ?d . ?e <p:v> ?f }", {});
  EXPECT_EQ(JudgeAnswer(*query, DataOf(kData), {}, /*steps_max=*/5).verdict,
            Judgement::kWrong);  // The columns.
  EXPECT_TRUE(absl::IsUnimplemented(Evaluate(*query, DataOf(kData), /*steps_max=*/5).status()));
}

TEST(OracleTest, UpdatesByTheirDefinition) {
  const Dataset data = DataOf(kData);
  const auto apply = [&](const std::string& text) {
    return Apply(*sparql::ParseUpdate(text, {}), data, "n");
  };
  EXPECT_TRUE(SameData(*apply("MOVE <g:1> TO DEFAULT"), DataOf("<s:1> <p:v> 9")));
  EXPECT_TRUE(SameData(
      *apply("DELETE { ?s <p:v> ?v } INSERT { ?s <p:w> ?v } WHERE { ?s <p:v> ?v FILTER(?v < 3) }"),
      DataOf("<s:1> <p:w> 1 . <s:2> <p:w> 2 . <s:3> <p:v> 3 . GRAPH <g:1> { <s:1> <p:v> 9 }")));
  EXPECT_FALSE(SameData(*apply("CLEAR GRAPH <g:1>"), data));
  EXPECT_TRUE(absl::IsNotFound(apply("COPY <g:none> TO DEFAULT").status()));
  // Each solution has a blank node of its own; labels do not matter.
  EXPECT_TRUE(SameData(
      *apply("INSERT { _:b <p:of> ?s } WHERE { ?s <p:v> ?v }"),
      DataOf(std::string(kData) + ". _:x <p:of> <s:1> . _:y <p:of> <s:2> . _:z <p:of> <s:3>")));
  EXPECT_FALSE(SameData(
      *apply("INSERT { _:b <p:of> ?s } WHERE { ?s <p:v> ?v }"),
      DataOf(std::string(kData) + ". _:x <p:of> <s:1> . _:x <p:of> <s:2> . _:z <p:of> <s:3>")));
}

}  // namespace
}  // namespace quadraft::sim::oracle
