// The W3C's SHACL test suite.
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "core/rdf/isomorphism.h"
#include "core/rdf/syntax.h"
#include "gtest/gtest.h"
#include "sim/oracle/knowledge/knowledge_bed.h"
#include "sparql/shacl/paths.h"
#include "sparql/shacl/vocabulary.h"
#include "sparql/testing/w3c.h"

namespace quadraft::sim::oracle {
namespace {

namespace shacl = sparql::shacl;

rdf::Term Manifest(std::string_view name) {
  return rdf::Term::Iri(StrCat("http://www.w3.org/2001/sw/DataAccess/tests/test-manifest#", name));
}
rdf::Term Sht(std::string_view name) {
  return rdf::Term::Iri(StrCat("http://www.w3.org/ns/shacl-test#", name));
}

std::vector<rdf::Quad> ReadTurtle(const std::string& path) {
  return sparql::ParseRdf(sparql::ReadFile(path).value(), path, "file://" + path,
                          rdf::Term::DefaultGraph(), std::filesystem::path(path).stem())
      .value();
}

// Returns what the suite compares of a report. A path becomes its text.
std::vector<rdf::Quad> ComparedPart(const std::vector<rdf::Quad>& triples, bool with_messages) {
  const shacl::ShapesGraph graph(triples);
  std::vector<rdf::Quad> part;
  std::vector<std::string_view> properties = {"focusNode",      "resultPath",
                                              "resultSeverity", "sourceConstraintComponent",
                                              "sourceShape",    "value"};
  if (with_messages) properties.emplace_back("resultMessage");
  for (const rdf::Quad& triple : triples) {
    if (triple.predicate == shacl::Sh("conforms")) part.push_back(triple);
    if (triple.predicate != shacl::Sh("result")) continue;
    part.push_back(triple);
    for (const std::string_view name : properties) {
      for (rdf::Term value : graph.Objects(triple.object, shacl::Sh(name))) {
        if (name == "resultPath")
          value = rdf::Term::Literal(
              shacl::PathText(*shacl::ReadPath(graph, value).value(), shacl::Spell));
        part.push_back({triple.object, shacl::Sh(name), std::move(value), {}});
      }
    }
  }
  return part;
}

std::string TextOf(const std::vector<rdf::Quad>& triples) {
  std::string text;
  for (const rdf::Quad& triple : triples) rdf::AppendNQuad(&text, triple);
  return text;
}

// Returns false if the file has no case.
bool TryCase(const std::string& path, const BedOptions& options) {
  const std::vector<rdf::Quad> triples = ReadTurtle(path);
  const auto action = std::ranges::find(triples, Manifest("action"), &rdf::Quad::predicate);
  if (action == triples.end()) return false;
  SCOPED_TRACE(path);
  const shacl::ShapesGraph file(triples);
  const auto graph = [&](std::string_view role) {
    const std::string iri = file.Objects(action->object, Sht(role)).front().value;
    return ReadTurtle(iri.substr(std::string_view("file://").size()));
  };
  const auto report = KnowledgeBed(graph("dataGraph"), options).Validate(graph("shapesGraph"));
  if (file.Objects(action->subject, Manifest("result")).front() == Sht("Failure")) {
    EXPECT_FALSE(report.ok());
    return true;
  }
  EXPECT_EQ(report.status(), OkStatus());
  if (!report.ok()) return true;
  const bool with_messages = path.ends_with("message-001.ttl");
  const auto expected = ComparedPart(triples, with_messages);
  const auto actual = ComparedPart(*report, with_messages);
  EXPECT_TRUE(rdf::Isomorphic(expected, actual)) << TextOf(expected) << "but got\n"
                                                 << TextOf(actual);
  return true;
}

void TrySuite(BedOptions options) {
  const char* const shared = std::getenv("QUADRAFT_SHARED");
  const std::string folder = StrCat(shared == nullptr ? "" : shared, "/data/shacl-w3c");
  if (!std::filesystem::exists(folder)) GTEST_SKIP() << "QUADRAFT_SHARED has no data/shacl-w3c";
  std::set<std::string> paths;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.path().extension() == ".ttl") paths.insert(entry.path());
  }
  int cases = 0;
  for (const std::string& path : paths) {
    ++options.seed;
    cases += TryCase(path, options) ? 1 : 0;
  }
  EXPECT_GE(cases, 97);
}

TEST(ShaclSuiteTest, PassesInOneView) { TrySuite({}); }
TEST(ShaclSuiteTest, PassesInOneViewWithScreening) { TrySuite({.eager = true}); }
TEST(ShaclSuiteTest, PassesOverRemoteShards) { TrySuite({.shards = 12}); }
TEST(ShaclSuiteTest, PassesOverRemoteShardsWithScreening) {
  TrySuite({.shards = 5, .eager = true});
}

}  // namespace

}  // namespace quadraft::sim::oracle
