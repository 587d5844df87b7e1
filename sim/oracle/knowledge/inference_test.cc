// Directed tests of inference on demand. They kill most bugs of core/base/inference_mutants.inc.
#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "sim/oracle/knowledge/inference_testing.h"
#include "sparql/entailment/ontology_cache.h"

namespace quadraft::sim::oracle::inference {
namespace {

// Answers queries like a node, with one cache for all versions of the data and all users.
class CachingNode {
 public:
  Rows Pets(const std::string& data, const std::string& scope = "", bool hides_graph = false) {
    return Pets(data, Fingerprint(data), scope, hides_graph);
  }
  Rows Pets(const std::string& data, Hash128 version, const std::string& scope,
            bool hides_graph = false) {
    KnowledgeBed bed(Trig(data), {.hides_graph = hides_graph, .entailment = kRdfs});
    bed.limits().ontologies = std::make_shared<const sparql::OntologySource>(
        sparql::OntologySource{cache_, scope, hides_graph ? "some" : "", version});
    return Sorted(bed.Select("SELECT ?x { ?x a :Pet }"));
  }
  sparql::OntologyCache& cache() { return *cache_; }

 private:
  const std::shared_ptr<sparql::OntologyCache> cache_ = std::make_shared<sparql::OntologyCache>();
};

bool Locks(const sparql::UpdateEffect& effect, std::string_view quad_text) {
  const rdf::Quad quad = Trig(quad_text).front();
  return std::ranges::any_of(effect.reads, [&quad](const txn::ReadPattern& read) {
    return read.subject.value_or(quad.subject) == quad.subject &&
           read.predicate.value_or(quad.predicate) == quad.predicate &&
           read.object.value_or(quad.object) == quad.object &&
           read.graph.value_or(quad.graph) == quad.graph;
  });
}

TEST(InferenceTest, AnOntologyAppliesToOtherGraphsButTheirFactsDoNot) {
  const std::string data =
      ":o { :in a owl:TransitiveProperty } :g { :a :in :b . :b :in :c } :h { :c :in :d }";
  for (const size_t shards : kLayouts) {
    const BedOptions options{.shards = shards, .entailment = kOwl};
    EXPECT_EQ(Ask(data, "SELECT ?g ?y { GRAPH ?g { :a :in ?y } }", options), Rows({"g b", "g c"}));
    EXPECT_EQ(Ask(data, "SELECT ?y { :a :in ?y }", options), Rows());
    EXPECT_EQ(Ask(data, "SELECT ?y FROM :g FROM :h { :a :in ?y }", options), Rows({"b", "c", "d"}));
    EXPECT_EQ(Ask(data, "SELECT ?t { GRAPH :absent { :in a ?t } }", options), Rows());
    EXPECT_EQ(Ask(data, "SELECT ?g { GRAPH ?g { } }", options), Rows({"g", "h", "o"}));
    EXPECT_EQ(Ask(data, "SELECT ?y { :a :in ?y }",
                  {.shards = shards, .entailment = kOwl, .union_default_graph = true}),
              Rows({"b", "c", "d"}));
  }
}

TEST(InferenceTest, TheKeywordMergesAllGraphs) {
  const std::string query =
      "ENTAILMENT <http://www.w3.org/ns/entailment/RDFS> SELECT ?x { ?x a :Pet }";
  for (const size_t shards : kLayouts) {
    EXPECT_EQ(Ask(kPets, query, {.shards = shards, .entailment = kOwl}), Rows());
    EXPECT_EQ(Ask(kPets, query, {.shards = shards, .union_default_graph = true}), Rows({"tom"}));
  }
}

TEST(InferenceTest, TheQueryMayTurnItOff) {
  const BedOptions options{.entailment = kRdfs};
  EXPECT_EQ(Ask(kPets, "SELECT ?c FROM onto:explicit { :tom a ?c }", options), Rows({"Cat"}));
  EXPECT_EQ(Ask(kPets, "SELECT ?c { GRAPH onto:explicit { :tom a ?c } }", options), Rows({"Cat"}));
  EXPECT_EQ(
      Ask(kPets, "ENTAILMENT <http://www.w3.org/ns/entailment/Simple> SELECT ?c { :tom a ?c }",
          options),
      Rows({"Cat"}));
  EXPECT_EQ(Ask(kPets, "SELECT ?c { :tom a ?c }", options).size(), 3u);
  KnowledgeBed bed(Trig(kPets), {.entailment = kOwl});
  EXPECT_TRUE(
      absl::IsUnimplemented(bed.Select("SELECT * FROM onto:disable-sameAs { ?s ?p ?o }").status()));
}

TEST(InferenceTest, EachTripleCountsOnce) {
  const std::string data = StrCat(kPets, ":tom a :Pet . :ann :owns :tom .");
  EXPECT_EQ(Ask(data, "SELECT ?x { ?x a :Pet }", {.entailment = kRdfs}), Rows({"tom"}));
  ExpectKilled("inferred-twice", [&] {
    return Ask(data, "SELECT ?p { :tom ?p :Pet }", {.entailment = kRdfs}).size() == 1;
  });
  EXPECT_EQ(Ask(":g { :a :name 'A' } :h { :a :name 'A' }", "SELECT ?n { ?x :name ?n }",
                {.entailment = kRdfs, .union_default_graph = true}),
            Rows({"A"}));
}

TEST(InferenceTest, NothingFollowsFromADeletedAxiom) {
  ExpectKilled("schema-outlives-change", [] {
    CachingNode node;
    return node.Pets(kPets) == Rows({"tom"}) && node.Pets(":tom a :Cat .").empty();
  });
}

TEST(InferenceTest, NothingFollowsFromAHiddenQuad) {
  ExpectKilled("hidden-premise-used", [] {
    const std::string data = ":hidden { :Cat rdfs:subClassOf :Pet } :tom a :Cat .";
    CachingNode node;
    return node.Pets(data) == Rows({"tom"}) && node.Pets(data, "", /*hides_graph=*/true).empty();
  });
  for (const size_t shards : kLayouts) {
    const BedOptions options{
        .shards = shards, .hides_graph = true, .entailment = kOwl, .union_default_graph = true};
    EXPECT_EQ(Ask(StrCat(kPets, ":hidden { :ann :owns :rex . :tom owl:sameAs :max }"),
                  "SELECT ?x { ?x a :Pet }", options),
              Rows({"tom"}));
  }
}

TEST(InferenceTest, AVersionSparesTheReadingOnlyInItsScope) {
  CachingNode node;
  const Hash128 version = Fingerprint("one");
  EXPECT_EQ(node.Pets(kPets, version, "a"), Rows({"tom"}));
  EXPECT_EQ(node.Pets(":tom a :Cat .", version, "a"), Rows({"tom"}))
      << "the ontology is not read again";
  EXPECT_EQ(node.Pets(":tom a :Cat .", version, "b"), Rows());
  node.cache().Clear();
  EXPECT_EQ(node.Pets(":tom a :Cat .", version, "a"), Rows());
}

TEST(InferenceTest, AliasesAreFollowedToTheEnd) {
  const std::string data =
      ":a owl:sameAs :b . :c owl:sameAs :b . :mail a owl:InverseFunctionalProperty . :c :mail 'm' "
      ". :d :mail 'm' ; :age 41 .";
  for (const size_t shards : kLayouts) {
    ExpectKilled("same-as-one-step", [&] {
      return Ask(data, "SELECT ?n { :a :age ?n }", {.shards = shards, .entailment = kOwl}) ==
             Rows({"41"});
    });
  }
}

TEST(InferenceTest, EachLimitToOneValueMakesAliases) {
  for (const char* const limit : {"owl:maxCardinality '01'^^xsd:int", "owl:cardinality 1",
                                  "owl:allValuesFrom [ owl:oneOf ( :m ) ]"}) {
    const std::string data =
        StrCat(":x a [ owl:onProperty :p ; ", limit, " ] ; :p :a , :b . :b :age 41 .");
    EXPECT_EQ(Ask(data, "SELECT ?n { :a :age ?n }", {.entailment = kOwl}), Rows({"41"})) << limit;
  }
}

TEST(InferenceTest, AnAliasOfAClassJoinsItsAxioms) {
  EXPECT_EQ(Ask(":A rdfs:subClassOf :B . :B owl:sameAs :C . :C rdfs:subClassOf :D .",
                "SELECT ?c { :A rdfs:subClassOf ?c }", {.entailment = kOwl}),
            Rows({"B", "C", "D"}));
}

TEST(InferenceTest, AnAxiomFollowsFromTheFactsOfItsGraphAlone) {
  ExpectKilled("axiom-of-other-graph-used", [] {
    KnowledgeBed bed(Trig(":narrower rdfs:subPropertyOf rdfs:subClassOf . "
                          ":g { :Cat :narrower :Pet . :tom a :Cat } :h { :max a :Cat }"),
                     {.entailment = kRdfs});
    bed.limits().ontologies = OneVersion();
    return Sorted(bed.Select("SELECT ?x { GRAPH :g { ?x a :Pet } }")) == Rows({"tom"}) &&
           Sorted(bed.Select("SELECT ?x { GRAPH :h { ?x a :Pet } }")).empty();
  });
}

TEST(InferenceTest, ADerivedAxiomMayYieldFurtherAxioms) {
  const std::string data =
      ":below rdfs:subPropertyOf rdfs:subPropertyOf . :either :below owl:unionOf . "
      ":Pet :either ( :Cat :Dog ) . :tom a :Cat .";
  for (const size_t shards : kLayouts) {
    ExpectKilled("derived-axiom-derives-none", [&] {
      return Ask(data, "SELECT ?x { ?x a :Pet }", {.shards = shards, .entailment = kOwl}) ==
             Rows({"tom"});
    });
  }
}

TEST(InferenceTest, AnAliasOfTheVocabularyMakesAxioms) {
  const std::string data =
      ":Chained owl:sameAs :Other . :Other owl:sameAs owl:TransitiveProperty . :in a :Chained . "
      ":a :in :b . :b :in :c .";
  for (const size_t shards : kLayouts) {
    EXPECT_EQ(Ask(data, "SELECT ?y { { :in a owl:TransitiveProperty } UNION { :a :in ?y } }",
                  {.shards = shards, .entailment = kOwl}),
              Rows({"-", "b", "c"}));
  }
}

TEST(InferenceTest, AliasesOfValuesJoinTheRestrictionsOfAnAliasedClass) {
  const std::string data =
      ":sign a owl:ObjectProperty . :A owl:sameAs :B . :plus owl:sameAs :positive . :A "
      "rdfs:subClassOf [ owl:onProperty :sign ; owl:hasValue :plus ] . :C owl:equivalentClass [ "
      "owl:onProperty :sign ; owl:hasValue :positive ] .";
  EXPECT_EQ(Ask(data, "SELECT ?c { :B rdfs:subClassOf ?c FILTER(STRSTARTS(STR(?c), 'urn:')) }",
                {.entailment = kOwl}),
            Rows({"C"}));
}

TEST(InferenceTest, AFunctionalPropertyMakesAliasesThroughItsSubproperties) {
  ExpectKilled("stored-key-taken-for-unused", [] {
    return Ask(":has a owl:FunctionalProperty . :owns rdfs:subPropertyOf :has . :of owl:inverseOf "
               ":owns . :a :of :x . :b :of :x ; :age 41 .",
               "SELECT ?n { :a :age ?n }", {.entailment = kOwl}) == Rows({"41"});
  });
}

TEST(InferenceTest, MergedClassesKeepTheirOwnNamesAndNodes) {
  const std::string data =
      ":tag a owl:ObjectProperty . :A owl:equivalentClass :B . :C owl:equivalentClass :B . "
      ":p rdfs:range :C . :D rdfs:subClassOf _:r1 . :E owl:equivalentClass _:r2 . "
      ":F owl:intersectionOf ( _:r3 :B ) . _:r1 owl:onProperty :tag ; owl:hasValue :t . "
      "_:r2 owl:onProperty :tag ; owl:hasValue :t . _:r3 owl:onProperty :tag ; owl:hasValue :t ; "
      ":mark 3 . :x a :D . :y :p :x . :z a _:r3 .";
  const auto ask = [&](std::string_view query) { return Ask(data, query, {.entailment = kOwl}); };
  EXPECT_EQ(ask("SELECT ?c { :x a ?c FILTER(STRSTARTS(STR(?c), 'urn:')) }"),
            Rows({"A", "B", "C", "D", "E", "F"}));
  EXPECT_EQ(ask("SELECT (COUNT(*) AS ?n) { :x a ?c FILTER isBlank(?c) }"), Rows({"3"}));
  EXPECT_EQ(ask("SELECT ?x { ?x a :E }"), Rows({"x", "z"}));
  EXPECT_EQ(ask("SELECT ?c { :C owl:equivalentClass ?c }"), Rows({"A", "B", "C"}));
  EXPECT_EQ(ask("SELECT ?c { :p rdfs:range ?c }"), Rows({"A", "B", "C"}));
  EXPECT_EQ(ask("SELECT ?m { :F owl:intersectionOf/rdf:first ?r OPTIONAL { ?r :mark ?m } }"),
            Rows({"3"}));
  EXPECT_EQ(ask("SELECT ?c { :F owl:intersectionOf/rdf:rest/rdf:first ?c }"), Rows({"B"}));
  EXPECT_EQ(ask("SELECT (COUNT(*) AS ?n) { ?r a owl:Class ; owl:hasValue :t }"), Rows({"3"}));
}

TEST(InferenceTest, ContradictionsAreIgnoredAndLiteralsStayApart) {
  const std::string data =
      ":age a owl:FunctionalProperty . :a :age 1 , 2 ; a owl:Nothing . :b :size 1 .";
  EXPECT_EQ(Ask(data, "SELECT ?n { :b :size ?n }", {.entailment = kOwl}), Rows({"1"}));
}

TEST(InferenceTest, AListWithACycleEnds) {
  const std::string data = ":U owl:unionOf :l . :l rdf:first :A ; rdf:rest :l . :x a :A .";
  EXPECT_EQ(Ask(data, "SELECT ?x { ?x a :U }", {.entailment = kOwl}), Rows({"x"}));
}

TEST(InferenceTest, AnUpdateLocksThePremises) {
  for (const size_t shards : kLayouts) {
    const auto evaluate = [shards](std::string_view subject) {
      KnowledgeBed bed(Trig(kPets), {.shards = shards, .entailment = kRdfs});
      return bed.Evaluate(StrCat("INSERT { :log :saw 1 } WHERE { ", subject, " a :Pet }")).value();
    };
    EXPECT_EQ(evaluate(":tom").writes.inserts.size(), 1u);
    EXPECT_FALSE(Locks(evaluate(":tom"), ":rex :name 'Rex' ."));
    for (const char* const premise : {":tom a :Cat .", ":ontology { :Cat rdfs:subClassOf :Pet }",
                                      ":new { :eats rdfs:domain :Pet }"})
      ExpectKilled("premise-not-locked", [&] { return Locks(evaluate(":tom"), premise); });
    EXPECT_TRUE(Locks(evaluate(":unknown"), ":ann :owns :unknown ."));
  }
}

TEST(InferenceTest, AnOperationSeesTheAxiomsOfEarlierOnes) {
  for (const size_t shards : kLayouts) {
    KnowledgeBed bed(Trig(":tom a :Cat ."), {.shards = shards, .entailment = kRdfs});
    const auto effect = bed.Evaluate(
        "INSERT DATA { :Cat rdfs:subClassOf :Pet } ; INSERT { :tom :is ?c ; :tag [] } WHERE { :tom "
        "a ?c MINUS { GRAPH onto:explicit { :tom a ?c } } }");
    ASSERT_TRUE(effect.ok()) << effect.status();
    const std::vector<rdf::Quad>& inserts = effect->writes.inserts;
    for (const rdf::Quad& quad : Trig(":tom :is :Pet , rdfs:Resource ."))
      EXPECT_EQ(std::ranges::count(inserts, quad), 1);
    EXPECT_EQ(inserts.size(), 5u);
  }
}

std::string ManyPets(int count) {
  std::string data = StrCat(kPets,
                            ":chip a owl:InverseFunctionalProperty . :owns a owl:ObjectProperty , "
                            "owl:FunctionalProperty . ");
  for (int i = 0; i < count; ++i)
    StrAppend(&data, ":c", i, " a :Cat ; :chip ", i, " ; :likes :c", i + 1, " . :p", i, " :owns :c",
              i, " . ");
  return data;
}

TEST(InferenceTest, ALookUpReadsOnlyTheNeighbourhood) {
  const std::vector<rdf::Quad> quads = Trig(ManyPets(2000));
  for (const sparql::Entailment regime : {kRdfs, kOwl}) {
    KnowledgeBed bed(quads, {.shards = 5, .entailment = regime});
    EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :c7 a ?c FILTER(STRSTARTS(STR(?c), 'urn:')) }")),
              Rows({"Cat", "Pet"}));
    EXPECT_LT(bed.moved(), 100u);
  }
}

// schema.org has the first of these axioms, and OWL's own vocabulary has the next two.
TEST(InferenceTest, AnAxiomThatNoFactUsesLeavesALookUpSmall) {
  const std::vector<rdf::Quad> quads =
      Trig(ManyPets(2000) +
           ":kind rdfs:subPropertyOf rdf:type . owl:hasSelf rdfs:domain owl:Restriction . "
           "owl:sameAs rdfs:domain owl:Thing . :narrower rdfs:subPropertyOf rdfs:subClassOf . "
           ":c7 :kind :Tabby .");
  for (const sparql::Entailment regime : {kRdfs, kOwl}) {
    KnowledgeBed bed(quads, {.shards = 5, .entailment = regime});
    EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :c7 a ?c FILTER(STRSTARTS(STR(?c), 'urn:')) }")),
              Rows({"Cat", "Pet", "Tabby"}));
    EXPECT_LT(bed.moved(), 100u);
  }
}

TEST(InferenceTest, AnAxiomThatFollowsFromAFactLeavesALookUpSmall) {
  for (const char* const facts :
       {":narrower rdfs:subPropertyOf rdfs:subClassOf . :Pet :narrower :Z.",
        ":Pet owl:sameAs :Z ."}) {
    std::string data = StrCat(kPets, facts);
    for (int i = 0; i < 2000; ++i) StrAppend(&data, " :c", i, " a :Cat .");
    KnowledgeBed bed(Trig(data), {.shards = 5, .entailment = kOwl});
    EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :c7 a ?c }")), Rows({"Cat", "Pet", "Z"}));
    EXPECT_LT(bed.moved(), 100u);
  }
}

// The limits on memory leave room only for work that follows the answer.
TEST(InferenceTest, AskAndLimitDeriveNothingIfStoredTriplesAreEnough) {
  const std::string pets = ManyPets(5000);
  for (const size_t shards : kLayouts) {
    KnowledgeBed bed(Trig(pets + ":g { :tom a :Cat }"),
                     {.shards = shards, .memory_bytes_max = 2 << 20, .entailment = kRdfs});
    EXPECT_EQ(Sorted(bed.Select("SELECT * { ?s ?p ?o } LIMIT 10")).size(), 10u);
    EXPECT_EQ(Sorted(bed.Select("SELECT * { ?s a ?c } LIMIT 10")).size(), 10u);
    EXPECT_EQ(Sorted(bed.Select("SELECT * { GRAPH ?g { ?s ?p ?o } } LIMIT 1")).size(), 1u);
  }
}

TEST(InferenceTest, ALimitBeyondTheStoredTriplesGetsEachTripleOnce) {
  const std::string data = ManyPets(700) + ":c7 a :Pet . :g { :tom a :Cat , :Pet }";
  for (const size_t shards : kLayouts) {
    for (const char* const pattern : {"?s ?p ?o", "?s a :Pet", "GRAPH ?g { ?s a ?c }"}) {
      const std::string query = StrCat("SELECT * { ", pattern, " }");
      const BedOptions options{.shards = shards, .entailment = kRdfs};
      EXPECT_EQ(Ask(data, query + " LIMIT 100000", options), Ask(data, query, options)) << pattern;
    }
  }
}

// The filter seeks past the stored blank node, and so past all IRIs.
TEST(InferenceTest, ALimitAboveAFilterThatSeeksLosesNoDerivedTriple) {
  const std::string data = ":p rdfs:subPropertyOf :q . :a :p :b . :c :q [] , 1 .";
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    EXPECT_EQ(Ask(data, "SELECT ?o { ?s :q ?o FILTER(!isBlank(?o) && !isLiteral(?o)) } LIMIT 9",
                  {.seed = seed, .entailment = kRdfs}),
              Rows({"b"}));
  }
}

TEST(InferenceTest, AnEnumerationDoesNotMakeQueriesSeekAliases) {
  std::string data = StrCat(kPets, ":Day owl:oneOf ( :monday :tuesday ) . ");
  for (int i = 0; i < 5000; ++i) StrAppend(&data, ":p", i, " :owns :c", i, " . ");
  const BedOptions options{.memory_bytes_max = 1 << 20, .entailment = kOwl};
  EXPECT_EQ(Ask(data, "SELECT ?x { ?x a :Pet }", options).size(), 5001u);
  EXPECT_EQ(Ask(data, "SELECT ?x { :monday owl:sameAs ?x }", options), Rows({"monday"}));
}

TEST(InferenceTest, ManyAliasesAndLongChainsTakeLinearWork) {
  constexpr size_t kCount = 1000;
  std::string data = ":next a owl:TransitiveProperty . ";
  for (size_t i = 0; i < kCount; ++i)
    StrAppend(&data, ":a owl:sameAs :a", i, " . :a", i, " :label ", i, " . :n", i, " :next :n",
              i + 1, " . ");
  KnowledgeBed bed(Trig(data), {.memory_bytes_max = 8 << 20, .entailment = kOwl});
  EXPECT_EQ(Sorted(bed.Select("SELECT * { :a7 ?p ?o }")).size(), 2 * kCount + 1);
  EXPECT_EQ(Sorted(bed.Select("SELECT * { ?s :label 7 }")).size(), kCount + 1);
  EXPECT_EQ(Sorted(bed.Select("SELECT * { :n0 :next ?x }")).size(), kCount);
  EXPECT_EQ(Sorted(bed.Select("SELECT * { ?x :next :n1000 }")).size(), kCount);
}

TEST(InferenceTest, UnfoldedChainsFollowSubpropertiesAndInverses) {
  const std::string data =
      ":in a owl:TransitiveProperty ; owl:inverseOf :has . :under rdfs:subPropertyOf :in . "
      ":a :in :b . :c :has :b . :c :under :d . :d :in :b , 'x' .";
  ExpectKilled("chain-one-link", [&] {
    const BedOptions options{.entailment = kOwl};
    return Ask(data, "SELECT ?y { :a :in ?y }", options) == Rows({"b", "c", "d", "x"}) &&
           Ask(data, "SELECT ?x { ?x :in 'x' }", options) == Rows({"a", "b", "c", "d"}) &&
           Ask(data, "SELECT * { ?x :in ?y }", options).size() == 16;
  });
}

TEST(InferenceTest, ALiteralIsNotInverted) {
  const std::string data = ":p owl:inverseOf :q . :q owl:inverseOf :r . :a :p 'x' , :b .";
  ExpectKilled("literal-inverted-twice", [&] {
    return Ask(data, "SELECT ?y { :a :r ?y }", {.entailment = kOwl}) == Rows({"b"});
  });
}

constexpr std::string_view kReachesExit =
    "[ owl:onProperty :to ; owl:someValuesFrom :Safe ] rdfs:subClassOf :Safe . ";

// The test of :a meets :b first, whose only way leads back to :a.
TEST(InferenceTest, AClassThatRefersToItselfHasAllItsMembers) {
  const std::string data = StrCat(kReachesExit, ":a :to :b . :b :to :a . :a :to :z . :z a :Safe .");
  ExpectKilled("failure-in-cycle-remembered", [&] {
    bool is_right = true;
    for (uint64_t seed = 1; seed <= 8; ++seed) {
      is_right &= Ask(data, "SELECT ?x { ?x a :Safe }", {.seed = seed, .entailment = kOwl}) ==
                  Rows({"a", "b", "z"});
    }
    return is_right;
  });
}

TEST(InferenceTest, ADerivationTakesOverWhereJoinsRecurseDeeply) {
  std::string data = StrCat(kReachesExit, ":n500 a :Safe . ");
  for (int i = 0; i < 500; ++i) StrAppend(&data, ":n", i, " :to :n", i + 1, " . ");
  EXPECT_EQ(Ask(data, "SELECT ?x { ?x a :Safe }", {.entailment = kOwl}).size(), 501u);
  EXPECT_EQ(Ask(data, "SELECT ?y { :n0 a :Safe ; :to ?y }", {.entailment = kOwl}), Rows({"n1"}));
}

TEST(InferenceTest, AFewAliasesDoNotMakeAScanHoldItsStoredTriples) {
  std::string data = ":c7 owl:sameAs :other . ";
  for (int i = 0; i < 20000; ++i) StrAppend(&data, ":c", i, " :likes :c", i + 1, " . ");
  KnowledgeBed bed(Trig(data), {.memory_bytes_max = 1 << 20, .entailment = kOwl});
  EXPECT_EQ(Sorted(bed.Select("SELECT (COUNT(*) AS ?n) { ?c :likes ?d }")), Rows({"20002"}));
}

// The Relation Ontology has many such chains.
TEST(InferenceTest, AChainThroughAnUnusedPropertyIsNotFollowed) {
  std::string data =
      ":in a owl:TransitiveProperty ; owl:inverseOf :has ; owl:propertyChainAxiom ( :near :at ) . "
      ":near owl:propertyChainAxiom ( :in :has ) . ";
  for (int i = 1; i < 5000; ++i) StrAppend(&data, ":n", i, " :in :n", (i - 1) / 8, " . ");
  const std::string query = "SELECT ?y { :n100 :in ?y }";
  EXPECT_EQ(Ask(data, query, {.memory_bytes_max = 1 << 20, .entailment = kOwl}),
            Rows({"n0", "n1", "n12"}));
  EXPECT_EQ(Ask(data + ":n99 :at :z .", query, {.entailment = kOwl}),
            Rows({"n0", "n1", "n12", "z"}));
}

TEST(InferenceTest, ASearchFindsTheLiteralsOfAliases) {
  const std::string data = ":a :label 'red fox' ; owl:sameAs :b . :c :name 'fox hole' . ";
  const std::string query = "SELECT ?s { ?s <http://jena.apache.org/text#query> (:label 'fox') }";
  for (const size_t shards : kLayouts) {
    const BedOptions options{.shards = shards, .entailment = kOwl};
    EXPECT_EQ(Ask(data, query, options), Rows({"a", "b"}));
    for (const char* const axiom :
         {":name owl:sameAs :label .", ":name rdfs:subPropertyOf :label ."})
      EXPECT_EQ(Ask(data + axiom, query, options), Rows({"a", "b", "c"})) << axiom;
  }
}

TEST(InferenceTest, ThePlanNamesTheCostliestAxiomFirst) {
  std::string data = ":Cat rdfs:subClassOf :Pet . :owns rdfs:range :Pet . :tom a :Cat . ";
  for (int i = 0; i < 50; ++i) StrAppend(&data, ":ann :owns :c", i, " . ");
  KnowledgeBed bed(Trig(data), {.entailment = kRdfs});
  // The first query is rewritten. The view unfolds the second one, and derives the third.
  for (const char* const query :
       {"SELECT * { ?x a :Pet }", "SELECT * { :ann :owns ?y . ?x a :Pet }",
        "SELECT * { ?x a ?c }"}) {
    const std::string plan = bed.Explain(query).value();
    EXPECT_EQ(plan.find("axiom"),
              plan.find("axiom <urn:q:owns> <http://www.w3.org/2000/01/rdf-schema#range>"))
        << plan;
    EXPECT_NE(plan.find("axiom"), std::string::npos) << plan;
  }
}

TEST(InferenceTest, TheWorkCountsAgainstTheLimits) {
  const std::vector<rdf::Quad> quads = Trig(ManyPets(5000));
  KnowledgeBed bed(quads, {.memory_bytes_max = 1 << 20, .entailment = kRdfs});
  EXPECT_EQ(Sorted(bed.Select("SELECT ?p { ?p :owns :c7 . :c7 a :Pet }")), Rows({"p7"}));
  EXPECT_EQ(Sorted(bed.Select("SELECT (COUNT(*) AS ?n) { ?c :likes ?d }")), Rows({"5000"}))
      << "no rule derives it";
  EXPECT_EQ(Sorted(bed.Select("SELECT ?x { ?x a :Pet }")).size(), 5001u) << "it is unfolded";
  EXPECT_TRUE(absl::IsResourceExhausted(bed.Select("SELECT ?x { ?x a ?c }").status()));
  const std::atomic<bool> cancelled = true;
  bed.limits().cancelled = &cancelled;
  EXPECT_TRUE(absl::IsCancelled(bed.Select("SELECT ?c { :c7 a ?c }").status()));
}

TEST(ImplicitGraphTest, IsRefusedUnderInference) {
  const std::string_view query = "SELECT * FROM <http://www.ontotext.com/implicit> { ?s a :Pet }";
  EXPECT_TRUE(absl::IsUnimplemented(
      KnowledgeBed(Trig(kPets), {.entailment = kRdfs}).Select(query).status()));
  EXPECT_EQ(Ask(kPets, query, {}), Rows());
}

}  // namespace

}  // namespace quadraft::sim::oracle::inference
