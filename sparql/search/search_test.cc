// The spellings of searches, their errors, their plans, and what shards send for them.
// sim/oracle/search checks answers and scores on generated searches.
#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/search/definition.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sparql/algebra/lookup.h"
#include "sparql/dialect/dialect.h"
#include "sparql/parser/parser.h"
#include "sparql/testing/memory_shards.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"
#include "store/read/restricted_view.h"

namespace quadraft::sparql {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::string_view kSearchPrefixes = R"(
    PREFIX : <urn:> PREFIX text: <http://jena.apache.org/text#> PREFIX qr: <urn:quadraft:>
    PREFIX bds: <http://www.bigdata.com/rdf/search#> PREFIX spatial: <http://jena.apache.org/spatial#>
    PREFIX geo: <http://www.opengis.net/ont/geosparql#> PREFIX wgs: <http://www.w3.org/2003/01/geo/wgs84_pos#>
    PREFIX geof: <http://www.opengis.net/def/function/geosparql/>
    PREFIX uom: <http://www.opengis.net/def/uom/OGC/1.0/> )";

constexpr std::string_view kAnimals = R"(
    :fox :label "red fox"@en, "Rotfuchs"@de ; :note "a quick fox that likes a dog" .
    :dog :label "lazy dog"@en-GB ; :asks "fox" .
    :bass :label "Sea bass"@en ; :code "B1" .
    GRAPH :zoo { :lion :label "old lion"@en . :fox :label "red fox"@en })";

constexpr std::string_view kPlaces = R"x(
    :zurich a :City ; geo:hasGeometry [ geo:asWKT "POINT(8.54 47.37)"^^geo:wktLiteral ] .
    :bern a :City ; geo:hasDefaultGeometry [ geo:asWKT "POINT(7.45 46.95)"^^geo:wktLiteral ] ;
        geo:hasGeometry [ geo:asWKT "POINT(60 60)"^^geo:wktLiteral ] .
    :basel wgs:lat 47.56 ; wgs:long 7.59 .
    :fiji geo:hasGeometry [ geo:asWKT "POINT(-179.5 -17)"^^geo:wktLiteral ] .
    :land a :Country ;
        geo:hasGeometry [ geo:asWKT "POLYGON((6 45,11 45,11 48,6 48,6 45))"^^geo:wktLiteral ] .
    :vaduz geo:sfWithin :land .)x";

class SearchTest : public testing::Test {
 protected:
  void Load(std::string_view data) {
    quads_ = ParseUpdate(StrCat(kSearchPrefixes, "INSERT DATA { ", data, " }"), {})
                 .value()
                 .operations[0]
                 .quads;
  }
  void Index(std::vector<search::IndexDefinition> indexes) {
    limits_.indexes =
        std::make_shared<search::IndexCatalog>(search::IndexCatalog{std::move(indexes)});
  }

  Query Parse(std::string_view text) const {
    Query query = ParseQuery(StrCat(kSearchPrefixes, text), {}).value();
    EXPECT_EQ(ApplyDialect(dialect_, &query), OkStatus());
    return query;
  }

  // Returns the sorted rows without "urn:" and with a space between them, or the error.
  static std::string RowsOf(const StatusOr<std::string>& csv) {
    if (!csv.ok()) return ToString(csv.status());
    std::vector<std::string> rows = absl::StrSplit(*csv, "\r\n", absl::SkipEmpty());
    rows.erase(rows.begin());
    for (std::string& row : rows) {
      for (size_t at = 0; (at = row.find("urn:")) != std::string::npos;) row.erase(at, 4);
    }
    std::ranges::sort(rows);
    return absl::StrJoin(rows, " ");
  }

  // Asks one view and remote shards, with and without the fast paths, and expects one answer.
  std::string Ask(std::string_view text) {
    const auto view = MemoryView::Dense(quads_);
    std::string rows =
        RowsOf(WholeAnswer(StartQuery(Parse(text), view, ResultFormat::kCsv, limits_)));
    QueryLimits eager = limits_;
    eager.fast_paths.eager = true;
    EXPECT_EQ(RowsOf(WholeAnswer(StartQuery(Parse(text), view, ResultFormat::kCsv, eager))), rows)
        << text;
    for (const QueryLimits& limits : {eager, limits_}) {
      shards_ = std::make_shared<MemoryShards>(quads_, ShardLayout{.local = 0});
      EXPECT_EQ(RowsOf(shards_->Answer(Parse(text), shards_->Options(limits), ResultFormat::kCsv)),
                rows)
          << text;
    }
    return rows;
  }

  std::string Explain(std::string_view text) {
    const auto plan = WholeAnswer(
        StartExplain(Parse(text), MemoryView::Dense(quads_), ExplainForm::kText, limits_));
    return plan.value_or(ToString(plan.status()));
  }

  // Item i has a label with its number and with "even" or "odd", a point and a vector.
  void LoadItems(int count) {
    std::string data;
    for (int i = 0; i < count; ++i) {
      StrAppend(&data, ":i", i, " :label 'item n", i, i % 2 == 0 ? " even" : " odd", "' ; :price ",
                i, " ; geo:asWKT 'POINT(", i % 40, " ", i / 40, ")'^^geo:wktLiteral ; :vector '[",
                i, ",1]'^^qr:vector .\n");
    }
    Load(data + ":area :outline 'POLYGON((-1 -1,1.5 -1,1.5 1.5,-1 1.5,-1 -1))'^^geo:wktLiteral .");
  }

  std::vector<rdf::Quad> quads_;
  QueryLimits limits_;
  Dialect dialect_;
  std::shared_ptr<MemoryShards> shards_;
};

TEST_F(SearchTest, EitherSideOfTextQueryMayBeOneTermOrAList) {
  Load(kAnimals);
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query 'dog' }"), "dog fox");
  EXPECT_EQ(Ask("SELECT ?s { (?s) text:query (:label 'dog') }"), "dog");
  EXPECT_EQ(Ask("SELECT ?s ?o ?g ?p { (?s [] ?o ?g ?p) text:query (:label :note 'red+lazy') }"),
            "dog,lazy dog,x-arq:DefaultGraph,label fox,red fox,x-arq:DefaultGraph,label");
  EXPECT_EQ(Ask("SELECT (DATATYPE(?n) AS ?t) { (:dog ?n) text:query 'dog' }"),
            "http://www.w3.org/2001/XMLSchema#float");
  EXPECT_EQ(Ask("SELECT ?g ?s { GRAPH ?g { ?s text:query 'fox lion' } }"), "zoo,fox zoo,lion");
  EXPECT_FALSE(IsLookup(Parse("SELECT ?s { ?s text:query 'dog' }")));
}

TEST_F(SearchTest, SearchWithoutPropertyTakesThoseOfTheOldestIndex) {
  Load(kAnimals);
  Index({{.name = "notes", .predicates = {"urn:note"}},
         {.name = "labels", .predicates = {"urn:label"}}});
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query 'dog' }"), "fox");
  EXPECT_THAT(Explain("SELECT ?s { ?s text:query (:label 'dog') }"), HasSubstr("index labels"));
}

TEST_F(SearchTest, OptionsChooseLanguagesAndHighlight) {
  Load(kAnimals);
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label 'fox dog' 'lang:en') }"), "fox");
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label 'fox dog' 'lang:en*' '') }"), "dog fox");
  EXPECT_EQ(Ask("SELECT ?o { (?s ?n ?o) text:query 'fox'@en }"), "red fox");
  EXPECT_EQ(Ask("SELECT ?o (LANG(?o) AS ?l) { (?s ?n ?o) text:query (:label 'fox' 'highlight:s:[ | "
                "e:]') }"),
            "red [fox],en");
}

TEST_F(SearchTest, ArgumentsComeFromOutsideOfGraphsAndGroups) {
  Load(kAnimals);
  Index({{.name = "labels",
          .predicates = {"urn:code", "urn:label"},
          .analyzer = search::Analyzer::kKeyword}});
  dialect_.vendor = Vendor::kFuseki;
  EXPECT_EQ(Ask(R"(SELECT ?s ?match { VALUES (?p ?lang) { (:label 'lang:en*') (:code '') }
      GRAPH <urn:x-arq:UnionGraph> { (?s ?n ?match) text:query (?p '*d\\ lion' 100000 ?lang) } })"),
            "lion,old lion");
  EXPECT_EQ(Ask("SELECT ?s { :dog :asks ?w BIND(CONCAT('*', ?w) AS ?q) "
                "GRAPH :zoo { { ?s text:query (:label ?q) } } }"),
            "fox");
  EXPECT_EQ(Ask("SELECT ?a ?s { ?a :label [] OPTIONAL { ?a :asks ?w . ?s text:query (:note ?w) } "
                "FILTER(?a != :fox) }"),
            "bass, dog,fox");
  EXPECT_EQ(Ask("SELECT ?a { ?a :asks ?w FILTER EXISTS { ?s text:query (:note ?w) } }"), "dog");
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label ?w) } VALUES ?w { 'sea*' }"), "bass");
  dialect_.bindings["w"] = rdf::Term::Literal("lazy*");
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label ?w) }"), "dog");
}

TEST_F(SearchTest, LimitKeepsTheBestRowsBeforeTheJoin) {
  Load(kAnimals);
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label :note 'dog' 1) }"), "dog");
  EXPECT_EQ(Ask("SELECT ?s { ?s :note [] . ?s text:query (:label :note 'dog' 1) }"), "");
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label :note 'dog') } LIMIT 1"), "dog");
}

TEST_F(SearchTest, VirtuosoAndBlazegraphSpellTheSameSearch) {
  Load(kAnimals);
  EXPECT_EQ(Ask(R"(SELECT ?s { ?s :note ?o . ?o bif:contains "'quick fox' AND dog" })"), "fox");
  EXPECT_EQ(Ask("SELECT ?s ?p { ?s ?p ?o . ?o bif:contains 'dog' }"), "dog,label fox,note");
  EXPECT_EQ(Ask("SELECT ?s { ?o bds:search 'lazy fox' . ?s :label ?o }"), "dog fox");
  EXPECT_EQ(Ask("SELECT ?o (?r > 0 AS ?scored) { ?o bds:search 'dog fox' ; bds:matchAllTerms "
                "'true' ; bds:relevance ?r }"),
            "a quick fox that likes a dog,true");
  EXPECT_THAT(Ask("SELECT * { ?o bds:search 'fox' ; bds:rank ?r }"), HasSubstr("UNIMPLEMENTED"));
}

TEST_F(SearchTest, ContainsTestsTheLiteralWhereverItIsBound) {
  Load(kAnimals);
  Index({{.name = "others", .predicates = {"urn:code"}}});
  for (const char* const where :
       {"?s :note ?t OPTIONAL { ?s :code ?c } ?t bif:contains 'fox'",
        "?s :note|:code ?t . ?t bif:contains 'fox'", "?s :note/bif:contains 'fox'",
        "{ ?s :note ?t } UNION { ?s :code ?t } ?t bif:contains 'fox'",
        "?s :note ?t FILTER EXISTS { ?t bif:contains 'fox' }",
        "?s :note ?t FILTER(bif:contains(?t, 'fox'))",
        "?t bds:search 'fox' { ?s :note ?t FILTER(true) }",
        "?s :note ?t . ?t bif:contains 'fox' ; bif:contains 'dog'",
        ":dog :asks ?w { SELECT ?s ?t { ?s :note ?t } } ?t bif:contains ?w",
        "GRAPH ?g { ?s :label ?t } FILTER(!bif:contains(?t, 'lion'))"})
    EXPECT_EQ(Ask(StrCat("SELECT ?s { ", where, " }")), "fox") << where;
  EXPECT_EQ(Ask("SELECT ?s { GRAPH ?g { ?s :label ?t } ?t bif:contains 'lion' }"), "lion");
}

TEST_F(SearchTest, IndexRemovesNoRowFromASearchWithAVariablePredicate) {
  Load(":a :label 'red fox' . :b :note 'fox hole' . :c :code 'fox' . :d :label 'dog'");
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"?s ?p ?l . ?l bif:contains 'fox'", "a b c"},
      {"?s ?p ?l FILTER(bif:contains(?l, 'fox'))", "a b c"},
      {"?l bds:search 'fox' { ?s ?p ?l FILTER(true) }", "a b c"},
      {"{ SELECT ?l { ?l bds:search 'fox' } } BIND(STRLEN(?l) AS ?s)", "3 7 8"},
      {"?s !:code ?l . ?l bif:contains 'fox'", "a b"},
      {"VALUES ?w { 'fox' 'dog' } ?s ?p ?l . ?l bif:contains ?w", "a b c d"},
      {"VALUES ?p { :label :note } ?s ?p ?l . ?l bif:contains 'fox'", "a b"},
      {"VALUES ?p { :label :note } ?s ?p ?l FILTER(bif:contains(?l, 'fox'))", "a b"},
      {"VALUES ?p { :note UNDEF } ?s ?p ?l . ?l bif:contains 'fox'", "a b b c"},
      {"?s ?p ?l . ?l bif:contains 'fox' OPTIONAL { VALUES ?p { :note } }", "a b c"},
      {"VALUES ?p { :note } { SELECT ?s { ?s ?p ?l . ?l bif:contains 'fox' } }", "a b c"},
      {"VALUES ?p { :note } { ?s ?q [] OPTIONAL { ?s ?p ?l . ?l bif:contains 'fox' } }", "b d"}};
  const search::IndexDefinition labels{.name = "labels", .predicates = {"urn:label"}},
      notes{.name = "notes", .predicates = {"urn:label", "urn:note"}}, all{.name = "all"};
  const std::vector<search::IndexDefinition> catalogs[] = {
      {}, {labels}, {labels, notes}, {labels, all}, {all, labels}};
  for (const auto& indexes : catalogs) {
    Index(indexes);
    for (const auto& [where, rows] : cases)
      EXPECT_EQ(Ask(StrCat("SELECT ?s { ", where, " }")), rows) << where << indexes.size();
  }
}

TEST_F(SearchTest, LiteralWithAnIndexedAndAnotherPredicateHasOneScore) {
  Load(":a :label 'red fox' . :b :note 'red fox' . :c :note 'dog' . :d :note 'old dog'");
  Index({{.name = "labels", .predicates = {"urn:label"}}});
  const std::string scored = "?l bds:search 'fox' ; bds:relevance ?r ";
  EXPECT_EQ(Ask("SELECT ?l (?r > 0 AS ?scored) { " + scored + "}"), "red fox,true");
  EXPECT_EQ(Ask("SELECT ?s { " + scored + "{ ?s ?p ?l FILTER(?s != :c) } }"), "a b");
  EXPECT_EQ(Ask("SELECT ?s { " + scored + "{ ?s :label|:note ?l FILTER(?s != :c) } }"), "a b");
  EXPECT_EQ(Ask("SELECT ?r { ?l bds:search 'cat' ; bds:relevance ?r }"), "");
}

TEST_F(SearchTest, VariablePredicateUsesTheIndexOfEachPredicate) {
  Load(":a :label 'foxes'@en . :b :note 'foxes'@en . :c :note 'fox'@en");
  Index({{.name = "labels", .predicates = {"urn:label"}, .analyzer = search::Analyzer::kStems}});
  const std::string where = "?s ?p ?l . ?l bif:contains 'fox' }";
  EXPECT_EQ(Ask("SELECT ?s { " + where), "a c");
  EXPECT_THAT(Explain("SELECT ?s { " + where), HasSubstr("without an index"));
  for (const std::string& listed :
       {where, std::string("{ ?s ?p ?l FILTER(true) } ?l bif:contains 'fox' }")}) {
    const std::string plan = Explain("SELECT ?s { VALUES ?p { :label } " + listed);
    EXPECT_THAT(plan,
                testing::AllOf(HasSubstr("index labels"), Not(HasSubstr("without an index"))));
  }
}

TEST_F(SearchTest, SpatialAnswersAreTheSameIfOnlySomeGeometriesAreKept) {
  std::string data;
  for (int i = 0; i < 30; ++i) {
    StrAppend(&data, ":a", i, " :area 'POLYGON((", i, " 0, ", i + 1, " 0, ", i + 1, " 1");
    for (int step = 99; step > 0; --step) StrAppend(&data, ", ", i + step / 100.0, " 1");
    StrAppend(&data, ", ", i, " 1, ", i, " 0))'^^geo:wktLiteral . :p", i, " :site 'POINT(",
              2 * i + 0.5, " 0.5)'^^geo:wktLiteral . ");
  }
  Load(data);
  for (const size_t megabytes : {256, 2}) {
    limits_.memory_bytes_max = megabytes << 20;
    EXPECT_EQ(
        Ask("SELECT (COUNT(*) AS ?n) { [] :area ?x . [] :area ?y FILTER geof:sfTouches(?x, ?y) }"),
        "58");
    EXPECT_EQ(Ask("SELECT (COUNT(*) AS ?n) { [] :site ?y FILTER NOT EXISTS { [] :area ?x FILTER "
                  "geof:sfContains(?x, ?y) } }"),
              "15");
  }
}

TEST_F(SearchTest, FiltersOfTheGroupKeepBadArgumentsFromTheSearch) {
  Load(":a :vector '[1,0]'^^qr:vector . :bad :vector '[1,'^^qr:vector");
  const std::string where = "?x :vector ?w . ?s qr:nearest (:vector ?w 1)";
  EXPECT_EQ(Ask(StrCat("SELECT ?s { ", where, " FILTER(qr:dot(?w, ?w) > 0) }")), "a");
  EXPECT_THAT(Ask(StrCat("SELECT ?s { ", where, " }")),
              HasSubstr("qr:nearest with the value \"[1,\""));
}

TEST_F(SearchTest, PlanDoesNotShowHowManyHiddenLiteralsMatch) {
  // The view proposes every literal, as the companions of a store do.
  const auto plan_with = [this](std::string_view hidden_word) {
    std::string data = ":a :label 'red fox' . GRAPH :secret {";
    for (int i = 0; i < 300; ++i)
      StrAppend(&data, " :s", i, " :label '", hidden_word, " ", i, "' .");
    Load(data + " }");
    const auto view = store::Restrict(
        MemoryView::Dense(quads_), auth::GraphRights({*auth::Grant::Parse("allow read default")}));
    QueryProgress progress;
    const auto plan =
        WholeAnswer(StartExplain(Parse("SELECT * { (?s ?n) text:query (:label 'fox red') }"), view,
                                 ExplainForm::kText, {.progress = &progress}));
    return StrCat(plan.value(), progress.memory_bytes_peak.load());
  };
  EXPECT_EQ(plan_with("fox"), plan_with("dog"));
}

TEST_F(SearchTest, MalformedSearchesSayWhatIsWrong) {
  Load(kAnimals);
  for (const auto& [where, error] : std::vector<std::pair<std::string, std::string>>{
           {"?s text:query ?w", "INVALID_ARGUMENT: the argument ?w of"},
           {"?s text:query (:label ?w)",
            "INVALID_ARGUMENT: the argument ?w of text:query is unbound"},
           {"VALUES ?w { UNDEF } ?s text:query (:label ?w)",
            "INVALID_ARGUMENT: argument 2 of text:query"},
           {"?s text:query (:label)", "INVALID_ARGUMENT: text:query needs a query string"},
           {"?s text:query ('a' 'language:en')", "does not know the argument \"language:en\""},
           {"(?a ?b ?c ?d ?e ?f) text:query 'a'", "has 6 members"},
           {"?s text:query '(fox'", "INVALID_ARGUMENT: text:query: "},
           {"?s text:query 'label:fox'", "UNIMPLEMENTED: text:query: "},
           {"?s qr:nearest (:vector 5)", "qr:nearest needs a vector"},
           {"?s qr:nearest (:vector '[1,' 5)", "INVALID_ARGUMENT: qr:nearest: "},
           {"?s qr:nearest (:vector '[1]' 5 'probes:0')", "does not know the argument"},
           {"?s qr:nearest (:vector '[0,0]' 5)", "has only zeros"},
           {"?s :label ?l FILTER bif:contains(STR(?l), 'fox')", "without STR"},
           {"?s spatial:nearby (95 8 1)",
            "spatial:nearby: the latitude must be a number from -90 to 90"},
           {"?s spatial:nearby (45 8 1 :furlong)", "INVALID_ARGUMENT: spatial:nearby: "},
           {"?s spatial:withinBox (1 2 3)", "it takes the list (SOUTH WEST NORTH EAST [LIMIT])"},
           {"?s geo:sfWithin 'POINT(1 1)'^^geo:wktLiteral", "--relations"}})
    EXPECT_THAT(Ask(StrCat("SELECT * { ", where, " }")), HasSubstr(error));
  EXPECT_THAT(Message(ParseQuery("ASK { ?l bif:contains 'a' OPTION (score ?s) }", {}).status()),
              HasSubstr("Virtuoso's OPTION"));
}

TEST_F(SearchTest, StoredSearchPredicateIsStillData) {
  for (const char* const predicate :
       {"text:query", "bif:contains", "bds:search", "spatial:nearby", "qr:nearest"}) {
    SCOPED_TRACE(predicate);
    Load(StrCat(":story :title 'a fox' . :saved :by :ann ; ", predicate, " 'fox', (1)"));
    for (const char* const rest : {" ?o", " 'fox'", " (1)", "+ 'fox'", " 'fox' ; :by ?who"})
      EXPECT_EQ(Ask(StrCat("SELECT DISTINCT ?s { ?s ", predicate, rest, " }")), "saved");
    EXPECT_EQ(Ask(StrCat("SELECT (COUNT(*) AS ?n) { :story ", predicate, " 'fox' }")), "0");
    EXPECT_EQ(Ask("SELECT ?s { ?s :title ?t FILTER bif:contains(?t, 'fox') }"), "story");
    const auto update = ParseUpdate(
        StrCat(kSearchPrefixes, "DELETE { ?s ?p ?o } WHERE { ?s ", predicate, " 'fox' ; ?p ?o }"),
        {});
    EXPECT_EQ(
        EvaluateUpdate(*update, MemoryView::Of(quads_), "b", limits_).value().writes.deletes.size(),
        3U);
  }
}

TEST_F(SearchTest, PredicateInHiddenGraphDoesNotStopSearches) {
  Load(":story :title 'a fox' . GRAPH :secret { :saved text:query 'fox' }");
  const std::string_view text = "SELECT ?s { ?s text:query 'fox' }";
  EXPECT_EQ(Ask(text), "");
  const auto view = store::Restrict(MemoryView::Dense(quads_),
                                    auth::GraphRights({*auth::Grant::Parse("allow read default")}));
  EXPECT_EQ(RowsOf(WholeAnswer(StartQuery(Parse(text), view, ResultFormat::kCsv, limits_))),
            "story");
}

TEST_F(SearchTest, VariablePredicateNeverSearches) {
  Load(kAnimals);
  EXPECT_EQ(Ask("SELECT ?s { VALUES ?p { text:query } ?s ?p 'fox' }"), "");
  EXPECT_EQ(Ask("SELECT ?s { VALUES ?p { text:query } GRAPH ?g { ?s ?p 'fox' } }"), "");
}

TEST_F(SearchTest, SearchWorksBesideProcedure) {
  Load(":a :label 'fox' ; :next :b");
  EXPECT_EQ(Ask("PREFIX path: <http://www.ontotext.com/path#> SELECT ?s { ?s text:query 'fox' . "
                "SERVICE path:search { [] path:findPath path:shortestPath ; path:sourceNode ?s ; "
                "path:destinationNode :b } }"),
            "a");
}

TEST_F(SearchTest, LaterOperationOfAnUpdateFindsWhatAnEarlierOneWrote) {
  Load(kAnimals);
  const Update update =
      ParseUpdate(
          StrCat(kSearchPrefixes,
                 "INSERT DATA { :cub :label 'young fox' } ; DELETE WHERE { :fox :label ?o } ; "
                 "INSERT { ?s :found true } WHERE { ?s text:query (:label 'fox') }"),
          {})
          .value();
  const auto view = MemoryView::Of(quads_);
  quads_ = view->With(EvaluateUpdate(update, view, "b", limits_).value().writes)->Quads();
  EXPECT_EQ(Ask("SELECT ?s { ?s :found true }"), "cub");
}

TEST_F(SearchTest, RelationsAreComputedOnlyIfAnIndexSaysSo) {
  Load(kPlaces);
  EXPECT_EQ(Ask("SELECT ?a { ?a geo:sfWithin :land }"), "vaduz");
  Index({{.name = "places", .kind = search::IndexKind::kGeo, .relations = true}});
  EXPECT_EQ(Ask("SELECT ?a { ?a geo:sfWithin :land FILTER isIRI(?a) }"), "bern land vaduz zurich");
  EXPECT_EQ(Ask("SELECT ?a ?b { ?a a :City . ?b a :Country . ?b geo:sfContains ?a }"),
            "bern,land zurich,land");
  EXPECT_EQ(Ask("SELECT ?a { ?a geo:sfDisjoint :land FILTER isIRI(?a) }"), "fiji");
  EXPECT_EQ(Ask("SELECT ?a { ?a geo:sfEquals 'POINT(60 60)'^^geo:wktLiteral FILTER isIRI(?a) }"),
            "");
  EXPECT_EQ(
      Ask("SELECT ?a { VALUES ?b { 'POINT(8.54 47.37)'^^geo:wktLiteral } ?a geo:sfIntersects ?b "
          "FILTER isIRI(?a) }"),
      "land zurich");
  EXPECT_EQ(Ask("SELECT ?b { :zurich geo:hasGeometry/^geo:sfContains ?b FILTER isIRI(?b) }"),
            "land zurich");
  EXPECT_EQ(Ask("SELECT ?b { :land geo:sfDisjoint|geo:sfEquals ?b FILTER isIRI(?b) }"),
            "fiji land");
  EXPECT_THAT(Ask("SELECT ?b { :land geo:sfTouches+ ?b }"), HasSubstr("UNIMPLEMENTED"));
  EXPECT_EQ(Ask("SELECT (COUNT(*) AS ?n) { :zurich geo:sfWithin :land }"), "1");
  EXPECT_THAT(Ask("SELECT * { ?a geo:sfWithin 'POINT(1'^^geo:wktLiteral }"),
              HasSubstr("INVALID_ARGUMENT"));
}

TEST_F(SearchTest, JenaSearchesFindFeatures) {
  Load(kPlaces);
  for (int indexed = 0; indexed < 2; ++indexed) {
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (47.37 8.54 80) }"), "basel land zurich");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:withinCircle (47.5 7.6 100000 uom:metre 2) }"),
              "basel land");
    EXPECT_EQ(Ask("SELECT ?f { ?f a :City FILTER EXISTS { ?f spatial:nearby (47.4 8.5 500 "
                  "uom:kilometre 2) } }"),
              "zurich");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:withinBox (46 7 48 8) }"), "basel bern");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:intersectBox (46 7 47 8) }"), "bern land");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:withinBox (-20 179 -10 -179) }"), "fiji");
    EXPECT_EQ(Ask("SELECT ?f { :basel wgs:lat ?y ; wgs:long ?x . ?f spatial:nearby (?y ?x 70) . ?f "
                  "a :City }"),
              "bern");
    Index({{.name = "places", .kind = search::IndexKind::kGeo}});
  }
}

TEST_F(SearchTest, JenaSearchesTestOnlyTheBandOfLatitudes) {
  std::string data = ":text wgs:lat '0.5' ; wgs:long '0' . :edge wgs:lat 1 ; wgs:long 1e0 . ";
  for (int i = 0; i < 2000; ++i)
    StrAppend(&data, ":p", i, " wgs:lat ", i / 25, ".25 ; wgs:long ", i % 25, " . ");
  Load(data);
  EXPECT_EQ(Ask("SELECT ?f { ?f spatial:intersectBox (0 -1 1 1) }"), "edge p0 p1 text");
  EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (0 0 60) }"), "p0 text");
  EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (80.25 3 1.01 uom:degree) }"), "p1978");
  // Only the 26 features of the band get a geometry.
  EXPECT_THAT(Explain("SELECT ?f { ?f spatial:nearby (0 0 60) }"),
              testing::ContainsRegex("extend [^\n]* rows 26 "));
}

TEST_F(SearchTest, TheIndexFindsPointsByBothCoordinates) {
  std::string data =
      ":text wgs:lat '0.5' ; wgs:long ' +0.000000001' . :edge wgs:lat 1 ; wgs:long 1e0 . "
      ":turned wgs:lat -17.0 ; wgs:long 180.5 . :pole wgs:lat 89.9 ; wgs:long -100.0 . "
      ":float wgs:lat '0.1'^^<http://www.w3.org/2001/XMLSchema#float> ; wgs:long -0.1 . ";
  for (int i = 0; i < 2000; ++i)
    StrAppend(&data, ":p", i, " wgs:lat '", i / 25, ".25' ; wgs:long ", i % 25, " . ");
  Load(data);
  constexpr std::string_view kNear = "SELECT ?f { ?f spatial:nearby (0 0 60) }";
  for (const bool has_older_nodes : {true, false}) {
    limits_.has_older_nodes = has_older_nodes;
    Index({{.name = "places", .kind = search::IndexKind::kGeo}});
    EXPECT_EQ(Ask(kNear), "float p0 text");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:intersectBox (0 -1 1 1) }"), "edge float p0 p1 text");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (80.25 3 1.01 uom:degree) }"), "p1978");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (-17 -179.5 5) }"), "turned");
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (89.9 80 30) }"), "pole");
    EXPECT_EQ(Ask("SELECT ?c ?f { VALUES (?c ?y ?x) { (1 3.25 4) (2 70.25 '9') (3 91 0) } "
                  "?f spatial:nearby (?y ?x 1) }"),
              "1,p79 2,p1759");
    EXPECT_EQ(Explain(kNear).contains("latitudes near"), !has_older_nodes);
  }
  EXPECT_THAT(Explain(kNear), testing::ContainsRegex("extend [^\n]* rows 3 "));
}

TEST_F(SearchTest, AMiswrittenCoordinateIsNotedWithAndWithoutTheIndex) {
  Load(":comma wgs:lat '0,1' ; wgs:long '0,1' . :point wgs:lat 0.1 ; wgs:long 0.1 .");
  for (int indexed = 0; indexed < 2; ++indexed) {
    limits_.skipped_geometry = std::make_shared<std::atomic<bool>>();
    EXPECT_EQ(Ask("SELECT ?f { ?f spatial:nearby (0 0 60) }"), "point");
    EXPECT_TRUE(limits_.skipped_geometry->load());
    Index({{.name = "places", .kind = search::IndexKind::kGeo}});
  }
}

TEST_F(SearchTest, SkippedGeometryIsNotedUnlessItIsHidden) {
  const auto notes = [this](const std::function<void()>& ask) {
    limits_.skipped_geometry = std::make_shared<std::atomic<bool>>();
    ask();
    return limits_.skipped_geometry->load();
  };
  constexpr std::string_view kQuery =
      "SELECT ?s { GRAPH ?g { ?s geo:asWKT ?w } "
      "FILTER geof:sfEquals(?w, 'POINT(2 1)'^^geo:wktLiteral) }";
  const auto ask = [&](std::shared_ptr<const store::ReadView> view) {
    EXPECT_EQ(RowsOf(WholeAnswer(StartQuery(Parse(kQuery), view, ResultFormat::kCsv, limits_))),
              "i2");
  };
  std::string readable = "GRAPH :open {";
  for (int i = 0; i < 500; ++i)
    StrAppend(&readable, " :i", i, " geo:asWKT 'POINT(", i, "e0 1)'^^geo:wktLiteral .");
  for (const std::string_view odd : {"POINT(3 3)", "POINT(2", "<urn:mine> POINT(2 1)"}) {
    Load(StrCat(readable, " } GRAPH :secret { :odd geo:asWKT '", odd, "'^^geo:wktLiteral }"));
    const bool is_skipped = odd != "POINT(3 3)";
    const auto view = MemoryView::Dense(quads_);
    const auth::GraphRights rights({*auth::Grant::Parse("allow read graph urn:open")});
    limits_.indexes = nullptr;
    for (int indexed = 0; indexed < 2; ++indexed) {
      SCOPED_TRACE(StrCat(odd, indexed == 0 ? " without" : " with", " an index"));
      EXPECT_EQ(notes([&] { ask(view); }), is_skipped);
      EXPECT_FALSE(notes([&] { ask(store::Restrict(view, rights)); }));
      const auto ask_shards = [&] {
        const auto shards = std::make_shared<MemoryShards>(quads_, ShardLayout{.local = 0});
        EXPECT_EQ(
            RowsOf(shards->Answer(Parse(kQuery), shards->Options(limits_), ResultFormat::kCsv)),
            "i2");
      };
      EXPECT_EQ(notes(ask_shards), is_skipped);
      Index({{.name = "places", .kind = search::IndexKind::kGeo}});
    }
  }
}

TEST_F(SearchTest, FiltersJoinsAndSortsUseTheirIndexes) {
  LoadItems(1000);
  const std::vector<std::tuple<std::string, std::string, std::string>> queries = {
      {"SELECT ?s { ?s geo:asWKT ?w FILTER geof:sfEquals(?w, 'POINT(2 1)'^^geo:wktLiteral) }",
       "i42", "spatial search"},
      {"SELECT ?s { ?s geo:asWKT ?w BIND(geof:distance('POINT(0 0)'^^geo:wktLiteral, ?w, "
       "uom:kilometre) AS ?d) "
       "FILTER(?d < 120) }",
       "i0 i1 i40", "spatial search"},
      {"SELECT ?s { ?x :outline ?a OPTIONAL { ?s geo:asWKT ?w FILTER geof:sfWithin(?w, ?a) } }",
       "i0 i1 i40 i41", "spatial search"},
      {"SELECT ?s { :area :outline ?a . ?s geo:asWKT ?w FILTER geof:sfWithin(?w, ?a) }",
       "i0 i1 i40 i41", "spatial search"},
      {"SELECT ?s { ?s geo:asWKT ?w } ORDER BY geof:metricDistance(?w, 'POINT(39.1 "
       "-1)'^^geo:wktLiteral) LIMIT 2",
       "i38 i39", "best rows"},
      {"SELECT ?s { ?s :vector ?v ; :price ?p FILTER(?p > 500) } ORDER BY qr:euclidean(?v, "
       "'[0,1]'^^qr:vector) LIMIT 1",
       "i501", "best rows"},
      {"SELECT ?s { :i7 :vector ?w . ?s :vector ?v } ORDER BY qr:euclidean(?w, ?v) LIMIT 3",
       "i6 i7 i8", "best rows"}};
  for (const auto& [text, rows, step] : queries) {
    limits_.indexes = nullptr;
    EXPECT_EQ(Ask(text), rows);
    Index({{.name = "places", .kind = search::IndexKind::kGeo},
           {.name = "vectors",
            .kind = search::IndexKind::kVector,
            .predicates = {"urn:vector"},
            .dimensions = 2}});
    EXPECT_EQ(Ask(text), rows);
    EXPECT_THAT(Explain(text), HasSubstr(step));
  }
  for (const char* const text :
       {"SELECT ?s { ?s geo:asWKT ?w FILTER geof:sfDisjoint(?w, 'POINT(2 1)'^^geo:wktLiteral) }",
        "SELECT ?s { ?s :price 7 ; geo:asWKT ?w FILTER geof:sfEquals(?w, 'POINT(2 "
        "1)'^^geo:wktLiteral) }"})
    EXPECT_THAT(Explain(text), Not(HasSubstr("search")));
  EXPECT_EQ(
      Ask("SELECT ?s { ?s geo:asWKT ?w FILTER geof:sfEquals(?w, 'POINT(2'^^geo:wktLiteral) }"), "");
}

TEST_F(SearchTest, ShardsSendMatchesAndNoPredicates) {
  constexpr uint64_t kShards = 4;
  LoadItems(1000);
  Index({{.name = "places", .kind = search::IndexKind::kGeo}});
  EXPECT_EQ(Ask("SELECT ?s { ?s text:query (:label 'even n4 n6' 2) }"), "i4 i6");
  EXPECT_LE(shards_->counts().rows, kShards * (1 + 2));
  EXPECT_EQ(shards_->counts().quads, 0u);
  EXPECT_EQ(Ask("SELECT ?p { ?s text:query (:label 'even n4 n6' 2) . ?s :price ?p }"), "4 6");
  EXPECT_LE(shards_->counts().rows, kShards * (1 + 2) + 2);
  // Without a limit and scores, the search runs in its subject's star.
  EXPECT_EQ(Ask("SELECT (SUM(?p) AS ?sum) { ?s text:query (:label 'even n1') ; :price ?p }"),
            "249501");
  EXPECT_EQ(shards_->counts().rows, kShards);
  EXPECT_EQ(Ask("SELECT ?p { :area :outline ?a . ?s geo:asWKT ?w ; :price ?p FILTER "
                "geof:sfWithin(?w, ?a) }"),
            "0 1 40 41");
  EXPECT_LE(shards_->counts().rows + shards_->counts().quads, 10u);
}

}  // namespace
}  // namespace quadraft::sparql
