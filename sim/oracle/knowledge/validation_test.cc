// Validations of generated and of written shapes, in one view and over remote shards.
#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sim/oracle/knowledge/shape_generator.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/vocabulary.h"

namespace quadraft::sim::oracle {
namespace {

namespace shacl = sparql::shacl;
using testing::HasSubstr;

// Returns the focus node, the component and the value of each result, sorted.
StatusOr<Rows> ResultsOf(KnowledgeBed& bed, std::string_view shapes,
                         shacl::ValidationOptions options = {}) {
  QR_ASSIGN_OR_RETURN(const auto triples, bed.Validate(Trig(shapes), std::move(options)));
  const shacl::ShapesGraph report(triples);
  Rows rows;
  for (const rdf::Quad& triple : triples) {
    if (triple.predicate != shacl::Sh("result")) continue;
    std::string& row = rows.emplace_back();
    for (const std::string_view name : {"focusNode", "sourceConstraintComponent", "value"}) {
      for (const rdf::Term& term : report.Objects(triple.object, shacl::Sh(name))) {
        const std::string_view text = term.value;
        const std::string_view local = text.substr(text.find_last_of(":#") + 1);
        StrAppend(&row, row.empty() ? "" : " ", local.substr(0, local.find("ConstraintComp")));
      }
    }
  }
  std::ranges::sort(rows);
  return rows;
}

Rows Results(std::string_view data, std::string_view shapes, const BedOptions& options = {}) {
  KnowledgeBed bed(Trig(data), options);
  return ResultsOf(bed, shapes).value();
}

Status Refusal(std::string_view shapes) { return shacl::ReadShapes(Trig(shapes)).status(); }

TEST(ValidationTest, ScreeningAndRemoteShardsChangeNoReport) {
  std::map<std::string, int> components;
  for (uint64_t seed = 1; seed <= 600; ++seed) {
    ShapeGenerator generator(seed, /*portable=*/false);
    const std::string data = generator.Data(), shapes = generator.Shapes();
    SCOPED_TRACE(StrCat("seed ", seed, ": ", shapes, "\n", data));
    const Rows expected = Results(data, shapes, {.seed = seed});
    ASSERT_EQ(Results(data, shapes, {.seed = seed + 1, .eager = true}), expected);
    ASSERT_EQ(Results(data, shapes, {.shards = 4, .seed = seed, .eager = seed % 4 != 0}), expected);
    for (const std::string& row : expected) {
      const size_t begin = row.find(' ') + 1;
      ++components[row.substr(begin, row.find(' ', begin) - begin)];
    }
  }
  EXPECT_GE(components.size(), 26);
}

// Returns true if a quad of the hidden graph has changed a report.
bool HiddenGraphShows() {
  const auto quads =
      Trig(":open { :a a :C . :b a :C ; :p 1 } :hidden { :a :p 1 . :c a :C . :d a :C }");
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    KnowledgeBed bed(
        quads,
        {.shards = seed > 2 ? 4u : 0u, .seed = seed, .eager = seed % 2 == 0, .hides_graph = true});
    const auto results =
        ResultsOf(bed, ":S sh:targetClass :C ; sh:property [ sh:path :p ; sh:minCount 1 ] .",
                  {.dataset = {.union_default_graph = true}});
    if (results.value() != Rows({"a MinCount"})) return true;
  }
  return false;
}

TEST(ValidationTest, HiddenGraphChangesNoReport) {
  EXPECT_FALSE(HiddenGraphShows());
  SetActiveMutants({"validation-sees-hidden-graph"});
  EXPECT_TRUE(HiddenGraphShows());
  SetActiveMutants({});
}

TEST(ValidationTest, ShardsSendOnlyTheSuspects) {
  constexpr int kPeople = 5000;
  std::string data = ":p7 :age 'old' . ";
  for (int i = 0; i < kPeople; ++i) StrAppend(&data, ":p", i, " a :Person ; :age ", i % 90, " . ");
  KnowledgeBed bed(Trig(data), {.shards = 4});
  EXPECT_EQ(ResultsOf(bed,
                      ":S sh:targetClass :Person ; sh:property [ sh:path :age ; sh:minCount 1 ; "
                      "sh:maxCount 1 ; sh:datatype xsd:integer ; sh:minInclusive 0 ] .")
                .value(),
            Rows({"p7 Datatype old", "p7 MaxCount", "p7 MinInclusive old"}));
  EXPECT_LT(bed.moved(), kPeople / 5);
}

TEST(ValidationTest, RecursiveShapeConformsUnlessAViolationFollows) {
  constexpr std::string_view kShapes =
      ":S sh:targetNode :a , :c ; sh:property [ sh:path :name ; sh:minCount 1 ] , "
      "[ sh:path :knows ; sh:node :S ] .";
  EXPECT_EQ(Results(":a :name 1 ; :knows :b . :b :name 2 ; :knows :a . :c :name 3 ; :knows :d . "
                    ":d :name 4 ; :knows :c , :nameless .",
                    kShapes),
            Rows({"c Node d"}));
}

TEST(ValidationTest, RecursionFollowsALongChain) {
  constexpr int kLinks = 20'000;
  std::string data;
  for (int i = 0; i < kLinks; ++i) StrAppend(&data, ":n", i, " :next :n", i + 1, " . ");
  EXPECT_EQ(
      Results(
          data,
          ":S sh:targetNode :n0 ; sh:property [ sh:path :next ; sh:minCount 1 ; sh:node :S ] ."),
      Rows({"n0 Node n1"}));
}

TEST(ValidationTest, FocusRestrictsTheReportToOneNode) {
  KnowledgeBed bed(Trig(":a a :C . :b a :C . :c :p 1 ."), {.shards = 3});
  constexpr std::string_view kShapes = ":S sh:targetClass :C ; sh:nodeKind sh:Literal .";
  EXPECT_EQ(ResultsOf(bed, kShapes, {.focus = rdf::Term::Iri("urn:q:b")}).value(),
            Rows({"b NodeKind b"}));
  EXPECT_EQ(ResultsOf(bed, kShapes, {.focus = rdf::Term::Iri("urn:q:c")}).value(), Rows());
}

TEST(ValidationTest, SparqlTargetChoosesTheFocusNodes) {
  for (const size_t shards : {0, 3}) {
    EXPECT_EQ(
        Results(":a :p 1 . :b :p 5 .",
                ":S sh:target [ a sh:SPARQLTarget ; sh:select 'SELECT ?this { ?this <urn:q:p> ?v "
                "FILTER(?v > 2) }' ] ; sh:class :C .",
                {.shards = shards}),
        Rows({"b Class b"}));
  }
}

TEST(ValidationTest, ReportCountsAgainstTheMemoryOfTheQuery) {
  std::string data;
  for (int i = 0; i < 20'000; ++i) StrAppend(&data, ":n", i, " a :C . ");
  KnowledgeBed bed(Trig(data), {.memory_bytes_max = 1 << 20});
  EXPECT_EQ(ResultsOf(bed, ":S sh:targetClass :C ; sh:class :D .").status().code(),
            absl::StatusCode::kResourceExhausted);
}

TEST(ValidationTest, CancelledValidationEnds) {
  KnowledgeBed bed(Trig(":a a :C ."), {});
  const std::atomic<bool> cancelled = true;
  bed.limits().cancelled = &cancelled;
  EXPECT_EQ(ResultsOf(bed, ":S sh:targetClass :C ; sh:class :D .").status().code(),
            absl::StatusCode::kCancelled);
}

TEST(ValidationTest, IllFormedShapeIsRefusedByName) {
  for (const std::string_view constraint :
       {"sh:minCount 1", "sh:path :p ; sh:minCount 'one'", "sh:path :p , :q",
        "sh:path [ sh:alternativePath () ]", "sh:pattern '('", "sh:pattern '(?!x)'",
        "sh:pattern 'a(?i)b'", R"(sh:pattern '\\uD800')", R"(sh:pattern '\\u00')",
        "sh:in :notAList", "sh:nodeKind :Other", "sh:datatype 1", "sh:property [ sh:minCount 1 ]",
        "sh:sparql [ sh:select 'SELECT' ]"}) {
    const Status status = Refusal(StrCat(":S sh:targetNode :a ; ", constraint, " ."));
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << constraint;
    EXPECT_THAT(std::string(status.message()), HasSubstr("urn:q:S")) << constraint;
  }
}

TEST(ValidationTest, AListWithOnePathMeansThatPath) {
  for (const std::string_view path : {"( :p )", "[ sh:alternativePath ( ( :p ) ) ]"}) {
    EXPECT_EQ(Results(":a :p 1 ; :q 2 .",
                      StrCat(":S sh:targetNode :a ; sh:closed true ; sh:property [ sh:path ", path,
                             " ; sh:minInclusive 5 ] .")),
              Rows({"a Closed 2", "a MinInclusive 1"}))
        << path;
  }
}

TEST(ValidationTest, AQueryWithoutPrefixesUsesTheDeclarationsOfTheGraph) {
  const auto shapes = [](std::string_view prefix) {
    return StrCat(
        ":O sh:declare [ sh:prefix 'e' ; sh:namespace 'urn:q:' ] , [ sh:prefix 'two' ; "
        "sh:namespace 'urn:1:' ] , [ sh:prefix 'two' ; sh:namespace 'urn:2:' ] , [ sh:prefix "
        "'not a name' ; sh:namespace 'urn:3:' ] . :S sh:targetNode :a ; sh:sparql [ sh:select "
        "'SELECT $this ?value { $this ",
        prefix, ":p ?value }' ] .");
  };
  EXPECT_EQ(Results(":a :p 1 .", shapes("e")), Rows({"a SPARQL 1"}));
  for (const std::string_view prefix : {"two", "unknown"})
    EXPECT_EQ(Refusal(shapes(prefix)).code(), absl::StatusCode::kInvalidArgument) << prefix;
}

TEST(ValidationTest, PatternsMayUseJavasFlagsAndEscapes) {
  const std::array<std::string_view, 3> cases[] = {{"(?i)^äb$", "ÄB", "ab"},
                                                   {"^(?iu)ab$", "AB", "cAB"},
                                                   {R"(^\\:?a\\_\\.$)", ":a_.", "a_x"},
                                                   {R"(^[\\u0041-\\u0043]\\u002B$)", "B+", "BB"},
                                                   {R"(^\\uD83D\\uDE00$)", "😀", "x"},
                                                   {R"(^\\\\u0041$)", R"(\\u0041)", "A"}};
  for (const auto& [pattern, valid, invalid] : cases) {
    EXPECT_EQ(Results(StrCat(":a :p '", valid, "' , '", invalid, "' ."),
                      StrCat(":S sh:targetNode :a ; sh:path :p ; sh:pattern '", pattern, "' .")),
              Rows({StrCat("a Pattern ", invalid)}))
        << pattern;
  }
}

// A month is neither shorter nor longer than 30 days.
TEST(ValidationTest, DurationsHaveTheOrderOfXmlSchema) {
  const std::string data =
      ":a a :C ; :limit 'P1M'^^xsd:duration ; :p 'PT1H'^^xsd:duration , "
      "'P27D'^^xsd:dayTimeDuration , 'P30D'^^xsd:duration , 'P1Y'^^xsd:yearMonthDuration , 7 .";
  for (const BedOptions& options : {BedOptions(), BedOptions{.shards = 4, .eager = true}}) {
    EXPECT_EQ(Results(data,
                      ":S sh:targetClass :C ; sh:path :p ; sh:maxInclusive 'P1M'^^xsd:duration ; "
                      "sh:lessThan :limit .",
                      options),
              Rows({"a LessThan 7", "a LessThan P1Y", "a LessThan P30D", "a MaxInclusive 7",
                    "a MaxInclusive P1Y", "a MaxInclusive P30D"}));
  }
}

TEST(ValidationTest, UnsupportedPartIsRefused) {
  for (const std::string_view part :
       {"sh:js [ sh:jsFunctionName 'f' ]", "sh:rule [ a sh:TripleRule ]", "sh:expression true",
        "a sh:ShapeClass", "sh:entailment :Regime"}) {
    EXPECT_EQ(Refusal(StrCat(":S sh:targetNode :a ; ", part, " .")).code(),
              absl::StatusCode::kUnimplemented)
        << part;
  }
}

TEST(ValidationTest, LikelySlipGetsAWarning) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"<http://www.w3.org/2002/07/owl#imports> :Other", "urn:q:Other"},
      {"a sh:NodeShape , <http://www.w3.org/2002/07/owl#Class>", "rdfs:Class"},
      {"sh:minCuont 1", "sh:minCuont"},
      {"sh:node :Missing", "urn:q:Missing"},
      {"sh:path :p ; sh:qualifiedMinCount 3", "sh:qualifiedValueShape"},
      {"sh:sparql [ sh:select 'SELECT $this {}' ; sh:mesage 'm' ]", "sh:mesage"},
      {"sh:property [ sh:path :p ; sh:not :S ]", "negation"}};
  for (const auto& [part, named] : cases) {
    const auto shapes = shacl::ReadShapes(Trig(StrCat(":S sh:targetNode :a ; ", part, " .")));
    ASSERT_EQ(shapes.status(), OkStatus()) << part;
    EXPECT_THAT((*shapes)->warnings, testing::ElementsAre(HasSubstr(named)));
  }
}

}  // namespace

}  // namespace quadraft::sim::oracle
