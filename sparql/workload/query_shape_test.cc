#include "sparql/workload/query_shape.h"

#include <gtest/gtest.h>

#include <set>

#include "core/base/strings.h"
#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

Query Parsed(std::string_view text) {
  return ParseQuery(StrCat("PREFIX : <x:> ", text), {}).value();
}
QueryShape ShapeOfText(std::string_view text) { return DescribeShape(Parsed(text)); }

// Returns "0o=1s" for a join of the first pattern's object with the second pattern's subject.
std::string JoinsOf(std::string_view where) {
  std::string text;
  for (const ShapeJoin& join : ShapeOfText(StrCat("ASK { ", where, " }")).joins) {
    StrAppend(&text, text.empty() ? "" : " ", join.left, kShapePositions[join.left_position][0],
              "=", join.right, kShapePositions[join.right_position][0]);
  }
  return text;
}

TEST(QueryShapeTest, TextReadsLikeTheQuery) {
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT DISTINCT ?n FROM :g { :ada :name ?n } ORDER BY DESC(?n) LIMIT 5 OFFSET 2",
       "SELECT DISTINCT ?v1 FROM _ { _ <x:name> ?v1 . } ORDER BY DESC(?v1) LIMIT _ OFFSET _"},
      {"ASK { GRAPH :g { ?s a :C } }",
       "ASK { GRAPH _ { ?v1 <http://www.w3.org/1999/02/22-rdf-syntax-ns#type> <x:C> . } }"},
      {"ASK { ?s :p ?o OPTIONAL { ?s :q 1 FILTER(?o + 1 > 2 || !BOUND(?o)) } }",
       "ASK { ?v1 <x:p> ?v2 . OPTIONAL { ?v1 <x:q> _ . "
       "FILTER(((?v2 + _) > _) || (!BOUND(?v2))) } }"},
      {"ASK { ?s (:p/^:q|!(:r|^:t))+ :o }",
       "ASK { ?v1 ((<x:p>/(^<x:q>))|(!(<x:r>|^<x:t>)))+ _ . }"},
      {"SELECT ?s (COUNT(*) AS ?n) { ?s :p 1 } GROUP BY ?s",
       "SELECT ?v1 ?v3 { { SELECT ?v1 (COUNT(*) AS ?v2) { ?v1 <x:p> _ . } GROUP BY ?v1 } "
       "BIND(?v2 AS ?v3) }"},
      {"CONSTRUCT { ?s :p 'a' } { VALUES ?s { :a :b } FILTER(?s IN (1, ?s, 2)) }",
       "CONSTRUCT { ?v1 <x:p> _ . } { VALUES ( ?v1 ) { _ } FILTER(?v1 IN (_, ?v1)) }"},
      {"DESCRIBE :a :b", "DESCRIBE _"},
  };
  for (const auto& [query, text] : cases) EXPECT_EQ(ShapeOfText(query).text, text);
}

TEST(QueryShapeTest, ConstantsAndNamesDoNotMatter) {
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT * { ?a :p ?z . ?z :q 'x'@en }", "select * where {?z <x:p> ?a. ?a :q :b} # comment"},
      {"SELECT * { { SELECT * { ?a :p ?z } } }", "SELECT * { { SELECT * { ?z :p ?a } } }"},
      {"ASK { ?s :p 1 ; :q 2 }", "ASK { _:b :p -3 . _:b :q true }"},
      {"ASK { VALUES ?a { 1 } }", "ASK { VALUES ?b { 1 2 UNDEF } }"},
      {"ASK { FILTER(?a NOT IN (1)) }", "ASK { FILTER(?a NOT IN (-2, 3, :c)) }"},
      {"ASK FROM :a { GRAPH :g {} } LIMIT 1", "ASK FROM :b FROM :c { GRAPH :h {} } LIMIT 9"},
  };
  for (const auto& [one, other] : cases) {
    EXPECT_EQ(ShapeIdOf(Parsed(one)), ShapeIdOf(Parsed(other))) << one;
    EXPECT_EQ(ShapeOfText(one), ShapeOfText(other)) << one;
  }
}

TEST(QueryShapeTest, StructureAndVocabularyMatter) {
  std::set<QueryShapeId> ids;
  std::set<std::string> texts;
  for (const char* where : {"",
                            "?s :p ?o",
                            "?s :q ?o",
                            "?s :p ?s",
                            "?s :p 1",
                            ":a :p ?s",
                            "?s ?p ?o",
                            "?s a :C",
                            "?s a :D",
                            "?s :p* ?o",
                            "?s :p+ ?o",
                            "?s :p? ?o",
                            "?s !:p ?o",
                            "?s !^:p ?o",
                            "?s :p ?o . ?s :q 1",
                            "?s :p ?o . ?o :q 1",
                            "?s :p ?o OPTIONAL { ?o :q 1 }",
                            "?s :p ?o { OPTIONAL { ?o :q 1 } }",
                            "?s :p ?o MINUS { ?o :q 1 }",
                            "{ ?s :p ?o } UNION { ?o :q 1 }",
                            "FILTER EXISTS { ?s :p 1 }",
                            "FILTER NOT EXISTS { ?s :p 1 }",
                            "FILTER(?s < 1)",
                            "FILTER(?s > 1)",
                            "FILTER(STR(?s))",
                            "FILTER(LANG(?s))",
                            "FILTER((?s - 1) - 1)",
                            "FILTER(?s - (1 - 1))",
                            "GRAPH ?s {}",
                            "GRAPH :g {}",
                            "SERVICE :g {}",
                            "?s :p <<( ?a :q 1 )>>",
                            "?s :p <<( ?a :r 1 )>>"}) {
    for (const char* form : {"ASK", "SELECT ?s", "SELECT DISTINCT ?s", "DESCRIBE ?s"}) {
      for (const int variant : {0, 1, 2}) {
        Query query = Parsed(StrCat(form, " { ", where, " }"));
        query.dataset.union_default_graph = variant == 1;
        if (variant == 2) query.entailment = Entailment::kRdfs;
        EXPECT_TRUE(ids.insert(ShapeIdOf(query)).second) << form << where;
        EXPECT_TRUE(texts.insert(DescribeShape(query).text).second) << form << where;
      }
    }
  }
}

TEST(QueryShapeTest, KeepsNoDataAndNoLogins) {
  const QueryShape shape = ShapeOfText(R"(BASE <http://secret/>
      SELECT (GROUP_CONCAT(?secret; SEPARATOR='secret') AS ?x) FROM NAMED :secret {
        GRAPH :secret { :secret <http://me:secret@host/p?key=secret> 'a'^^:secret, 'a'@secret }
        _:secret a 'secret' ; :p <<( :secret :q ?o )>>, <<( :secret :secret 1 )>> .
        SERVICE <http://secret/> { ?s :p 'secret' } BIND(IRI('secret') AS ?i) })");
  EXPECT_EQ(shape.text.find("secret"), std::string::npos) << shape.text;
  ASSERT_EQ(shape.patterns.size(), 5u);
  EXPECT_EQ(shape.patterns[0], (ShapePattern{"_", "<http://_@host/p?_>", "_"}));
}

TEST(QueryShapeTest, JoinsFollowTheSharedVariables) {
  EXPECT_EQ(JoinsOf("?a :p 1 . ?b :q 1 . ?c :r ?c"), "");
  EXPECT_EQ(JoinsOf("?a :p ?b . ?b :q 1 ; :r 2"), "0o=1s 1s=2s");
  EXPECT_EQ(JoinsOf("?a :p ?b . ?b :p ?c . ?c :p ?a"), "0o=1s 1o=2s 0s=2o");
  EXPECT_EQ(JoinsOf("?a ?p ?x OPTIONAL { ?p :q+ ?x }"), "0p=1s 0o=1o");
  EXPECT_EQ(JoinsOf("{ ?a :p 1 } UNION { ?a :q 1 } ?a :r 1"), "0s=2s 1s=2s");
  EXPECT_EQ(JoinsOf("?a :r 1 { ?a :p 1 } UNION { ?a :q 1 }"), "0s=1s 0s=2s");
  EXPECT_EQ(JoinsOf("?a :p 1 MINUS { ?a :q ?b } ?b :r 1"), "0s=1s");
  EXPECT_EQ(JoinsOf("?a :p 1 FILTER EXISTS { ?a :q 1 }"), "0s=1s");
  EXPECT_EQ(JoinsOf("?a :p ?b { SELECT ?a { ?a :q ?b } }"), "0s=1s");
}

TEST(QueryShapeTest, LargeShapesAreTruncatedButKeepTheirIdentity) {
  const auto repeated = [](int times, std::string_view part) {
    std::string text = "ASK {";
    while (times-- > 0) text += part;
    return text;
  };
  EXPECT_FALSE(ShapeOfText(repeated(64, "?s :p 1 . ") + "}").truncated);
  for (const std::string& begin : {repeated(65, "?s :p 1 . "), repeated(50, "?s ?p ?o . "),
                                   repeated(1900, "OPTIONAL { ?s :p 1 } "),
                                   StrCat("ASK { ?s :", std::string(9000, 'p'), " 1 . ")}) {
    const QueryShape shape = ShapeOfText(begin + "}");
    EXPECT_TRUE(shape.truncated);
    EXPECT_LE(shape.text.size(), QueryShape::kTextBytesMax);
    EXPECT_LE(shape.patterns.size(), QueryShape::kPatternsMax);
    EXPECT_LE(shape.joins.size(), QueryShape::kJoinsMax);
    EXPECT_NE(ShapeIdOf(Parsed(begin + "?s :a 1 }")), ShapeIdOf(Parsed(begin + "?s :b 1 }")));
  }
}

}  // namespace
}  // namespace quadraft::sparql
