// What the parser refuses of other stores' syntax, and how it finds undeclared prefixes. The
// answers are in sparql/testdata/cases.txt and sim/oracle/knowledge/extensions_test.cc.
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

testing::AssertionResult IsRefused(const std::string& text, std::string_view advice,
                                   const ParseOptions& options = {}) {
  const Status status = ParseQuery(text, options).status();
  if (Message(status).find(advice) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << text << " gives " << status;
}

TEST(SyntaxExtensionsTest, StrictModeRefusesEachExtension) {
  for (const auto& [text, advice] : {
           std::pair("ASK { ?s rdfs:label ?l }", "add PREFIX rdfs:"),
           {"ASK { ?s bif:contains 'a' }", "undeclared prefix"},
           {"ASK { ?s ?p ?o LATERAL { ?o ?q ?r } }", "GROUP BY"},
           {"ASK WITH { SELECT * { } } AS %a { INCLUDE %a }", "write { SELECT"},
           {"CONSTRUCT { GRAPH ?g { ?s ?p ?o } } { }", "SELECT the graph"},
           {"SELECT (COUNT(*) AS ?n) { ?s ?p ?o } GROUP BY ?s ?n", "already binds"},
           {"SELECT (MEDIAN(?o) AS ?m) { ?s ?p ?o }", "is an extension"},
           {"ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> ASK { }", "parameter entailment"},
       }) {
    EXPECT_TRUE(ParseQuery(text, {}).ok()) << text;
    EXPECT_TRUE(IsRefused(text, advice, {.strict = true}));
  }
  const auto remote =
      ParseQuery("ASK { SERVICE <http://wikiba.se/ontology#label> { } }", {.strict = true});
  EXPECT_EQ(remote.value().pattern->kind, PatternKind::kService);
}

TEST(SyntaxExtensionsTest, ErrorsShowWhatToWrite) {
  const std::string label = "SERVICE wikibase:label { bd:serviceParam wikibase:language 'en' . ";
  const std::string around = "SERVICE wikibase:around { ?x wdt:P625 ?at . bd:serviceParam ";
  for (const auto& [text, advice] : std::initializer_list<std::pair<std::string, const char*>>{
           {"SELECT ?a, ?b { }", "write SELECT ?a ?b"},
           {"SELECT COUNT(*) { }", "(COUNT(?x) AS ?n)"},
           {"DEFINE input:inference 'a' ASK { }", "parameter entailment"},
           {"ASK { ?s geo:lat ?l }", "undeclared prefix 'geo:'"},
           {"ASK { FILTER(geof:distance(?a, ?b) < 1) }", "for Wikibase's functions"},
           {"ASK { ?s ?p ?o LATERAL { BIND(1 AS ?o) } }", "assigns ?o"},
           {"ASK { ?s ?p ?o LATERAL { SELECT (1 AS ?o) { } } }", "assigns ?o"},
           {"ASK { ?s ?p ?o LATERAL { ?a ?b ?c VALUES ?o { 1 } } }", "assigns ?o"},
           {"ASK { ?s ?p ?o LATERAL { SERVICE <urn:e> { FILTER(?o) } } }", "before or after"},
           {"ASK { GRAPH ?g { ?s ?p ?o LATERAL { FILTER(?o) } } }", "LATERAL { GRAPH ?g"},
           {"ASK { FILTER EXISTS { ?s ?p ?o LATERAL { FILTER(?o) } } }", "before the FILTER"},
           {"ASK { INCLUDE %a }", "add WITH { SELECT ... } AS %a"},
           {"ASK WITH { SELECT * { INCLUDE %a } } AS %a { INCLUDE %a }", "no cycle"},
           {"ASK WITH { SELECT * { } } AS %a WITH { SELECT * { } } AS %a { }", "no other"},
           {"ASK WITH { SELECT * { ?s } } AS %unused { }", "line 1, column 26"},
           {"ASK WITH { SELECT * { ", "at the end of the named subquery"},
           {"ASK WITH { SELECT * { } } AS %a { SERVICE <urn:e> { INCLUDE %a } }", "before the"},
           {"ASK { SERVICE wikibase:label { } }", "wikibase:language \"en\""},
           {"ASK { " + label + "?x rdfs:label 'a' } }", "?item rdfs:label ?name"},
           {"ASK { " + label + "FILTER(true) } }", "more than triples"},
           {"ASK { SERVICE wikibase:mwapi { } }", "text:query"},
           {"ASK { SERVICE bd:sample { } }", "ORDER BY RAND()"},
           {"ASK { SERVICE bd:slice { ?s ?p ?o . bd:serviceParam bd:slice.limit -1 } }",
            "a number"},
           {"ASK { SERVICE bd:slice { ?s ?p ?o . bd:serviceParam bd:slice.range ?n } }", "COUNT"},
           {"ASK { " + around + "wikibase:center 'a' } }", "wikibase:radius in kilometres"},
           {"ASK { " + around + "wikibase:center ?c ; wikibase:radius 1 } }", "the same group"},
           {"ASK { " + around + "wikibase:center '<urn:moon> Point(1 2)' ; wikibase:radius 1 } }",
            "no point on the Earth"},
           {"ASK { " + around + "wikibase:center 'Point(1 2)' ; wikibase:radius 1 } }",
            "wktLiteral"},
           {"ASK { " + around + "wikibase:globe wd:Q405 } }", "only the Earth"},
       })
    EXPECT_TRUE(IsRefused(text, advice));
}

TEST(SyntaxExtensionsTest, ExpansionsAreBounded) {
  std::string doubling = "ASK WITH { SELECT * { ?s ?p ?o } } AS %n0 ", chain = "ASK { ?s ?p ?o ";
  for (int i = 1; i <= 40; ++i) {
    StrAppend(&doubling, "WITH { SELECT * { INCLUDE %n", i - 1, " INCLUDE %n", i - 1, " } } AS %n",
              i, " ");
  }
  EXPECT_TRUE(IsRefused(doubling + "{ INCLUDE %n40 }", "the named subqueries expand"));
  for (int i = 0; i <= kNestingMax; ++i) chain += "LATERAL { FILTER(?o) } ";
  EXPECT_TRUE(IsRefused(chain + "}", "nesting deeper"));
}

TEST(SyntaxExtensionsTest, PrefixesComeFromTheTextThenTheTableThenTheKnownOnes) {
  PrefixTable implied;
  const ParseOptions options{
      .prefixes = std::make_shared<PrefixTable>(
          PrefixTable{{"a", "urn:given:"}, {"foaf", "urn:given:"}, {"unused", "urn:given:"}}),
      .implied = &implied};
  const Query query =
      ParseQuery("PREFIX a: <urn:text:> ASK { SERVICE <urn:e> { a:s foaf:p owl:o } }", options)
          .value();
  EXPECT_EQ(implied,
            PrefixTable({{"foaf", "urn:given:"}, {"owl", "http://www.w3.org/2002/07/owl#"}}));
  EXPECT_TRUE(query.pattern->service_text.starts_with(
      "PREFIX a: <urn:text:>\nPREFIX foaf: <urn:given:>\nPREFIX owl: <"))
      << query.pattern->service_text;
  EXPECT_TRUE(IsRefused("ASK { ?s b:p ?o }", "undeclared prefix", options));
  EXPECT_EQ(implied.at("b"), "");
  EXPECT_TRUE(IsRefused("ASK { ?s owl:p ?o }", "undeclared prefix", {.implies_prefixes = false}));
}

}  // namespace
}  // namespace quadraft::sparql
