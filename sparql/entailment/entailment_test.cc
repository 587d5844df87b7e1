#include "sparql/entailment/entailment.h"

#include <string>

#include "gtest/gtest.h"
#include "sparql/entailment/regimes.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/w3c.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kPrefixes =
    "PREFIX : <http://e/> PREFIX rdf: <http://www.w3.org/1999/02/22-rdf-syntax-ns#> "
    "PREFIX rdfs: <http://www.w3.org/2000/01/rdf-schema#> PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> "
    "PREFIX owl: <http://www.w3.org/2002/07/owl#> ";

std::string Csv(std::string_view data, std::string_view query, Entailment entailment = Entailment::kRdfs,
                const QueryLimits& limits = {}) {
  const auto quads = ParseRdf(StrCat(kPrefixes, data), "x.trig", "http://e/", {}, "");
  EXPECT_TRUE(quads.ok()) << ToString(quads.status());
  ParseOptions options;
  options.entailment = entailment;
  auto parsed = ParseQuery(StrCat(kPrefixes, query), options);
  EXPECT_TRUE(parsed.ok()) << ToString(parsed.status());
  const auto whole = WholeAnswer(StartQuery(*std::move(parsed), MemoryView::Of(*quads), ResultFormat::kCsv, limits), 4096);
  if (!whole.ok()) return ToString(whole.status());
  std::string answer = *whole;
  std::erase(answer, '\r');
  return answer;
}

TEST(EntailmentTest, ClassesAndPropertiesThroughSeveralSteps) {
  constexpr std::string_view kData =
      ":a rdfs:subClassOf :b . :b rdfs:subClassOf :c . :x a :a . :p rdfs:subPropertyOf :q . :q rdfs:domain :a ; rdfs:range :d . "
      ":s :p :o , 1 .";
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x a :c } ORDER BY ?x"), "x\nhttp://e/s\nhttp://e/x\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x a :d }"), "x\nhttp://e/o\n") << "a literal is no subject";
  EXPECT_EQ(Csv(kData, "SELECT ?o { :s :q ?o } ORDER BY ?o"), "o\nhttp://e/o\n1\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x a :c }", Entailment::kRdf), "x\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { :q a ?x }", Entailment::kRdf), "x\n") << "only a predicate is known for a property";
  EXPECT_EQ(Csv(kData, "SELECT ?x { :p a ?x }", Entailment::kRdf), "x\nhttp://www.w3.org/1999/02/22-rdf-syntax-ns#Property\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x a :c }", Entailment::kSimple), "x\n");
}

TEST(EntailmentTest, ExplainCountsTheEntailedRows) {
  const auto quads = ParseRdf(StrCat(kPrefixes, ":a rdfs:subClassOf :b . :x a :a . :y a :a ."), "x.trig", "http://e/", {}, "");
  ParseOptions options;
  options.entailment = Entailment::kRdfs;
  Query query = ParseQuery(StrCat(kPrefixes, "SELECT ?x { ?x a :b }"), options).value();
  const auto running = StartExplain(std::move(query), MemoryView::Of(*quads), ExplainForm::kJson, {}).value();
  std::string plan;
  while (!running->done()) plan += running->NextPiece(4096).value();
  std::erase(plan, ' ');
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "\"rows\":2,", plan);
}

TEST(EntailmentTest, TheSchemaMayFollowFromTheData) {
  // What is below subClassOf is subClassOf, and a subproperty without a name still hands on its range.
  EXPECT_EQ(Csv(":below rdfs:subPropertyOf rdfs:subClassOf . :x a :a . :a :below :b .", "SELECT ?x { ?x a :b }"), "x\nhttp://e/x\n");
  EXPECT_EQ(Csv(":p rdfs:subPropertyOf _:q . _:q rdfs:range :c . :s :p :o .", "SELECT ?x { ?x a :c }"), "x\nhttp://e/o\n");
  EXPECT_EQ(Csv(":s rdf:_2 :o .", "SELECT ?x { :s rdfs:member ?x }"), "x\nhttp://e/o\n");
}

TEST(EntailmentTest, EachGraphByItself) {
  constexpr std::string_view kData = ":a rdfs:subClassOf :b . :g { :x a :a } :h { :y a :a . :a rdfs:subClassOf :b }";
  EXPECT_EQ(Csv(kData, "SELECT ?g ?x { GRAPH ?g { ?x a :b } }"), "g,x\nhttp://e/h,http://e/y\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x FROM :h { ?x a :b }"), "x\nhttp://e/y\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x FROM :h FROM :g { ?x a :b } ORDER BY ?x"), "x\nhttp://e/x\nhttp://e/y\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x FROM :h FROM :g FROM NAMED :g { GRAPH ?g { ?x a :b } }"), "x\n");
}

TEST(EntailmentTest, TheQueryMaySaySo) {
  constexpr std::string_view kData = ":a rdfs:subClassOf :b . :x a :a .", kQuery = "SELECT ?x { ?x a :b }";
  EXPECT_EQ(Csv(kData, StrCat("ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> ", kQuery), Entailment::kSimple), "x\nhttp://e/x\n");
  EXPECT_EQ(Csv(kData, StrCat("ENTAILMENT <http://www.w3.org/ns/entailment/Simple> ", kQuery), Entailment::kRdfs), "x\n");
  EXPECT_FALSE(ParseQuery("ENTAILMENT <http://www.w3.org/ns/entailment/RIF> ASK {}", {}).ok());
  EXPECT_FALSE(ParseUpdate("ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> CLEAR ALL", {}).ok());
}

TEST(DatatypeEntailmentTest, LiteralsAreWhatTheyMean) {
  constexpr std::string_view kData = ":a :p \"010\"^^xsd:integer . :b :p 10.0 . :c :p \"10\" . :p rdfs:range :c .";
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x :p 10 } ORDER BY ?x", Entailment::kDatatypes), "x\nhttp://e/a\nhttp://e/b\n");
  EXPECT_EQ(Csv(kData, "SELECT (COUNT(DISTINCT ?o) AS ?n) { ?x :p ?o FILTER(isNumeric(?o)) }", Entailment::kDatatypes), "n\n1\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x :p 10 }", Entailment::kRdfs), "x\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { ?x a :c }", Entailment::kDatatypes), "x\n") << "a literal is no subject";
}

TEST(DatatypeEntailmentTest, ContradictionsAreErrors) {
  constexpr std::pair<std::string_view, std::string_view> kCases[] = {
      {":a :p \"x\"^^xsd:integer .", "\"x\"^^<http://www.w3.org/2001/XMLSchema#integer> is ill-typed"},
      {":p rdfs:range xsd:string . :a :p 1 .", "it follows that \"1\"^^<http://www.w3.org/2001/XMLSchema#integer> "},
      {":x a xsd:string , xsd:date .", "no value is in all its datatypes"},
      {"xsd:decimal rdfs:subClassOf xsd:integer .", "which is a contradiction"},
      {":x a xsd:nonNegativeInteger , xsd:negativeInteger .", "no value is in all its datatypes"}};
  for (const auto& [data, message] : kCases) {
    const std::string answer = Csv(data, "ASK {}", Entailment::kDatatypes);
    EXPECT_NE(answer.find("the data is inconsistent"), std::string::npos) << data << answer;
    EXPECT_NE(answer.find(message), std::string::npos) << data << answer;
    EXPECT_EQ(Csv(data, "ASK {}", Entailment::kRdfs).find("inconsistent"), std::string::npos);
  }
  EXPECT_EQ(Csv("xsd:integer rdfs:subClassOf xsd:decimal .", "ASK {}", Entailment::kDatatypes).find("inconsistent"), std::string::npos);
}

TEST(DatatypeEntailmentTest, AThingMayBeANumber) {
  constexpr std::string_view kZero = " a xsd:nonNegativeInteger , xsd:nonPositiveInteger .";
  EXPECT_EQ(Csv(StrCat(":foo", kZero, ":bar", kZero, ":foo :p :o ."), "SELECT ?x { ?x :p :o } ORDER BY ?x", Entailment::kDatatypes),
            "x\nhttp://e/bar\nhttp://e/foo\n");
}

TEST(OwlTest, PropertiesAndEquality) {
  constexpr std::string_view kData =
      ":p a owl:ObjectProperty ; owl:inverseOf :q . :t a owl:TransitiveProperty . "
      ":uncle owl:propertyChainAxiom ( :parent :brother ) . :key a owl:Class ; owl:hasKey ( :id ) . "
      ":a :p :b . :b :t :c . :c :t :d . :a :parent :f . :f :brother :u . "
      ":k a :key ; :id 7 . :l a :key ; :id \"07\"^^xsd:integer ; :says :a .";
  EXPECT_EQ(Csv(kData, "SELECT ?x { :b :q ?x }", Entailment::kOwlDirect), "x\nhttp://e/a\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { :b :t ?x } ORDER BY ?x", Entailment::kOwlDirect), "x\nhttp://e/c\nhttp://e/d\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { :a :uncle ?x }", Entailment::kOwlDirect), "x\nhttp://e/u\n");
  EXPECT_EQ(Csv(kData, "SELECT ?x { :k :says ?x }", Entailment::kOwlDirect), "x\nhttp://e/a\n") << "the same key, the same thing";
}

TEST(OwlTest, ClassExpressionsInQueries) {
  constexpr std::string_view kData =
      ":A a owl:Class . :B a owl:Class ; owl:disjointWith :C . :p a owl:ObjectProperty . :x a :A ; :p :y . :y a :B . :z a :A , :B .";
  EXPECT_EQ(Csv(kData, "SELECT ?i { ?i a [ owl:intersectionOf ( :A :B ) ] }", Entailment::kOwlDirect), "i\nhttp://e/z\n");
  EXPECT_EQ(Csv(kData, "SELECT ?i { ?i a [ a owl:Restriction ; owl:onProperty :p ; owl:someValuesFrom [ owl:complementOf :C ] ] }", Entailment::kOwlDirect),
            "i\nhttp://e/x\n");
  EXPECT_EQ(Csv(kData, "SELECT ?i ?c { ?i a [ owl:intersectionOf ( :A :B ) ] ; a ?c } ORDER BY ?c", Entailment::kOwlDirect),
            "i,c\nhttp://e/z,http://e/A\nhttp://e/z,http://e/B\nhttp://e/z,http://www.w3.org/2002/07/owl#Thing\n")
      << "the query's class has no name to answer with";
  EXPECT_NE(Csv(kData, "SELECT ?i { ?i a [ owl:unionOf ( :A ?c ) ] }", Entailment::kOwlDirect).find("a class expression with a variable"), std::string::npos);
}

TEST(OwlTest, Contradictions) {
  for (const std::string_view data :
       {":A owl:disjointWith :B . :x a :A , :B .", ":x a owl:Nothing .", ":x owl:sameAs :y ; owl:differentFrom :y .",
        ":p a owl:FunctionalProperty . :a :p :x , :y . :x owl:differentFrom :y .",
        "[] a owl:AllDifferent ; owl:members ( :x :y :z ) . :x owl:sameAs :z .",
        ":A owl:complementOf :B . :x a :A , :B .", ":p a owl:FunctionalProperty . :x :p 1 , 2 .",
        ":r owl:onProperty :p ; owl:maxCardinality 0 . :x a :r ; :p :y ."}) {
    EXPECT_NE(Csv(data, "ASK {}", Entailment::kOwlDirect).find("the data is inconsistent"), std::string::npos) << data;
  }
  EXPECT_EQ(Csv(":p a owl:FunctionalProperty . :x :p 1 , 1.0 , :y .", "ASK {}", Entailment::kOwlDirect).find("inconsistent"), std::string::npos);
}

TEST(EntailmentTest, MemoryIsBounded) {
  std::string data;
  for (int i = 0; i < 5000; ++i) StrAppend(&data, ":x", i, " :p :y", i, " . ");
  QueryLimits limits;
  limits.memory_bytes_max = 1 << 20;
  EXPECT_NE(Csv(data, "SELECT ?x { ?x a :b }", Entailment::kRdfs, limits).find("memory_bytes_max"), std::string::npos);
}

}  // namespace
}  // namespace quadraft::sparql
