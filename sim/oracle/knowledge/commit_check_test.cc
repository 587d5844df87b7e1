// Directed tests of the validation of an update.
#include <algorithm>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/search/definition.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/own_limit.h"
#include "sparql/testing/memory_view.h"

namespace quadraft::sim::oracle {
namespace {

using sparql::shacl::CommitVerdict;

std::string InRoot(std::string_view shapes) {
  return StrCat("<", sparql::shacl::kShapesRoot, "> { ", shapes, " } ");
}

const char* const kPersonShapes =
    ":S sh:targetClass :Person ; sh:property [ sh:path :age ; sh:maxCount 1 ] , "
    "[ sh:path :lives ; sh:class :City ; sh:node [ sh:property [ sh:path :zip ; sh:minCount 1 ] ] "
    "]";

StatusOr<CommitVerdict> Commit(std::string_view state, std::string_view inserts,
                               std::string_view deletes = "") {
  const txn::WriteSet writes{.deletes = Trig(deletes), .inserts = Trig(inserts)};
  return KnowledgeBed(Trig(state), {}).CheckCommit({.writes = writes});
}

std::string SummaryOf(const StatusOr<CommitVerdict>& verdict) {
  if (!verdict.ok()) return Message(verdict.status());
  return verdict->violations ? verdict->violations->summary : "conforms";
}

bool ReadsOnly(const CommitVerdict& verdict, std::string_view subject) {
  return std::ranges::all_of(verdict.reads, [subject](const txn::ReadPattern& read) {
    return read.subject && read.subject->value == subject;
  });
}

TEST(CommitCheckTest, TheSummaryNamesTheFirstResult) {
  EXPECT_EQ(SummaryOf(Commit(InRoot(kPersonShapes), ":a a :Person ; :age 1 , 2 .")),
            "<urn:q:a> at <urn:q:age>: The number of values must be at most 1.");
  EXPECT_EQ(SummaryOf(Commit(
                InRoot(":S sh:targetNode :a ; sh:class :C ; sh:message 'x\\ny'") + ":a a :C .", "",
                ":a a :C .")),
            "<urn:q:a>: x y");
}

TEST(CommitCheckTest, NegativeCountsAndEscapedQuotesAreWellFormed) {
  const auto summary = [](std::string_view constraint) {
    return SummaryOf(Commit(InRoot(StrCat(":S sh:targetClass :C ; sh:path :p ; ", constraint)),
                            ":a a :C ; :p 'x/y' ."));
  };
  EXPECT_EQ(summary("sh:minCount -1 ; sh:minLength -1"), "conforms");
  EXPECT_EQ(summary("sh:maxCount -1"), "<urn:q:a> at <urn:q:p>: Nothing is within the maximum -1.");
  EXPECT_NE(summary("sh:maxLength -1"), "conforms");
  EXPECT_EQ(summary(R"(sh:pattern '^x\\/y\\"?$')"), "conforms");
}

TEST(CommitCheckTest, AShapeBeyondALimitInvitesNoRetry) {
  const Status status =
      Commit("", InRoot(":S sh:targetNode :a ; sh:pattern '^.{1,2000}$'")).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(status.GetPayload(Absl(sparql::kHttpStatusPayload)), absl::Cord("422"));
}

TEST(CommitCheckTest, AnOwlClassTargetsItsInstancesOnceItsShapesAreStoredAgain) {
  const std::string shapes =
      ":C a owl:Class, sh:NodeShape ; sh:property :P . :P sh:path :p ; sh:minCount 1 .";
  const std::string axiom = InRoot("owl:Class rdfs:subClassOf rdfs:Class");
  const auto commit = [](const std::string& state, const std::string& inserts,
                         const std::string& deletes = "") {
    const txn::WriteSet writes{.deletes = Trig(deletes), .inserts = Trig(inserts)};
    return KnowledgeBed(Trig(state), {}).CheckCommit({.writes = writes, .strict = false}).value();
  };
  EXPECT_TRUE(commit(":a a :C .", InRoot(shapes)).violations);
  const CommitVerdict stored = commit(":a a :C ; :p 1 .", InRoot(shapes));
  EXPECT_TRUE(!stored.violations && stored.added == Trig(axiom));
  EXPECT_EQ(stored.warnings.size(), 1U);
  EXPECT_TRUE(commit(InRoot(shapes) + axiom, ":a a :C .").violations);
  // Replacing the shapes by the same ones deletes the axiom.
  EXPECT_TRUE(commit(InRoot(shapes) + axiom, "", axiom).added == Trig(axiom));
  EXPECT_TRUE(commit(":g { " + shapes + " }", InRoot(":d sh:shapesGraph :g")).added ==
              Trig(":g { owl:Class rdfs:subClassOf rdfs:Class }"));

  // An earlier release has stored these shapes, and invalid data.
  const std::string older = InRoot(shapes) + ":a a :C .";
  EXPECT_FALSE(commit(older, ":b a :C .").violations);
  EXPECT_TRUE(commit(older, InRoot(":P sh:maxCount 1")).violations);
  EXPECT_TRUE(Commit(older, InRoot(":P sh:maxCount 1")).value().added.empty());
}

TEST(CommitCheckTest, ConstraintsThatWouldHaveNoEffectAreRefusedWhenTheyAreStored) {
  const std::string prefixes =
      "PREFIX dash: <http://datashapes.org/dash#> PREFIX rsx: "
      "<http://rdf4j.org/shacl-extensions#> ";
  const auto status = [&](const std::string& state, const std::string& inserts) {
    const txn::WriteSet writes{.inserts = Trig(prefixes + inserts)};
    return KnowledgeBed(Trig(prefixes + state), {})
        .CheckCommit({.writes = writes, .strict = false})
        .status();
  };
  const std::string shape = ":S sh:targetClass :C ; sh:path :p ; sh:maxCount 1 ; dash:singleLine ";
  for (const std::string& shapes :
       {shape + "true", std::string("[] a rsx:DataAndShapesGraphLink")}) {
    EXPECT_TRUE(absl::IsUnimplemented(status("", InRoot(shapes)))) << shapes;
    // An earlier release has accepted them, and their dataset must not stop.
    EXPECT_EQ(status(InRoot(shapes), ":a a :C ; :p 1 ."), OkStatus());
    EXPECT_EQ(SummaryOf(Commit("", prefixes + InRoot(shapes))), "conforms");
  }
  EXPECT_EQ(status("", InRoot(shape + "false")), OkStatus());
  EXPECT_EQ(status("", InRoot(shape + "true . :K a sh:ConstraintComponent ; sh:parameter [ sh:path "
                                      "dash:singleLine ] ; sh:validator [ sh:ask 'ASK {}' ]")),
            OkStatus());
}

TEST(CommitCheckTest, ValidWritesOfOneSubjectReadNoOther) {
  const std::string state =
      InRoot(kPersonShapes) + ":a a :Person ; :lives :c . :c a :City ; :zip 1 .";
  EXPECT_TRUE(ReadsOnly(Commit(state, ":b a :Person ; :age 3 .").value(), "urn:q:b"));
  EXPECT_TRUE(ReadsOnly(Commit(state, ":a :age 3 .").value(), "urn:q:a"));
  // The referrers of a city matter only if it becomes invalid.
  EXPECT_TRUE(ReadsOnly(Commit(state, ":c :zip 2 ; a :City .", ":c :zip 1 .").value(), "urn:q:c"));
  EXPECT_NE(SummaryOf(Commit(state, "", ":c :zip 1 .")), "conforms");
  EXPECT_TRUE(Commit(state, ":a :other 3 .").value().reads.empty());
}

TEST(CommitCheckTest, ComputedPredicatesReadOtherSubjects) {
  const std::string geo = "PREFIX geo: <http://www.opengis.net/ont/geosparql#> ";
  const std::string inside = ":g geo:asWKT 'POINT(1 1)'^^geo:wktLiteral . ";
  const std::string data = geo + inside +
                           ":a a :C ; geo:hasGeometry :g ; :label 'red fox' . :zone geo:asWKT "
                           "'POLYGON((0 0,9 0,0 9,0 0))'^^geo:wktLiteral . ";
  const auto indexes = std::make_shared<search::IndexCatalog>(search::IndexCatalog{
      {{.name = "places", .kind = search::IndexKind::kGeo, .relations = true}}});
  const txn::WriteSet harmless{.inserts = Trig(":b a :D ; :label 'dog' . :a a :C .")};
  const txn::WriteSet harmful{.deletes = Trig(geo + inside), .inserts = Trig(":b :label 'fox' .")};
  for (const char* const required :
       {"geo:sfWithin <urn:q:zone>", "<http://jena.apache.org/spatial#nearby> (1 1 5)",
        "<http://jena.apache.org/text#query> (\"fox\" 1)"}) {
    for (const size_t shards : {0, 3}) {
      KnowledgeBed bed(Trig(data + InRoot(StrCat(":S sh:targetClass :C ; sh:sparql [ sh:select '",
                                                 geo, "SELECT $this { FILTER NOT EXISTS { $this ",
                                                 required, " } }' ]"))),
                       {.shards = shards});
      bed.limits().indexes = indexes;
      EXPECT_EQ(SummaryOf(bed.CheckCommit({.writes = harmless})), "conforms") << required;
      EXPECT_TRUE(bed.CheckCommit({.writes = harmful}).value().violations) << required;
    }
  }
  // A path of SHACL Core reads stored triples, whether or not its focus nodes are screened.
  for (const bool eager : {false, true}) {
    KnowledgeBed bed(Trig(data), {.eager = eager});
    bed.limits().indexes = indexes;
    EXPECT_GT(
        bed.Validate(Trig(geo + ":S sh:targetClass :C ; sh:path geo:sfWithin ; sh:minCount 1 ."))
            .value()
            .size(),
        2U);
  }
}

struct PlantedCase {
  const char* bug;
  const char* inserts;
  const char* deletes = "";
  const char* dropped = nullptr;
  bool is_batch = false;
};

// Each case is judged rightly, and wrongly with its bug.
TEST(CommitCheckTest, PlantedBugsChangeTheVerdict) {
  const std::string state =
      InRoot(kPersonShapes) +
      ":a a :Person ; :lives :c . :c :zip 1 . :g { :c a :City } :x :age 1 , 2 . :d :zip 2 .";
  const std::string new_target = InRoot(":S sh:targetNode :x");
  const PlantedCase cases[] = {
      {"batch-validated-together", ":a :lives :d . :d a :City .", "", nullptr, true},
      {"deletion-not-followed", "", ":c :zip 1 ."},
      {"drop-not-validated", "", "", "urn:q:g"},
      {"new-shapes-skip-old-data", new_target.c_str()},
      {"referrer-not-checked", "", ":g { :c a :City }"},
      {"validated-per-operation", ":c :zip 3 .", ":c :zip 1 ."},
  };
  for (const PlantedCase& one : cases) {
    const txn::WriteSet writes{.deletes = Trig(one.deletes), .inserts = Trig(one.inserts)};
    sparql::shacl::CommitToCheck commit{.writes = writes, .by_subject = one.is_batch};
    if (one.dropped != nullptr) commit.clear = {.graph = rdf::Term::Iri(one.dropped)};
    const auto passes = [&] {
      const CommitVerdict verdict = KnowledgeBed(Trig(state), {}).CheckCommit(commit).value();
      return !verdict.gave_up && !verdict.violations;
    };
    const bool is_valid = std::string_view(one.bug) == "validated-per-operation";
    EXPECT_EQ(passes(), is_valid) << one.bug;
    SetActiveMutants({one.bug});
    EXPECT_NE(passes(), is_valid) << one.bug;
    SetActiveMutants({});
  }
}

TEST(CommitCheckTest, NewShapesNeedMemoryForTheirTargetsAndNotForTheirTriples) {
  std::string data;
  for (int i = 0; i < 40'000; ++i) StrAppend(&data, ":s", i % 200, " :cites :s", i / 200, " . ");
  const txn::WriteSet writes{
      .inserts = Trig(InRoot(":S sh:targetSubjectsOf :cites ; sh:nodeKind sh:IRI"))};
  KnowledgeBed bed(Trig(data), {.memory_bytes_max = 512U << 10});
  EXPECT_EQ(SummaryOf(bed.CheckCommit({.writes = writes})), "conforms");
}

// The schema is read from another view, so the store has never seen the predicate.
TEST(CommitCheckTest, AnUnknownPredicateIsLocked) {
  const auto locks_age = [] {
    const auto shapes = sparql::MemoryView::Of(Trig(InRoot(kPersonShapes)));
    const auto schema = sparql::shacl::ReadSchema(*shapes, {}).value();
    const txn::WriteSet writes{.inserts = Trig(":a a :Person .")};
    const CommitVerdict verdict =
        CheckCommit(*schema, sparql::MemoryView::Of({}), {.writes = writes}, {}).value();
    const rdf::Quad rival = Trig(":a :age 1 .").front();
    return std::ranges::any_of(verdict.reads,
                               [&](const auto& read) { return read.Matches(rival); });
  };
  EXPECT_TRUE(locks_age());
  for (const char* const bug : {"unknown-term-not-locked", "validation-reads-not-locked"}) {
    SetActiveMutants({bug});
    EXPECT_FALSE(locks_age()) << bug;
    SetActiveMutants({});
  }
}

TEST(CommitCheckTest, ALinkAppliesShapesToOneGraph) {
  const std::string state =
      InRoot(
          ":g sh:shapesGraph :shapes . <http://rdf4j.org/schema/rdf4j#nil> sh:shapesGraph "
          ":shapes") +
      ":shapes { :S sh:targetSubjectsOf :age ; sh:class :Person } :h { :a a :Person }";
  EXPECT_EQ(SummaryOf(Commit(state, ":h { :b :age 1 }")), "conforms");
  EXPECT_NE(SummaryOf(Commit(state, ":g { :a :age 1 }")), "conforms");
  EXPECT_NE(SummaryOf(Commit(state, ":a :age 1 .")), "conforms");
  EXPECT_EQ(SummaryOf(Commit(state, ":g { :a :age 1 ; a :Person }")), "conforms");
}

TEST(CommitCheckTest, ShapesAndMergeableGraphsAreNoData) {
  const std::string shapes = ":S sh:targetSubjectsOf rdfs:label ; sh:class :C ; rdfs:label 'S'";
  EXPECT_EQ(SummaryOf(Commit("<urn:quadraft:merge:m> { :a rdfs:label 'a' }", InRoot(shapes))),
            "conforms");
  EXPECT_NE(SummaryOf(Commit("<urn:quadraft:merge:m> { :a a :C }" + InRoot(shapes),
                             ":a rdfs:label 'a' .")),
            "conforms");
}

TEST(CommitCheckTest, BadShapesAreRefusedAndCanBeMended) {
  const std::string recursive = InRoot(":S sh:targetNode :a ; sh:node :S");
  EXPECT_TRUE(absl::IsUnimplemented(Commit("", recursive).status()));
  EXPECT_TRUE(
      absl::IsInvalidArgument(Commit("", InRoot(":S sh:targetNode :a ; sh:minCount 1")).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(Commit("", InRoot(":g sh:shapesGraph 'text'")).status()));
  // The recovery of a shard may leave such shapes.
  EXPECT_NE(SummaryOf(Commit(recursive, ":a :p 1 .")).find("until the stored shapes are mended"),
            std::string::npos);
  EXPECT_EQ(SummaryOf(Commit(recursive, "", InRoot(":S sh:node :S"))), "conforms");
}

TEST(CommitCheckTest, ManyResultsAndReadsAreBounded) {
  const auto people = [](std::string_view ages) {
    std::string text;
    for (int i = 0; i < 1500; ++i) StrAppend(&text, ":p", i, " a :Person ; :age ", ages, " . ");
    return text;
  };
  CommitVerdict verdict = Commit(InRoot(kPersonShapes), people("1 , 2")).value();
  const sparql::shacl::Violations violations =
      verdict.violations.value_or(sparql::shacl::Violations());
  EXPECT_EQ(violations.fingerprints.size(), sparql::shacl::kReportedResultsMax);
  EXPECT_NE(violations.summary.find("one of more than 1000"), std::string::npos);
  EXPECT_NE(violations.report.find("#truncated> \"true\""), std::string::npos);
  verdict = Commit(InRoot(kPersonShapes), people("1")).value();
  EXPECT_LE(verdict.reads.size(), 3);
  EXPECT_TRUE(verdict.reads_only_written_subjects);
}

TEST(CommitCheckTest, AChangeOfTheHierarchyChecksTheInstances) {
  const std::string state = InRoot(kPersonShapes) +
                            ":a a :Child ; :age 1 , 2 . :b a :Person ; :lives :c . "
                            ":c a :Town ; :zip 1 . :Town rdfs:subClassOf :City .";
  EXPECT_NE(SummaryOf(Commit(state, ":Child rdfs:subClassOf :Person .")), "conforms");
  EXPECT_NE(SummaryOf(Commit(state, "", ":Town rdfs:subClassOf :City .")), "conforms");
  EXPECT_EQ(SummaryOf(Commit(state, ":Adult rdfs:subClassOf :Person .")), "conforms");
}

}  // namespace

}  // namespace quadraft::sim::oracle
