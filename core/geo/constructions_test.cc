// Checks the shortcuts of tests, the overlays and the buffers against slower definitions.
#include "core/geo/constructions.h"

#include <string>

#include "core/geo/literal.h"
#include "core/geo/measures.h"
#include "core/geo/relations.h"
#include "core/geo/testing/random_shapes.h"
#include "gtest/gtest.h"

namespace quadraft::geo {
namespace {

Status CountNothing(size_t) { return OkStatus(); }
std::string TextOf(const Figure& figure) { return WriteLiteral(figure.geometry()).value(); }
bool Meets(Figure& a, Figure& b) { return Holds(*FindRelation("sfIntersects"), a, b).value(); }

TEST(ConstructionsTest, TestsEqualThePatternsOfTheWholeMatrix) {
  Random random(1);
  RandomShapes shapes(&random, {0, 0}, 1);
  int held = 0;
  for (int i = 0; i < 600; ++i) {
    Figure a({.shape = shapes.Any()}), b({.shape = shapes.Of(Type::kPolygon)});
    for (const Relation& relation : kRelations) {
      // These also depend on the dimensions.
      if (relation.kind == Relation::Kind::kAreas || relation.kind >= Relation::Kind::kCrosses)
        continue;
      bool expected = false;
      for (size_t at = 0; at < relation.patterns.size() && !expected; at += 10) {
        expected = Relates(a, b, relation.patterns.substr(at, 9)).value();
      }
      held += expected && !HoldsApart(relation) ? 1 : 0;
      ASSERT_EQ(Holds(relation, a, b).value(), expected)
          << relation.name << " " << TextOf(a) << " " << TextOf(b);
    }
  }
  EXPECT_GT(held, 200);
}

TEST(ConstructionsTest, OverlaysHaveTheRightPoints) {
  Random random(2);
  RandomShapes shapes(&random, {0, 0}, 1), probes(&random, {0.013, 0.37}, 0.701);
  for (int i = 0; i < 400; ++i) {
    Figure a({.shape = shapes.Any()}), b({.shape = shapes.Any()});
    const auto overlay = static_cast<Overlay>(i % 4);
    const StatusOr<Shape> shape = Combine(overlay, a, b);
    ASSERT_TRUE(shape.ok()) << ToString(shape.status()) << TextOf(a) << " " << TextOf(b);
    Figure result({.shape = *shape});
    for (int j = 0; j < 30; ++j) {
      Figure probe({.shape = probes.Of(Type::kPoint)});
      const bool in_a = Meets(probe, a), in_b = Meets(probe, b);
      const bool expected[] = {in_a && in_b, in_a || in_b, in_a && !in_b, in_a != in_b};
      ASSERT_EQ(Meets(probe, result), expected[i % 4]) << TextOf(a) << " " << TextOf(b);
    }
    EXPECT_TRUE(Boundary(a).ok() && BoundingCircle(a).ok() && ConcaveHull(a, 0.2).ok() &&
                Centroid(a).ok() && IsSimple(a).ok())
        << TextOf(a);
  }
}

TEST(ConstructionsTest, BuffersHaveThePointsWithinTheirRadius) {
  Random random(3);
  const std::pair<Position, double> scenes[] = {
      {{8, 47}, 1e-4}, {{180, -30}, 0.01}, {{-60, 60}, 1}, {{170, 86}, 0.5}, {{0, -89.9}, 0.02}};
  int inside = 0;
  for (int i = 0; i < 40; ++i) {
    const auto& [middle, step] = scenes[i % 5];
    RandomShapes shapes(&random, middle, step);
    Figure figure({.shape = shapes.Any()});
    const double radius = static_cast<double>(random.Between(1, 6)) * step * 100'000;
    const StatusOr<Shape> shape = Buffer(figure, radius, kMetre, CountNothing);
    ASSERT_TRUE(shape.ok()) << ToString(shape.status()) << TextOf(figure);
    Figure buffer({.shape = *shape});
    ASSERT_TRUE(kWorld.Covers(buffer.box()));
    for (int j = 0; j < 100; ++j) {
      Shape point = shapes.Of(Type::kPoint);
      if (point.positions[0].x > 180) point.positions[0].x -= 360;
      Figure probe({.shape = point});
      const double share = Distance(probe, figure, kMetre, CountNothing).value() / radius;
      if (share > 0.99 && share < 1.01) continue;
      inside += share < 1 ? 1 : 0;
      ASSERT_EQ(Meets(probe, buffer), share < 1)
          << TextOf(figure) << " " << radius << " " << TextOf(probe) << " " << share;
    }
  }
  EXPECT_GT(inside, 500);
}

TEST(ConstructionsTest, MeasuresStopWhenTheirCounterFails) {
  Random random(4);
  RandomShapes shapes(&random, {0, 0}, 1);
  Figure area({.shape = ShapeOfBox({20, 20, 30, 30})}),
      line({.shape = shapes.Of(Type::kLineString)});
  const auto cancelled = [](size_t) { return Cancelled("stop"); };
  EXPECT_TRUE(absl::IsCancelled(Distance(area, line, kMetre, cancelled).status()));
  EXPECT_TRUE(absl::IsCancelled(Length(line, kMetre, cancelled).status()));
  EXPECT_TRUE(absl::IsCancelled(Area(area, kMetre, cancelled).status()));
  EXPECT_TRUE(absl::IsCancelled(Buffer(area, 1, kMetre, cancelled).status()));
}

}  // namespace

}  // namespace quadraft::geo
