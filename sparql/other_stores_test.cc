// Queries that were written for other stores, answers that other parsers must read, and plans that
// must not depend on hidden graphs: from the text of a query to the text of its answer.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {
namespace {

using SharedView = std::shared_ptr<const store::ReadView>;

constexpr std::string_view kForeignPrefixes =
    "PREFIX : <e:> PREFIX hint: <http://www.bigdata.com/queryHints#> "
    "PREFIX neptune: <http://aws.amazon.com/neptune/vocab/v01/QueryHints#> "
    "PREFIX text: <http://jena.apache.org/text#> PREFIX list: <http://jena.apache.org/ARQ/list#> "
    "PREFIX geo: <http://www.opengis.net/ont/geosparql#> ";

SharedView ViewWith(std::string_view data) {
  const auto update = ParseUpdate(StrCat(kForeignPrefixes, "INSERT DATA { ", data, " }"), {});
  return MemoryView::Of(EvaluateUpdate(*update, MemoryView::Of({}), "u", {})->writes.inserts);
}

SharedView WithoutSecretGraph(SharedView view) {
  return store::Restrict(std::move(view),
                         auth::GraphRights({*auth::Grant::Parse("allow read dataset"),
                                            *auth::Grant::Parse("deny read graph e:secret")}));
}

// The whole answer, or the error as text.
std::string TextOfRun(StatusOr<std::unique_ptr<RunningQuery>> running) {
  const StatusOr<std::string> text = WholeAnswer(std::move(running));
  return text.ok() ? *text : ToString(text.status());
}

Query WithForeignPrefixes(std::string_view text) {
  auto query = ParseQuery(StrCat(kForeignPrefixes, text), {});
  EXPECT_TRUE(query.ok()) << text << ToString(query.status());
  return query.ok() ? *std::move(query) : *ParseQuery("ASK {}", {});
}

std::string AnswerAs(std::string_view text, SharedView view,
                     ResultFormat format = ResultFormat::kTsv) {
  return TextOfRun(StartQuery(WithForeignPrefixes(text), std::move(view), format, {}));
}

void ExpectUnsupported(std::string_view text, SharedView view, std::string_view named) {
  const Status status =
      StartQuery(WithForeignPrefixes(text), std::move(view), ResultFormat::kTsv, {}).status();
  EXPECT_TRUE(absl::IsUnimplemented(status)) << text << ": " << ToString(status);
  EXPECT_NE(ToString(status).find(named), std::string::npos) << ToString(status);
}

TEST(OtherStoresTest, OwnJoinHintsChangeNoAnswer) {
  const SharedView view = ViewWith(":a :name 'A' ; :age 1 . :b :name 'B'");
  for (const char* pattern : {
           "?s :name ?n ; :age 1 . q:hint q:joinOrder 'written' ; q:joinMethod 'merge'",
           "q:hint q:joinMethod 'hash' { ?s :name ?n } { ?s :age 1 }",
           "?s :age 1 OPTIONAL { q:hint q:joinMethod 'index' } q:hint q:joinOrder 'written'",
       }) {
    const std::string text = StrCat("PREFIX q: <urn:quadraft:> SELECT ?s { ", pattern, " }");
    EXPECT_EQ(AnswerAs(text, view), "?s\n<e:a>\n") << pattern;
  }
}

TEST(OtherStoresTest, QueryHintsAreIgnored) {
  const SharedView view = ViewWith(":a :name 'A' ; :age 1 . :b :name 'B' . GRAPH :g { :c :p 1 }");
  for (const char* pattern : {
           "?s :age 1 . hint:Prior hint:runFirst true",
           "hint:Query hint:optimizer 'None' ; hint:analytic true . ?s :age 1",
           "neptune:Query neptune:joinOrder 'Ordered' . ?s :age 1",
           "?s :name ?n OPTIONAL { ?s :none ?x } hint:Group hint:optimizer 'None' . ?s :age 1",
           "?s :name ?n FILTER EXISTS { ?s :age 1 . hint:Prior hint:runLast true }",
           "{ SELECT ?s { hint:SubQuery hint:runOnce true . ?s :age 1 } }",
       }) {
    EXPECT_EQ(AnswerAs(StrCat("SELECT ?s { ", pattern, " }"), view), "?s\n<e:a>\n") << pattern;
  }
  EXPECT_EQ(AnswerAs("CONSTRUCT WHERE { :b ?p ?o . hint:Prior hint:runFirst true }", view,
                     ResultFormat::kNTriples),
            "<e:b> <e:name> \"B\" .\n");
}

TEST(OtherStoresTest, PatternWithAVariableIsNoHint) {
  const SharedView view = ViewWith("hint:Prior hint:runFirst :a");
  EXPECT_EQ(AnswerAs("SELECT ?o { hint:Prior hint:runFirst ?o }", view), "?o\n<e:a>\n");
}

TEST(OtherStoresTest, ComputedPredicatesAreRefused) {
  const SharedView view = ViewWith(":a :name 'A' ; :see text:query ; geo:sfWithin :b");
  ExpectUnsupported("ASK { ?s list:length 1 }", view, "list#length");
  ExpectUnsupported("ASK { ?s list:index (0 'A') }", view, "list#index");
  ExpectUnsupported("ASK { ?s :list/list:member ?m }", view, "list#member");
  ExpectUnsupported("ASK { ?s :none ?n FILTER NOT EXISTS { ?n list:member 'A' } }", view,
                    "list#member");
  ExpectUnsupported("ASK { GRAPH ?g { ?s :p+ ?o . ?o list:member ?m } }", view, "list#member");
  ExpectUnsupported("ASK { ?s geo:sfWithin 'POINT(0 0)'^^geo:wktLiteral }", view, "sfWithin");
  for (const char* iri : {"http://www.ontotext.com/owlim/RDFRank#hasRDFRank",
                          "http://www.ontotext.com/owlim/geo#nearby",
                          "http://www.ontotext.com/graphdb/similarity/searchTerm",
                          "http://qlever.cs.uni-freiburg.de/builtin-functions/has-word"}) {
    ExpectUnsupported(StrCat("ASK { ?s <", iri, "> ?o }"), view, iri);
  }
  EXPECT_EQ(AnswerAs("SELECT ?s { ?s geo:sfTouches ?o }", view), "?s\n");
}

TEST(OtherStoresTest, ComputedPredicatesMatchWhenVisibleDataUsesThem) {
  const SharedView view = ViewWith(":a list:member 1 . GRAPH :secret { :b list:length 1 }");
  EXPECT_EQ(AnswerAs("SELECT ?s { ?s list:member 1 }", view), "?s\n<e:a>\n");
  EXPECT_EQ(AnswerAs("SELECT ?s { ?s list:length 1 }", view), "?s\n");
  ExpectUnsupported("SELECT ?s { ?s list:length 1 }", WithoutSecretGraph(view), "list#length");
}

TEST(OtherStoresTest, UnknownFunctionsAreRefusedWithoutAnyRow) {
  for (const char* text : {
           "ASK { ?s ?p ?o FILTER EXISTS { ?s ?p ?x FILTER(:unknown(?x)) } }",
           "ASK { GRAPH ?g { ?s :p+ ?o BIND(:unknown(?o) AS ?x) } }",
           "SELECT ?s (:unknown(?n) AS ?d) { ?s ?p ?n } GROUP BY ?s",
           "SELECT (COUNT(*) AS ?c) (1 + :unknown(?n) AS ?d) { ?s ?p ?n }",
       }) {
    ExpectUnsupported(text, MemoryView::Of({}), "the function e:unknown is not supported");
  }
}

TEST(PortableLabelsInAnswersTest, EveryFormatShowsTheSameLabelsWithoutConsecutiveDots) {
  const rdf::Term dots = rdf::Term::Blank("t1.0..0"), other = rdf::Term::Blank("t1.0._.0");
  const rdf::Term iri = rdf::Term::Iri("e:p");
  const SharedView view = MemoryView::Of({{iri, iri, dots, {}}, {dots, iri, other, {}}});
  const auto expect_portable = [](const std::string& answer) {
    EXPECT_EQ(answer.find(".."), std::string::npos) << answer;
    EXPECT_NE(answer.find("t1.0._.0"), std::string::npos) << answer;
    EXPECT_NE(answer.find("t1.0.__.0"), std::string::npos) << answer;
  };
  using enum ResultFormat;
  for (const ResultFormat format : {kJson, kXml, kCsv, kTsv}) {
    expect_portable(AnswerAs("SELECT * { ?s ?p ?o }", view, format));
    expect_portable(AnswerAs("SELECT (TRIPLE(?s, ?p, ?o) AS ?t) { ?s ?p ?o }", view, format));
  }
  for (const ResultFormat format : {kNTriples, kNQuads, kTurtle, kTriG, kJsonLd}) {
    expect_portable(AnswerAs("CONSTRUCT WHERE { ?s ?p ?o }", view, format));
    expect_portable(AnswerAs("DESCRIBE :p", view, format));
  }
  EXPECT_EQ(AnswerAs("DESCRIBE :p", view, kRdfXml).find(".."), std::string::npos);
}

TEST(HiddenGraphsInPlansTest, RowsEstimatesAndMemoryDoNotDependOnHiddenValues) {
  std::string shown;
  for (int i = 1; i <= 3000; ++i) {
    StrAppend(&shown, "GRAPH :open { :s", i, " :pay ", i, " ; :grade ", i % 1500, " } ");
  }
  const auto plans = [&shown](std::string_view hidden) {
    const SharedView view = WithoutSecretGraph(ViewWith(StrCat(shown, hidden)));
    std::string text;
    for (const char* query : {
             "SELECT * { GRAPH ?g { ?s :pay ?v } } LIMIT 1",
             "SELECT * { GRAPH ?g { ?s :pay ?v . ?t :grade ?v } } LIMIT 1",
             "SELECT * { GRAPH ?g { ?s :pay ?v ; :grade ?w } } ORDER BY ?w",
             "SELECT * { GRAPH ?g { :s7 :pay+ ?v } }",
         }) {
      text += TextOfRun(StartExplain(WithForeignPrefixes(query), view, ExplainForm::kText, {}));
    }
    return text;
  };
  const std::string alone = plans("");
  EXPECT_NE(alone.find("rows 1024"), std::string::npos) << alone;
  for (const char* value : {"5", "500", "1020", "1030"}) {
    EXPECT_EQ(plans(StrCat("GRAPH :secret { :s7 :pay ", value, " }")), alone) << value;
  }
}

}  // namespace
}  // namespace quadraft::sparql
