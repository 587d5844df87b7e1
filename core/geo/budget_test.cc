#include "core/geo/budget.h"

#include <cmath>
#include <numbers>
#include <string>

#include "core/geo/constructions.h"
#include "core/geo/literal.h"
#include "core/geo/measures.h"
#include "core/geo/relations.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace quadraft::geo {
namespace {

class FixedBudget final : public Budget {
 public:
  FixedBudget(size_t work, size_t bytes) : work_max_(work), bytes_max_(bytes) {}

 private:
  Status CountWork(size_t work) override {
    return (work_ += work) > work_max_ ? DeadlineExceeded("no time") : OkStatus();
  }
  Status Hold(size_t bytes) override {
    return bytes > bytes_max_ ? ResourceExhausted("no memory") : OkStatus();
  }

  const size_t work_max_, bytes_max_;
  size_t work_ = 0;
};

constexpr Unit kPlanarUnit = {.kind = Unit::Kind::kAngle, .size = 1};

Status AnyWork(size_t) { return OkStatus(); }

// Returns a closed line that joins every `step`th of `count` points on the unit circle.
Shape StarLine(int count, int step) {
  Shape line = {.type = Type::kLineString};
  for (int i = 0; i <= count; ++i) {
    const double angle = 2 * std::numbers::pi * (i * step % count) / count;
    line.positions.push_back({std::cos(angle), std::sin(angle)});
  }
  return line;
}

Geometry StarArea(int count, int step) {
  return {.shape = {.type = Type::kPolygon, .parts = {StarLine(count, step)}}};
}

Geometry GridOfPoints(int side, double spacing) {
  Shape points = {.type = Type::kMultiPoint};
  for (int x = 0; x < side; ++x) {
    for (int y = 0; y < side; ++y)
      points.parts.push_back({Type::kPoint, {{x * spacing, y * spacing}}});
  }
  return {.shape = points};
}

TEST(GeoBudgetTest, InterruptsGeos) {
  Figure star(StarArea(31, 15));
  {
    FixedBudget budget(1U << 20, SIZE_MAX);
    EXPECT_EQ(star.Valid().status(), DeadlineExceeded("no time"));
  }
  EXPECT_EQ(star.Valid().status(), OkStatus());
  EXPECT_GT(star.bytes(), star.vertices() * Figure::kBytesPerVertex);
}

TEST(GeoBudgetTest, RefusesTooManyCrossings) {
  Figure area(StarArea(5001, 2500)), line({.shape = StarLine(5001, 2500)}), square(StarArea(4, 1));
  Figure chord({.shape = {Type::kLineString, {{0, 0}, {0.5, 0}}}});
  EXPECT_THAT(Message(area.Valid().status()), testing::HasSubstr("more than 20000 crossings"));
  for (const Status& status : {Combine(Overlay::kIntersection, line, square).status(),
                               Relates(line, square, "T********").status(),
                               Holds(*FindRelation("sfContains"), line, chord).status()})
    EXPECT_THAT(Message(status), testing::HasSubstr("more than 100000 crossings"));
  EXPECT_EQ(Holds(*FindRelation("sfIntersects"), line, square).value_or(false), true);
}

TEST(GeoBudgetTest, ReservesMemoryBeforeTheWork) {
  const auto refuses = [](auto work) {
    FixedBudget budget(SIZE_MAX, 4U << 20);
    return work().status() == ResourceExhausted("no memory");
  };
  Figure star(StarArea(101, 50)), points(GridOfPoints(100, 0.01));
  EXPECT_TRUE(refuses([&] { return star.Valid(); }));
  EXPECT_TRUE(refuses([&] { return Buffer(points, 10, kMetre, AnyWork); }));
  EXPECT_TRUE(refuses([&] { return ConcaveHull(points, 0.5); }));
  std::string gml = "<Point>", wkt = "MULTIPOINT(EMPTY";
  for (int i = 0; i < 100'000; ++i) {
    gml += "<a/>";
    wkt += ",EMPTY";
  }
  EXPECT_TRUE(refuses([&] { return ParseLiteral(gml + "</Point>", Format::kGml); }));
  EXPECT_TRUE(refuses([&] { return ParseLiteral(wkt + ")", Format::kWkt); }));
}

TEST(GeoBudgetTest, CrowdedBuffersAreMadeOfPieces) {
  FixedBudget budget(SIZE_MAX, 64U << 20);
  const auto area_of = [](Geometry geometry, double radius) {
    Figure figure(std::move(geometry));
    Figure buffer({.shape = Buffer(figure, radius, kPlanarUnit, AnyWork).value()});
    EXPECT_EQ(buffer.shape().type, Type::kPolygon);
    return Area(buffer, kPlanarUnit, AnyWork).value();
  };
  // These circles cross each other almost a million times.
  EXPECT_NEAR(area_of(GridOfPoints(31, 1.0 / 30), 2), 1 + 4 * 2 + 4 * std::numbers::pi, 0.03);
  for (const double radius : {-0.5, 0.0, 0.5}) {
    EXPECT_NEAR(area_of(StarArea(5000, 1), radius), std::numbers::pi * (1 + radius) * (1 + radius),
                0.01);
  }
}

TEST(GeoBudgetTest, BufferOfManyIslandsIsThatOfEach) {
  Shape islands = {.type = Type::kMultiPolygon};
  for (int i = 0; i < 101; ++i) islands.parts.push_back(ShapeOfBox({10.0 * i, 0, 10.0 * i + 1, 1}));
  Figure all({.shape = islands}), one({.shape = islands.parts[0]});
  for (const double radius : {-2.0, -0.1, 0.0, 0.1, 2.0}) {
    Figure of_all({.shape = Buffer(all, radius, kPlanarUnit, AnyWork).value()});
    Figure of_one({.shape = Buffer(one, radius, kPlanarUnit, AnyWork).value()});
    EXPECT_NEAR(Area(of_all, kPlanarUnit, AnyWork).value() / 101,
                Area(of_one, kPlanarUnit, AnyWork).value(), 1e-3)
        << radius;
  }
}

}  // namespace
}  // namespace quadraft::geo
