// Directed tests of what spares a query the derivation of triples: the rewriting for stored
// triples, the automata of chains, the ontology of remote shards, and the candidates for aliases.
#include <algorithm>
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "sim/oracle/knowledge/inference_testing.h"

namespace quadraft::sim::oracle::inference {
namespace {

using testing::HasSubstr;
using testing::Not;

std::shared_ptr<const sparql::OntologySource> OnlyACache() {
  return std::make_shared<const sparql::OntologySource>(
      sparql::OntologySource{.cache = std::make_shared<sparql::OntologyCache>()});
}

// With an even seed, all shards are remote.
Rows AskRemotely(std::string_view data, std::string_view query,
                 std::shared_ptr<const sparql::OntologySource> ontologies, bool hides = false) {
  KnowledgeBed bed(Trig(data), {.shards = 5, .seed = 2, .hides_graph = hides, .entailment = kOwl});
  bed.limits().ontologies = std::move(ontologies);
  return Sorted(bed.Select(query));
}

TEST(RewrittenInferenceTest, TheShardsCountTheirOwnMembers) {
  std::string data =
      ":Cat rdfs:subClassOf :Pet . :likes rdfs:domain :Pet . :chip a owl:FunctionalProperty . ";
  for (int i = 0; i < 2000; ++i) StrAppend(&data, ":c", i, " a :Cat ; :likes :c", i + 1, " . ");
  for (const char* const pattern : {"?x a :Pet", "?x :likes ?y", "?x a :Cat , :Pet"}) {
    KnowledgeBed bed(Trig(data), {.shards = 5, .seed = 2, .entailment = kOwl});
    bed.limits().ontologies = OnlyACache();
    EXPECT_EQ(Sorted(bed.Select(StrCat("SELECT (COUNT(*) AS ?n) { ", pattern, " }"))),
              Rows({"2000"}));
    EXPECT_LT(bed.moved(), 100u) << pattern;
  }
}

TEST(RewrittenInferenceTest, ALiteralIsInNoRange) {
  const std::string data = StrCat(kPets, ":ann :owns :rex , 'a bicycle' .");
  for (const size_t shards : kLayouts) {
    const BedOptions options{.shards = shards, .entailment = kOwl};
    ExpectKilled("literal-in-range", [&] {
      return Ask(data, "SELECT ?x { ?x a :Pet }", options) == Rows({"rex", "tom"});
    });
    ExpectKilled("literal-in-range", [&] {
      return Ask(data, "SELECT ?x { ?p :owns ?x . ?x a :Pet }", options) == Rows({"rex"});
    });
  }
}

TEST(RewrittenInferenceTest, AClassThatAnotherTripleImpliesIsNotRead) {
  const std::string data = StrCat(kPets, ":ann :owns :rex ; :feeds :tom , :bob .");
  KnowledgeBed bed(Trig(data), {.entailment = kOwl});
  EXPECT_THAT(bed.Explain("SELECT * { ?p :feeds ?x . ?x a :Pet }").value(), HasSubstr("#type"));
  EXPECT_THAT(bed.Explain("SELECT * { ?p :owns ?x . ?x a :Pet }").value(), Not(HasSubstr("#type")));
  ExpectKilled("class-implied-by-other-term", [&] {
    return Sorted(bed.Select("SELECT ?y { ?p :owns ?x ; :feeds ?y . ?y a :Pet }")) == Rows({"tom"});
  });
}

TEST(RewrittenInferenceTest, OneOfTwoEquivalentClassesIsStillTested) {
  EXPECT_EQ(Ask(":A owl:equivalentClass :B . :a a :A ; :p 1 . :c :p 2 .",
                "SELECT ?x { ?x a :A , :B ; :p ?n }", {.entailment = kOwl}),
            Rows({"a"}));
}

TEST(RewrittenInferenceTest, EachGraphHasItsOwnMembers) {
  const std::string data =
      StrCat(kPets,
             ":g { :tom a :Cat , :Pet ; :age 3 } :h { :ann :owns :tom . :rex :age 5 } :i { :rex a "
             ":Cat }");
  for (const size_t shards : kLayouts) {
    const BedOptions options{.shards = shards, .entailment = kOwl};
    EXPECT_EQ(Ask(data, "SELECT ?g ?x { GRAPH ?g { ?x a :Pet } }", options),
              Rows({"g tom", "h tom", "i rex"}));
    EXPECT_EQ(Ask(data, "SELECT ?g ?n { GRAPH ?g { ?x a :Pet ; :age ?n } }", options),
              Rows({"g 3"}));
    EXPECT_EQ(Ask(data, "SELECT ?x FROM NAMED :i { GRAPH ?g { ?x a :Pet } }", options),
              Rows({"rex"}));
  }
}

TEST(RewrittenInferenceTest, AClassWithoutAxiomsHasTheMembersOfASubpropertyOfType) {
  EXPECT_EQ(
      Ask(":kind rdfs:subPropertyOf rdf:type . :a :kind :Tabby . :b a :Tabby ; :kind :Tabby .",
          "SELECT ?x { ?x a :Tabby }", {.entailment = kOwl}),
      Rows({"a", "b"}));
}

TEST(RewrittenInferenceTest, ATransitivePropertyBecomesAPathUnlessItHasAnInverse) {
  const std::string data =
      ":in a owl:TransitiveProperty . :under rdfs:subPropertyOf :in . :a :in :b , 'x' . :b :under "
      ":c . :d :has 'x' . ";
  KnowledgeBed bed(Trig(data), {.entailment = kOwl});
  EXPECT_EQ(Sorted(bed.Select("SELECT ?x { ?x :in :c }")), Rows({"a", "b"}));
  EXPECT_THAT(bed.Explain("SELECT ?x { ?x :in :c }").value(), HasSubstr("path"));
  EXPECT_EQ(Ask(data + ":has owl:inverseOf :in .", "SELECT ?x { ?x :in :d }", {.entailment = kOwl}),
            Rows());
}

TEST(RewrittenInferenceTest, AnAxiomAboutASearchMeansItsStoredTriples) {
  EXPECT_EQ(Ask("<http://jena.apache.org/text#query> rdfs:domain :Pet . :tom a :Pet .",
                "SELECT ?x { ?x a :Pet }", {.entailment = kOwl}),
            Rows({"tom"}));
}

constexpr std::string_view kOccursIn =
    ":in a owl:TransitiveProperty ; owl:inverseOf :has . :at owl:propertyChainAxiom ( :at :in ) , "
    "( :during :at ) . :overlaps owl:propertyChainAxiom ( :has :in ) ; a owl:SymmetricProperty . ";

TEST(PropertyAutomatonTest, FollowsChainsThatBeginOrEndWithTheirProperty) {
  const std::string data =
      StrCat(kOccursIn,
             ":e :during :f . :f :during :g . :g :at :a . :b :has :a . :b :in 'x' . :c :has 'x' "
             ". :z :in :g . :a :during :y .");
  for (const size_t shards : kLayouts) {
    const BedOptions options{.shards = shards, .entailment = kOwl};
    SCOPED_TRACE(shards);
    ExpectKilled("chain-loops-at-wrong-end", [&] {
      return Ask(data, "SELECT ?y { :e :at ?y }", options) == Rows({"a", "b", "x"}) &&
             Ask(data, "SELECT ?x { ?x :at 'x' }", options) == Rows({"e", "f", "g"});
    });
    EXPECT_EQ(Ask(data, "SELECT * { ?x :at ?y }", options).size(), 9u);
  }
}

TEST(PropertyAutomatonTest, LeavesIrregularChainsToTheRules) {
  EXPECT_EQ(
      Ask(":p owl:propertyChainAxiom ( :l :p :r ) . :a :l :b . :b :l :c . :c :p :d . :d :r :e "
          ". :e :r :f . :f :r :g .",
          "SELECT ?y { :a :p ?y }", {.entailment = kOwl}),
      Rows({"f"}));
}

// The limit on memory leaves no room for the pairs of all nodes on the way.
TEST(PropertyAutomatonTest, TakesLinearWork) {
  constexpr size_t kCount = 1000;
  std::string data = StrCat(kOccursIn, ":e", kCount, " :at :n0 . ");
  for (size_t i = 0; i < kCount; ++i)
    StrAppend(&data, ":e", i, " :during :e", i + 1, " . :n", i, " :in :n", i + 1, " . ");
  KnowledgeBed bed(Trig(data), {.memory_bytes_max = 2 << 20, .entailment = kOwl});
  EXPECT_EQ(Sorted(bed.Select("SELECT * { :e0 :at ?y }")).size(), kCount + 1);
  EXPECT_EQ(Sorted(bed.Select("SELECT * { ?x :at :n1000 }")).size(), kCount + 1);
  EXPECT_EQ(Sorted(bed.Select("SELECT * { :n500 :overlaps ?y }")).size(), kCount);
}

TEST(RemoteOntologyTest, IsReadOnceForEachVersion) {
  std::string data = kPets;
  for (int i = 0; i < 500; ++i) StrAppend(&data, ":C", i, " rdfs:subClassOf :D", i, " . ");
  KnowledgeBed bed(Trig(data), {.shards = 5, .seed = 2, .entailment = kOwl});
  bed.limits().ontologies = OnlyACache();
  EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :tom a ?c }")), Rows({"Cat", "Pet"}));
  const uint64_t first = bed.moved();
  EXPECT_GT(first, 500u);
  EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :tom a ?c }")), Rows({"Cat", "Pet"}));
  EXPECT_LT(bed.moved() - first, 10u);
}

TEST(RemoteOntologyTest, FollowsWritesAndRights) {
  constexpr std::string_view kQuery = "SELECT ?x { ?x a :Pet }";
  ExpectKilled("ontology-outlives-remote-write", [&] {
    const auto cache = OnlyACache();
    return AskRemotely(kPets, kQuery, cache) == Rows({"tom"}) &&
           AskRemotely(":tom a :Cat .", kQuery, cache).empty();
  });
  const auto cache = OnlyACache();
  constexpr std::string_view kHidden = ":hidden { :Cat rdfs:subClassOf :Pet } :tom a :Cat .";
  EXPECT_EQ(AskRemotely(kHidden, kQuery, cache), Rows({"tom"}));
  EXPECT_EQ(AskRemotely(kHidden, kQuery, cache, /*hides=*/true), Rows());
}

TEST(RemoteOntologyTest, IsKeptOnlyFromARunThatCounts) {
  ExpectKilled("ontology-of-missed-run-kept", [] {
    return AskRemotely(":has a owl:FunctionalProperty . :x :has :a , :b . :b :age 41 .",
                       "SELECT ?n { :a :age ?n }", OnlyACache()) == Rows({"41"});
  });
}

TEST(RemoteOntologyTest, PagesFitTogetherWhetherItIsCachedOrNot) {
  std::string data = ":p rdfs:domain :C . :hidden { :secret a :D } ";
  for (int i = 0; i < 40; ++i) StrAppend(&data, ":s", i, " :p :o ; a :D", i % 3, " . ");
  for (const uint64_t seed : {1, 2, 4, 7}) {
    for (const char* const pattern : {"?s a ?t", "?s :p :o ; a ?t"}) {
      KnowledgeBed bed(Trig(data), {.shards = 5,
                                    .seed = seed,
                                    .hides_graph = true,
                                    .entailment = kRdfs,
                                    .union_default_graph = true});
      const std::string query = StrCat("SELECT * { ", pattern, " }");
      const Rows all = Sorted(bed.Select(query));
      Rows pages;
      for (size_t offset = 0; offset < all.size(); offset += 7) {
        if (offset % 3 == 0) bed.limits().ontologies = OnlyACache();
        pages.append_range(bed.Select(StrCat(query, " LIMIT 7 OFFSET ", offset)).value());
      }
      EXPECT_EQ(Sorted(pages), all) << pattern << ", seed " << seed;
    }
  }
}

// The limit on memory leaves no room for seeking the aliases of all parts.
TEST(UnusedKeysTest, CostAnUpdateOnlyTheirLock) {
  std::string data = ":in a owl:TransitiveProperty . :id a owl:InverseFunctionalProperty . ";
  for (int i = 0; i < 3000; ++i) StrAppend(&data, ":n", i, " :in :n", i + 1, " . ");
  const auto locks_predicate = [](const sparql::UpdateEffect& effect) {
    return std::ranges::any_of(effect.reads, [](const txn::ReadPattern& read) {
      return !read.subject && !read.object && read.predicate == rdf::Term::Iri("urn:q:id");
    });
  };
  constexpr std::string_view kUpdate = "INSERT { :log :saw ?y } WHERE { :n2990 :in ?y }";
  for (const size_t shards : kLayouts) {
    KnowledgeBed bed(Trig(data), {.shards = shards, .entailment = kOwl});
    const sparql::UpdateEffect effect = bed.Evaluate(kUpdate).value();
    EXPECT_EQ(effect.writes.inserts.size(), 10u);
    EXPECT_TRUE(locks_predicate(effect));
  }
  KnowledgeBed small(Trig(data), {.memory_bytes_max = 2 << 20, .entailment = kOwl});
  EXPECT_TRUE(small.Evaluate("INSERT {} WHERE { ?x :in :n3000 }").ok());
  KnowledgeBed used(Trig(data + ":a :id 1 . :b :id 2 . :c :id 3 ."), {.entailment = kOwl});
  EXPECT_FALSE(locks_predicate(used.Evaluate(kUpdate).value()));
}

TEST(AliasCandidatesTest, IncludeTheValuesThatOnlyAxiomsName) {
  ExpectKilled("value-of-axiom-has-no-alias", [] {
    return Ask(":sign a owl:FunctionalProperty . :A rdfs:subClassOf [ owl:onProperty :sign ; "
               "owl:hasValue :plus ] . :B rdfs:subClassOf [ owl:onProperty :sign ; owl:hasValue "
               ":positive ] . :x a :A , :B . :positive :age 41 .",
               "SELECT ?n { :plus :age ?n }", {.entailment = kOwl}) == Rows({"41"});
  });
}

TEST(AliasCandidatesTest, AreUnknownIfAClassOrTheAliasOfAKeyMakesAliases) {
  for (const char* const facts :
       {":One rdfs:subClassOf [ owl:onProperty :id ; owl:hasValue 1 ] . :a a :One . :b a :One .",
        ":id owl:sameAs :code . :a :code 1 . :b :code 1 ."}) {
    EXPECT_EQ(Ask(StrCat(":id a owl:InverseFunctionalProperty . :b :age 41 . ", facts),
                  "SELECT ?n { :a :age ?n }", {.entailment = kOwl}),
              Rows({"41"}))
        << facts;
  }
}

// The limit on memory leaves no room for a goal for each functional property.
TEST(AliasCandidatesTest, SpareALookUpThePropertiesOfOtherTerms) {
  std::string data = StrCat(kPets, ":v0 :age 41 . :unit :p0 :other . ");
  for (int i = 0; i < 500; ++i)
    StrAppend(&data, ":p", i, " a owl:FunctionalProperty . :unit :p", i, " :v", i, " . ");
  KnowledgeBed bed(Trig(data), {.entailment = kOwl});
  bed.limits().ontologies = OneVersion();
  EXPECT_EQ(Sorted(bed.Select("SELECT ?n { :other :age ?n }")), Rows({"41"}));
  bed.limits().memory_bytes_max = 256 << 10;
  EXPECT_EQ(Sorted(bed.Select("SELECT ?c { :tom a ?c }")), Rows({"Cat", "Pet"}));
}

}  // namespace

}  // namespace quadraft::sim::oracle::inference
