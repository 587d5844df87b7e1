// Runs the queries of the GeoSPARQL Compliance Benchmark through the engine. The benchmark is under
// the GPL, so its files are read from the folder data/geosparql in QUADRAFT_SHARED.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "core/geo/literal.h"
#include "core/geo/relations.h"
#include "core/search/definition.h"
#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/functions/value.h"
#include "sparql/results/result_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/w3c.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

// The expected answers of these queries contradict the standard or the ellipsoid.
constexpr std::string_view kDisputedQueries[] = {"r19-1-1", "r19-1-2", "r19-1-3", "r19-2-1",
                                                 "r19-2-2", "r28-3",   "r29-5",   "r29-6",
                                                 "r30-5",   "r30-6",   "r30-7"};
constexpr size_t kUndisputedQueries = 154;

std::string Trimmed(std::string text) {
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  return text.erase(0, text.find_first_not_of(" \t\r\n"));
}

// Geometries are compared as sets of points, and numbers and booleans by value.
bool SameGeoTerm(const rdf::Term& expected, const rdf::Term& actual) {
  if (expected.kind != actual.kind || expected.datatype != actual.datatype) return false;
  if (Trimmed(expected.value) == Trimmed(actual.value)) return true;
  if (!geo::FormatOfDatatype(expected.datatype)) {
    return ValuesEqual(ValueFromTerm(expected), ValueFromTerm(actual)) == true;
  }
  auto first = geo::ParseTerm(rdf::TermView::Of(expected));
  auto second = geo::ParseTerm(rdf::TermView::Of(actual));
  if (!first.ok() || !second.ok()) return false;
  geo::Figure a(*std::move(first)), b(*std::move(second));
  return geo::Holds(*geo::FindRelation("sfEquals"), a, b).value_or(false);
}

bool SameGeoRows(const Results& expected, const Results& actual, bool ordered) {
  const auto same = [](const auto& a, const auto& b) {
    return std::ranges::equal(
        a, b, [](const auto& x, const auto& y) { return x && y ? SameGeoTerm(*x, *y) : x == y; });
  };
  return ordered ? std::ranges::equal(expected.rows, actual.rows, same)
                 : std::ranges::is_permutation(expected.rows, actual.rows, same);
}

StatusOr<std::string> ComplianceAnswer(const std::string& text, int requirement,
                                       std::shared_ptr<const store::ReadView> view) {
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(text, {}));
  if (requirement >= 25 && requirement <= 27) query.entailment = Entailment::kRdfs;
  QueryLimits limits;
  // The earlier requirements ask for the relations as they are stored.
  limits.indexes = std::make_shared<search::IndexCatalog>(search::IndexCatalog{
      {{.name = "places", .kind = search::IndexKind::kGeo, .relations = requirement >= 28}}});
  return WholeAnswer(StartQuery(std::move(query), std::move(view), ResultFormat::kXml, limits));
}

// Succeeds if the answer equals the expected one or one of its alternatives.
Status CheckCompliance(const std::string& root, const std::string& name,
                       std::shared_ptr<const store::ReadView> view) {
  QR_ASSIGN_OR_RETURN(const std::string text,
                      ReadFile(StrCat(root, "queries/query-", name, ".rq")));
  QR_ASSIGN_OR_RETURN(const std::string answer,
                      ComplianceAnswer(text, std::stoi(name.substr(1)), std::move(view)));
  QR_ASSIGN_OR_RETURN(const Results actual, ReadXmlResults(answer));
  for (int number = 0;; ++number) {
    const StatusOr<std::string> file = ReadFile(StrCat(
        root, "answers/query-", name, number == 0 ? "" : StrCat("-alternative-", number), ".srx"));
    if (!file.ok()) return Internal("no expected answer equals ", answer);
    QR_ASSIGN_OR_RETURN(const Results expected, ReadXmlResults(*file));
    if (SameGeoRows(expected, actual, text.find("ORDER BY") != std::string::npos))
      return OkStatus();
  }
}

TEST(GeoSparqlComplianceTest, UndisputedQueriesPass) {
  const char* const shared = std::getenv("QUADRAFT_SHARED");
  const std::string root = StrCat(shared == nullptr ? "" : shared, "/data/geosparql/");
  const StatusOr<std::string> data = ReadFile(root + "dataset.rdf");
  if (shared == nullptr || !data.ok()) {
    GTEST_SKIP() << "skipped: QUADRAFT_SHARED names no folder with data/geosparql";
  }
  const auto quads = ParseRdf(*data, "dataset.rdf", "http://example.org/", {}, "b");
  ASSERT_TRUE(quads.ok()) << ToString(quads.status());
  const auto view = MemoryView::Of(*quads);
  std::set<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(root + "queries")) {
    names.insert(file.path().stem().string().substr(std::string_view("query-").size()));
  }
  for (const std::string_view name : kDisputedQueries) names.erase(std::string(name));
  EXPECT_GE(names.size(), kUndisputedQueries);
  for (const std::string& name : names) {
    EXPECT_EQ(ToString(CheckCompliance(root, name, view)), "OK") << name;
  }
}

}  // namespace

}  // namespace quadraft::sparql
