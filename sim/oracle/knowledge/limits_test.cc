// Small shapes and ontologies that expand to much work or memory.
#include <string>

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/entailment/ontology_cache.h"
#include "sparql/own_limit.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/ticking_clock.h"

namespace quadraft::sim::oracle {
namespace {

constexpr size_t kSmallMemory = 8U << 20;

// Repeats the text, in which `#` becomes the number of the repetition and `%` the next number.
std::string Numbered(int count, std::string_view text) {
  std::string all;
  for (int i = 0; i < count; ++i)
    all += absl::StrReplaceAll(Absl(text), {{"#", StrCat(i)}, {"%", StrCat(i + 1)}});
  return all;
}

bool LacksMemory(const Status& status) {
  return Message(status).find("--query-memory-mb") != std::string::npos &&
         status.GetPayload(Absl(sparql::kHttpStatusPayload));
}

TEST(KnowledgeLimitsTest, ReadingShapesIsChargedForSharedParts) {
  const auto sharing = [](std::string_view part) {
    return Numbered(500, StrCat(":S# sh:targetNode :a ; ", part, " . "));
  };
  const std::string list = StrCat(" rdf:first :a ; rdf:rest (", Numbered(500, ":m# "), ") .");
  for (const std::string& text :
       {StrCat(sharing("sh:in _:l"), "_:l", list), StrCat(sharing("sh:path _:l"), "_:l", list),
        StrCat(sharing("sh:sparql :q"), ":q sh:select 'SELECT $this { $this a 0",
               Numbered(500, ",#"), " }' ."),
        StrCat(":S sh:targetNode :a ; sh:path _:l ; sh:sparql [ sh:select 'SELECT $this { ",
               Numbered(500, "$this $PATH 1 . "), "}' ] . _:l", list),
        Numbered(700,
                 ":S a sh:NodeShape ; sh:property [ sh:path :p ; sh:qualifiedValueShape :Q# ; "
                 "sh:qualifiedMinCount 1 ; sh:qualifiedValueShapesDisjoint true ] . ")}) {
    SCOPED_TRACE(text.substr(0, 60));
    const std::vector<rdf::Quad> triples = Trig(text);
    EXPECT_TRUE(LacksMemory(
        sparql::shacl::ReadShapes(triples, {.memory_bytes_max = kSmallMemory}).status()));
    const sparql::TickingClock clock;
    sparql::QueryLimits limits;
    clock.ExpireAfter(30, &limits);
    EXPECT_TRUE(absl::IsDeadlineExceeded(sparql::shacl::ReadShapes(triples, limits).status()));
  }
}

TEST(KnowledgeLimitsTest, SubclassesAreChargedForEachShape) {
  const std::string chain = Numbered(500, ":C% rdfs:subClassOf :C# . ");
  const std::string shapes = Numbered(500, ":S# sh:targetClass :C# ; sh:nodeKind sh:IRI . ");
  const auto view = sparql::MemoryView::Of(
      Trig(StrCat(chain, "<", sparql::shacl::kShapesRoot, "> { ", shapes, " }")));
  // Wherever the memory ends, that is an error of the request and no fault of the schema.
  for (size_t bytes = kSmallMemory; bytes > kSmallMemory / 64; bytes /= 2)
    EXPECT_TRUE(
        LacksMemory(sparql::shacl::ReadSchema(*view, {.memory_bytes_max = bytes}).status()));
  EXPECT_TRUE(LacksMemory(KnowledgeBed(Trig(chain), {.memory_bytes_max = kSmallMemory})
                              .Validate(Trig(shapes))
                              .status()));
}

// The results inside sh:not are discarded, so nothing else would charge their messages.
TEST(KnowledgeLimitsTest, MessagesAreChargedAsTheyAreMade) {
  KnowledgeBed bed(Trig(Numbered(100, ":n# a :C . ")), {.memory_bytes_max = kSmallMemory});
  const auto with_message = [&bed](std::string_view message) {
    return bed
        .Validate(Trig(StrCat(":S sh:targetClass :C ; sh:not [ sh:sparql [ sh:message '", message,
                              "' ; sh:select 'SELECT $this ?x { BIND(\"", std::string(1000, 'x'),
                              "\" AS ?x) }' ] ] .")))
        .status();
  };
  EXPECT_EQ(with_message("{?x}"), OkStatus());
  EXPECT_TRUE(LacksMemory(with_message(std::string(500'000, '{'))));
  EXPECT_TRUE(LacksMemory(with_message(Numbered(500, "{?x}"))));
}

TEST(KnowledgeLimitsTest, LongAndNestedPathsTakeLittleWork) {
  for (const std::string& path :
       {StrCat("(", Numbered(998, ":p "), ")"),
        StrCat(Numbered(40, "[ sh:oneOrMorePath "), ":p", Numbered(40, " ]")),
        StrCat(Numbered(30, "[ sh:zeroOrMorePath ( :p "), ":p", Numbered(30, " ) ]"))}) {
    KnowledgeBed bed(Trig(":a a :C ; :p :a ."), {.eager = true, .memory_bytes_max = kSmallMemory});
    const sparql::TickingClock clock;
    clock.ExpireAfter(200, &bed.limits());
    const auto report =
        bed.Validate(Trig(StrCat(":S sh:targetClass :C ; sh:minCount 1 ; sh:path ", path, " .")));
    ASSERT_EQ(report.status(), OkStatus()) << path;
    EXPECT_EQ(report->size(), 2U);
  }
}

// If each scope is compared with all others, this test runs into its timeout.
TEST(KnowledgeLimitsTest, ScopesAreFoundAmongMany) {
  sparql::shacl::Schema schema;
  const auto compiled = std::make_shared<sparql::shacl::CompiledShapes>();
  for (int i = 100'000; i < 300'000; ++i)
    schema.scopes.push_back({rdf::Term::Iri("urn:s"), rdf::Term::Iri(StrCat("urn:", i)), compiled});
  for (const auto& scope : schema.scopes) ASSERT_EQ(schema.SameScopeIn(schema, scope), &scope);
}

// Rules would relate a million pairs of these classes.
TEST(KnowledgeLimitsTest, EquivalentClassesTakeLinearMemory) {
  for (const char* const axioms :
       {":C# owl:equivalentClass :C% . :x a :C7 . ",
        ":C# owl:equivalentClass [ owl:intersectionOf ( [ owl:onProperty :tag ; owl:hasValue :t# ] "
        "[ owl:onProperty :tag ; owl:hasValue :point ] ) ] . :x :tag :t1 , :point . "}) {
    KnowledgeBed bed(
        Trig(StrCat(":tag a owl:ObjectProperty . ", Numbered(1000, axioms))),
        {.memory_bytes_max = 4 * kSmallMemory, .entailment = sparql::Entailment::kOwlRlOnDemand});
    const StatusOr<Rows> rows = bed.Select("SELECT ?x { ?x a :C1 }");
    ASSERT_EQ(rows.status(), OkStatus()) << axioms;
    EXPECT_EQ(*rows, Rows({"x"}));
  }
}

TEST(KnowledgeLimitsTest, SubclassesOfDisjointClassesTakeLinearMemory) {
  KnowledgeBed bed(
      Trig(":A owl:disjointWith :B . :N owl:complementOf :B7 . " +
           Numbered(1000, ":A# rdfs:subClassOf :A . :B# rdfs:subClassOf :B . ")),
      {.memory_bytes_max = 4 * kSmallMemory, .entailment = sparql::Entailment::kOwlRlOnDemand});
  const StatusOr<Rows> rows = bed.Select(
      "SELECT (COUNT(*) AS ?n) { :A3 owl:disjointWith ?c ; rdfs:subClassOf :N "
      "FILTER(STRSTARTS(STR(?c), 'urn:q:B')) }");
  ASSERT_EQ(rows.status(), OkStatus());
  EXPECT_EQ(*rows, Rows({"1001"}));
}

TEST(KnowledgeLimitsTest, QueriesWithShortDeadlinesFinishOneCompilation) {
  KnowledgeBed bed(Trig(":x a :C0 . " + Numbered(120, ":C# rdfs:subClassOf :C% . ")),
                   {.entailment = sparql::Entailment::kRdfsOnDemand});
  bed.limits().ontologies = std::make_shared<const sparql::OntologySource>(
      sparql::OntologySource{.cache = std::make_shared<sparql::OntologyCache>()});
  const sparql::TickingClock clock;
  StatusOr<Rows> rows = absl::DeadlineExceededError("no query has run");
  int queries = 0;
  for (; absl::IsDeadlineExceeded(rows.status()) && queries < 20; ++queries) {
    clock.ExpireAfter(25, &bed.limits());
    rows = bed.Select("SELECT ?c { :C119 rdfs:subClassOf ?c FILTER(?c = :C120) }");
  }
  EXPECT_GT(queries, 1);
  ASSERT_EQ(rows.status(), OkStatus());
  EXPECT_EQ(*rows, Rows({"C120"}));
}

TEST(KnowledgeLimitsTest, TransitiveChainTakesLinearMemory) {
  for (const char* const axioms :
       {"", ":p a owl:ObjectProperty ; owl:inverseOf :q . :q a owl:TransitiveProperty .",
        ":x owl:sameAs :y ."}) {
    KnowledgeBed bed(
        Trig(StrCat(":p a owl:TransitiveProperty . ", Numbered(400, ":m# :p :m% . "), axioms)),
        {.memory_bytes_max = kSmallMemory, .entailment = sparql::Entailment::kOwlRlOnDemand});
    for (const char* const query : {"SELECT * { :m0 :p ?o }", "SELECT * { ?s :p :m400 }"})
      EXPECT_EQ(bed.Select(query).value_or(Rows()).size(), 400U) << axioms << query;
  }
}

}  // namespace
}  // namespace quadraft::sim::oracle
