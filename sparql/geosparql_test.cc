// GeoSPARQL's functions and aggregates, from the text of a query to its answer. Each line of
// testdata/geosparql.txt has one of these forms:
//
//   geof:dimension("POINT(1 2)"^^w:) => 0      The lexical form of the result, or "error".
//   geof:metricLength(...) ~> 111319.49        A number, to within a relative 1e-6.
#include <algorithm>
#include <cmath>
#include <fstream>
#include <string>
#include <vector>

#include "core/geo/geometry.h"
#include "gtest/gtest.h"
#include "sparql/engine.h"
#include "sparql/own_limit.h"
#include "sparql/parser/parser.h"
#include "sparql/results/result_reader.h"
#include "sparql/testing/memory_view.h"
#include "sparql/testing/whole_answer.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kGeoPrologue =
    "PREFIX geof: <http://www.opengis.net/def/function/geosparql/> "
    "PREFIX uom: <http://www.opengis.net/def/uom/OGC/1.0/> "
    "PREFIX unit: <http://qudt.org/vocab/unit/> "
    "PREFIX xsd: <http://www.w3.org/2001/XMLSchema#> "
    "PREFIX w: <http://www.opengis.net/ont/geosparql#wktLiteral> "
    "PREFIX j: <http://www.opengis.net/ont/geosparql#geoJSONLiteral> "
    "PREFIX g: <http://www.opengis.net/ont/geosparql#gmlLiteral> "
    "PREFIX k: <http://www.opengis.net/ont/geosparql#kmlLiteral> ";

// Returns the lexical forms in the first column, joined by " | ".
StatusOr<std::string> GeoAnswer(std::string_view text) {
  QR_ASSIGN_OR_RETURN(Query query, ParseQuery(StrCat(kGeoPrologue, text), {}));
  QR_ASSIGN_OR_RETURN(
      const std::string xml,
      WholeAnswer(StartQuery(std::move(query), MemoryView::Of({}), ResultFormat::kXml, {})));
  std::string answer;
  QR_ASSIGN_OR_RETURN(const Results result, ReadXmlResults(xml));
  for (const auto& row : result.rows) {
    StrAppend(&answer, answer.empty() ? "" : " | ", row[0] ? row[0]->value : "error");
  }
  return answer;
}

std::string GeoText(std::string_view text) {
  const StatusOr<std::string> answer = GeoAnswer(text);
  return answer.ok() ? *answer : ToString(answer.status());
}

std::string GeoOver(std::string_view call, const std::vector<std::string>& geometries) {
  std::string values;
  for (const std::string& geometry : geometries) StrAppend(&values, " '", geometry, "'^^w:");
  return GeoText(StrCat("SELECT (", call, " AS ?x) { VALUES ?v {", values, " } }"));
}

TEST(GeoSparqlTest, Functions) {
  std::ifstream file("sparql/testdata/geosparql.txt");
  int cases = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.empty() || line.starts_with('#')) continue;
    ++cases;
    const size_t arrow = std::min(line.find(" => "), line.find(" ~> "));
    const std::string expected = line.substr(arrow + 4);
    const std::string actual = GeoText(StrCat("SELECT (", line.substr(0, arrow), " AS ?x) {}"));
    if (line[arrow + 1] == '=') {
      EXPECT_EQ(actual, expected) << line;
    } else {
      const double wanted = std::stod(expected);
      EXPECT_NEAR(std::strtod(actual.c_str(), nullptr), wanted, 1e-6 * std::fabs(wanted)) << line;
    }
  }
  EXPECT_GT(cases, 100);
}

TEST(GeoSparqlTest, KeptGeometriesAreNotConfused) {
  std::vector<std::string> points(300);
  for (size_t i = 0; i < points.size(); ++i) points[i] = StrCat("POINT(", i % 20, " ", i / 20, ")");
  EXPECT_EQ(GeoOver("SUM(IF(geof:sfWithin(?v, 'POLYGON((0 0,9 0,0 9,0 0))'^^w:), 1, 0))", points),
            "28");
  EXPECT_EQ(GeoOver("SUM(IF(geof:sfEquals(geof:asGML(?v), geof:centroid(?v)), 1, 0))", points),
            "300");
}

TEST(GeoSparqlTest, Aggregates) {
  const std::vector<std::string> corners = {"POINT(0 0)", "POINT(4 0)", "POINT(4 0)", "POINT(2 3)"};
  EXPECT_EQ(GeoOver("geof:aggBoundingBox(?v)", corners), "POLYGON((0 0,4 0,4 3,0 3,0 0))");
  EXPECT_EQ(GeoOver("geof:aggUnion(?v)", corners), "MULTIPOINT((0 0),(2 3),(4 0))");
  EXPECT_EQ(GeoOver("geof:aggCentroid(?v)", corners), "POINT(2.5 0.75)");
  EXPECT_EQ(GeoOver("geof:aggCentroid(DISTINCT ?v)", corners), "POINT(2 1)");
  EXPECT_EQ(GeoOver("geof:area(geof:aggConvexHull(?v), uom:degree)", corners), "6.0E0");
  EXPECT_EQ(GeoOver("geof:area(geof:aggConcaveHull(?v, 0.2), uom:degree)", corners), "6.0E0");
  EXPECT_EQ(GeoOver("geof:sfWithin(geof:aggUnion(?v), geof:aggBoundingCircle(?v))", corners),
            "true");
  EXPECT_EQ(GeoOver("geof:aggCentroid(?v)", {"POINT(9 9)", "POLYGON((0 0,2 0,2 2,0 2,0 0))"}),
            "POINT(1 1)");
  EXPECT_EQ(GeoOver("geof:aggUnion(?v)", {}), "GEOMETRYCOLLECTION EMPTY");
  EXPECT_EQ(GeoOver("geof:aggUnion(?v)", {"POINT(0 0)", "POINT(0"}), "error");
  EXPECT_EQ(GeoOver("geof:aggUnion(?v)", {"POINT(0 0)", "<urn:other> POINT(0 0)"}), "error");
  EXPECT_EQ(GeoOver("geof:aggConcaveHull(?v, geof:minX(?v) / 4)", corners), "error");
  EXPECT_EQ(
      GeoText("SELECT (geof:aggBoundingBox(?v) AS ?x) { VALUES (?g ?v) { (1 'POINT(0 0)'^^w:) "
              "(2 7) (3 UNDEF) (1 'POINT(0 1)'^^w:) (4 'POINT(5 5)'^^w:) } } "
              "GROUP BY ?g ORDER BY ?g"),
      "LINESTRING(0 0,0 1) | error | error | POINT(5 5)");
}

TEST(GeoSparqlTest, AggregatesDoNotDependOnTheOrderOfRows) {
  for (const char* const name :
       {"Union", "BoundingBox", "BoundingCircle", "Centroid", "ConvexHull", "ConcaveHull"}) {
    std::vector<std::string> areas = {
        "<http://www.opengis.net/def/crs/EPSG/0/4326> POLYGON((0.1 0,3 0.3,1 2.7,0.1 0))",
        "POLYGON((0 0.2,2.9 1.1,0.7 3,0 0.2))", "POLYGON((1 1,4.3 1.7,2 5.1,1 1))"};
    const std::string call = StrCat("geof:agg", name, "(?v)"), first = GeoOver(call, areas);
    EXPECT_TRUE(first.ends_with(')')) << first;
    while (std::ranges::next_permutation(areas).found) EXPECT_EQ(GeoOver(call, areas), first);
  }
}

TEST(GeoSparqlTest, TooManyVerticesEndTheQuery) {
  std::string line = "LINESTRING(0 0";
  for (size_t i = 0; i < geo::kConstructionVerticesMax; ++i) line += ",1 1";
  const Status status =
      GeoAnswer(StrCat("SELECT (geof:metricBuffer('", line, ")'^^w:, 1) AS ?x) {}")).status();
  EXPECT_EQ(status, OverOwnLimit("a buffer involves more than 250000 vertices; simplify the "
                                 "geometries or divide them into parts"));
}

}  // namespace

}  // namespace quadraft::sparql
