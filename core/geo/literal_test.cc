#include "core/geo/literal.h"

#include <string>

#include "core/geo/testing/random_shapes.h"
#include "gtest/gtest.h"

namespace quadraft::geo {
namespace {

// Returns the literal as WKT, or the message of the error.
std::string AsWkt(std::string_view text, Format format = Format::kWkt) {
  StatusOr<Geometry> geometry = ParseLiteral(text, format);
  if (!geometry.ok()) return Message(geometry.status());
  geometry->notation.format = Format::kWkt;
  return WriteLiteral(*geometry).value();
}

void ExpectMalformed(Format format, std::initializer_list<std::string_view> texts) {
  for (const std::string_view text : texts) {
    EXPECT_TRUE(absl::IsInvalidArgument(ParseLiteral(text, format).status())) << text;
  }
}

TEST(LiteralTest, ReadsWkt) {
  EXPECT_EQ(AsWkt("\n Point ( +1.50 -.2e1 )\n"), "POINT(1.5 -2)");
  EXPECT_EQ(AsWkt(" "), "GEOMETRYCOLLECTION EMPTY");
  EXPECT_EQ(AsWkt("<urn:s>"), "<urn:s> GEOMETRYCOLLECTION EMPTY");
  EXPECT_EQ(AsWkt("pointz(1 2 3)"), "POINT Z (1 2 3)");
  EXPECT_EQ(AsWkt("POINT(1 2 3 4)"), "POINT ZM (1 2 3 4)");
  EXPECT_EQ(AsWkt("LINESTRING M(1 2 3,4 5 6)"), "LINESTRING M (1 2 3,4 5 6)");
  EXPECT_EQ(AsWkt("POLYGON Z EMPTY"), "POLYGON Z EMPTY");
  EXPECT_EQ(AsWkt("MULTIPOINT(1 2, (3 4), EMPTY)"), "MULTIPOINT((1 2),(3 4),EMPTY)");
  EXPECT_EQ(AsWkt("TRIANGLE((0 0,1 0,0 1,0 0))"), "POLYGON((0 0,1 0,0 1,0 0))");
  EXPECT_EQ(AsWkt("POINT(1e5 1e-20)"), "POINT(100000 1e-20)");
  EXPECT_EQ(ParseLiteral("<urn:ogc:def:crs:EPSG::4326>POINT(47 8)", Format::kWkt)->shape,
            ParseLiteral("POINT(8 47)", Format::kWkt)->shape);
}

TEST(LiteralTest, RefusesMalformedWkt) {
  EXPECT_EQ(AsWkt("POINT(1 1) junk"), "malformed WKT: found \"junk\" at byte 12, expected the end");
  ExpectMalformed(Format::kWkt,
                  {"POINT(NaN 1)", "POINT(-inf 1)", "POINT(1e16 1)", "POINT(1)", "POINT(1-2)",
                   "POINT(1 2,3 4)", "POINT(1 2 3 4 5)", "POINT Z (1 2)", "POINT()", "POINTS(1 2)",
                   "POINT(1.2.3)", "LINESTRING(1 2)", "LINESTRING(1 2,3 4 5)", "<urn:s POINT(1 2)",
                   "POLYGON((0 0,1 0,1 1,0 1))", "POLYGON((0 0,1 1,0 0))", "CIRCULARSTRING EMPTY",
                   "POLYGON(EMPTY,(0 0,1 0,1 1,0 0))", std::string_view("POINT(1 2)\0", 11)});
}

TEST(LiteralTest, ReadsGeoJson) {
  const auto read = [](std::string_view text) { return AsWkt(text, Format::kGeoJson); };
  EXPECT_EQ(read(R"({"coordinates": [1, 2, 3, 4], "x": {"type": ["\""]}, "type": "Point"})"),
            "POINT Z (1 2 3)");
  EXPECT_EQ(read(R"({"geometry": null})"), "GEOMETRYCOLLECTION EMPTY");
  EXPECT_EQ(read(R"({"type": "Feature", "geometry": {"type": "Point", "coordinates": []}})"),
            "POINT EMPTY");
  ExpectMalformed(
      Format::kGeoJson,
      {"[]", "{}", R"({"type":"Point"})", R"({"type":"point","coordinates":[1,2]})",
       R"({"type":"Point","coordinates":[1]})", R"({"type":"Point","coordinates":[1,2]}x)",
       R"({"type":"Point","coordinates":[[1,2]]})", R"({"type":"Point)",
       R"({"type":"Point","coordinates":[1,2],"crs":{"name":"EPSG:3857"}})"});
}

TEST(LiteralTest, ReadsGml) {
  const auto read = [](std::string_view text) { return AsWkt(text, Format::kGml); };
  EXPECT_EQ(read("<gml:Point><gml:name>a</gml:name><gml:pos>1 2 3</gml:pos></gml:Point>"),
            "POINT Z (1 2 3)");
  EXPECT_EQ(read("<Point><coord><X>1</X><Y>2</Y></coord></Point>"), "POINT(1 2)");
  EXPECT_EQ(read("<LineString><coordinates decimal=',' cs=' ' ts=';'> 1,5 2;3 4 </coordinates>"
                 "</LineString>"),
            "LINESTRING(1.5 2,3 4)");
  EXPECT_EQ(read("<LineString srsDimension='3'><posList>1 2 3 4 5 6</posList></LineString>"),
            "LINESTRING Z (1 2 3,4 5 6)");
  EXPECT_EQ(
      read("<Curve><segments><LineStringSegment><posList>0 0 1 1</posList></LineStringSegment>"
           "<LineStringSegment><pos>1 1</pos><pos>2 0</pos></LineStringSegment></segments>"
           "</Curve>"),
      "LINESTRING(0 0,1 1,2 0)");
  EXPECT_EQ(read("<Surface><patches><PolygonPatch><exterior><LinearRing><posList>0 0 1 0 0 1 0 0"
                 "</posList></LinearRing></exterior></PolygonPatch></patches></Surface>"),
            "POLYGON((0 0,1 0,0 1,0 0))");
  EXPECT_EQ(read("<Envelope srsName='EPSG:2056'><lowerCorner>0 0</lowerCorner>"
                 "<upperCorner>2 1</upperCorner></Envelope>"),
            "<http://www.opengis.net/def/crs/EPSG/0/2056> POLYGON((0 0,2 0,2 1,0 1,0 0))");
  EXPECT_EQ(read("<MultiPoint><pointMembers><Point><pos>1 2</pos></Point><Point><pos>3 4</pos>"
                 "</Point></pointMembers></MultiPoint>"),
            "MULTIPOINT((1 2),(3 4))");
  ExpectMalformed(
      Format::kGml,
      {"<Point>", "<Point>1 2</Point>", "<Solid/>", "<Point><pos>1</pos></Point>",
       "<Point><Pos>1 2</Pos></Point>", "<LineString><posList>1 2 3</posList></LineString>",
       "<!DOCTYPE a [<!ENTITY e '1 2'>]><Point><pos>&e;</pos></Point>",
       "<Curve><segments><Arc/></segments></Curve>", "<MultiPoint><Point/></MultiPoint>",
       "<MultiPoint><pointMember xlink:href='#a'/></MultiPoint>",
       "<MultiPoint><pointMember><Polygon/></pointMember></MultiPoint>",
       "<Point srsName='urn:a'><pos srsName='urn:b'>1 2</pos></Point>"});
}

TEST(LiteralTest, EveryFormatReadsWhatItWrites) {
  Random random(1);
  RandomShapes shapes(&random, {8.1, 47.3}, 0.1);
  for (int i = 0; i < 2000; ++i) {
    Geometry geometry = {.shape = shapes.Any(), .has_z = random.OneIn(2)};
    ForEachPosition(&geometry.shape, [&](Position& at) { at.z = geometry.has_z ? at.x / 3 : 0; });
    geometry.notation = {static_cast<Format>(i % 4), static_cast<GmlVersion>(i % 3)};
    if (random.OneIn(2))
      geometry.notation.system = ReferenceSystem::Named("urn:ogc:def:crs:EPSG::4326");
    const std::string text = WriteLiteral(geometry).value();
    Geometry read = ParseLiteral(text, geometry.notation.format).value();
    // KML has only one kind of collection.
    if (geometry.notation.format == Format::kKml && geometry.shape.type == Type::kCollection) {
      read.shape.type = Type::kCollection;
    }
    ASSERT_EQ(read.shape, geometry.shape) << text;
    ASSERT_EQ(read.has_z, geometry.has_z) << text;
  }
}

TEST(LiteralTest, NestingIsBounded) {
  std::string wkt, json, xml;
  for (int i = 0; i < 100'000; ++i) {
    wkt += "GEOMETRYCOLLECTION(";
    json += R"({"geometries":[)";
    xml += "<MultiGeometry>";
  }
  ExpectMalformed(Format::kWkt, {wkt});
  ExpectMalformed(Format::kGeoJson, {json});
  ExpectMalformed(Format::kGml, {xml});
  ExpectMalformed(Format::kKml, {xml});
}

}  // namespace

}  // namespace quadraft::geo
