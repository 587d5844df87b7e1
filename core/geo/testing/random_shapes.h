// Random shapes for tests. Their vertices lie on a small grid, so they often touch, overlap and
// contain each other.
//
//   RandomShapes shapes(&random, /*middle=*/{8.5, 47.3}, /*step=*/0.01);
//   const Shape shape = shapes.Any();
#ifndef QUADRAFT_CORE_GEO_TESTING_RANDOM_SHAPES_H_
#define QUADRAFT_CORE_GEO_TESTING_RANDOM_SHAPES_H_

#include <algorithm>

#include "core/env/random.h"
#include "core/geo/geometry.h"

namespace quadraft::geo {

class RandomShapes {
 public:
  // The grid reaches so many steps from its middle.
  static constexpr int kReach = 12;

  RandomShapes(Random* random, Position middle, double step)
      : random_(*random), middle_(middle), step_(step) {}

  // Some polygons cross themselves or have no area, and the members of collections may overlap.
  Shape Any() {
    const auto type = static_cast<Type>(random_.Below(10) % 7);
    return Of(type);
  }

  Shape Of(Type type) {
    reach_ = random_.OneIn(4) ? kReach : 2;
    column_ = random_.Between(reach_ - kReach, kReach - reach_);
    row_ = random_.Between(reach_ - kReach, kReach - reach_);
    if (type == Type::kPoint) return {type, {Next()}};
    if (type == Type::kLineString) return Path(random_.Between(2, 4));
    if (type == Type::kPolygon) return Polygon();
    Shape shape = {.type = type};
    for (int64_t members = random_.Between(1, 3); members > 0; --members) {
      const auto any = static_cast<Type>(random_.Below(3));
      shape.parts.push_back(Of(type == Type::kCollection ? any : MemberTypeOf(type)));
    }
    return shape;
  }

 private:
  Position At(int64_t column, int64_t row) const {
    return {middle_.x + static_cast<double>(column_ + column) * step_,
            std::clamp(middle_.y + static_cast<double>(row_ + row) * step_, -90.0, 90.0)};
  }
  Position Next() {
    const int64_t column = random_.Between(-reach_, reach_);
    return At(column, random_.Between(-reach_, reach_));
  }
  Shape Path(int64_t vertices) {
    Shape path = {.type = Type::kLineString};
    for (; vertices > 0; --vertices) path.positions.push_back(Next());
    return path;
  }
  Shape Square(int64_t reach) const {
    return {Type::kLineString,
            {At(-reach, -reach), At(reach, -reach), At(reach, reach), At(-reach, reach),
             At(-reach, -reach)}};
  }
  Shape Polygon() {
    Shape polygon = {.type = Type::kPolygon};
    if (random_.OneIn(2)) {
      Shape& ring = polygon.parts.emplace_back(Path(random_.Between(3, 5)));
      const Position first = ring.positions.front();
      ring.positions.push_back(first);
      return polygon;
    }
    const int64_t reach = random_.Between(1, reach_);
    polygon.parts.push_back(Square(reach));
    if (reach > 1 && random_.OneIn(3)) polygon.parts.push_back(Square(reach / 2));
    return polygon;
  }

  Random& random_;
  const Position middle_;
  const double step_;
  int64_t reach_ = 0, column_ = 0, row_ = 0;
};

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_TESTING_RANDOM_SHAPES_H_
