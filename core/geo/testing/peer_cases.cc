// Prints random pairs of geometries with our tests and measures of them, one pair on each line and
// with tabs between the fields. tools/bench/geo_answers.py compares them with PostGIS's.
#include <iostream>
#include <string>

#include "core/geo/constructions.h"
#include "core/geo/literal.h"
#include "core/geo/measures.h"
#include "core/geo/relations.h"
#include "core/geo/testing/random_shapes.h"

namespace quadraft::geo {
namespace {

constexpr int kPairs = 9000;
constexpr double kBufferMetres = 500;

std::string LineOf(Figure& a, Figure& b) {
  const auto count = [](size_t) { return OkStatus(); };
  std::string line = StrCat(*WriteLiteral(a.geometry()), "\t", *WriteLiteral(b.geometry()), "\t");
  for (const Relation& relation : kRelations) {
    if (Holds(relation, a, b).value()) StrAppend(&line, relation.name, " ");
  }
  Figure buffer({.shape = Buffer(a, kBufferMetres, kMetre, count).value()});
  return StrCat(line, "\t", Distance(a, b, kMetre, count).value(), "\t",
                Length(a, kMetre, count).value(), "\t", Area(a, kMetre, count).value(), "\t",
                Area(buffer, kMetre, count).value(), "\n");
}

// The coordinates are exact in binary, and the widest grid is 83 km high.
void PrintCases() {
  Random random(1);
  for (int i = 0; i < kPairs; ++i) {
    const auto longitude = static_cast<double>(random.Between(-179, 179));
    const auto latitude = static_cast<double>(random.Between(-80, 80));
    RandomShapes shapes(&random, {longitude, latitude}, 1.0 / (32 << random.Below(8)));
    Figure a({.shape = shapes.Any()});
    // Most shapes lie apart, so prefer a second one that does not.
    Shape second = random.OneIn(50) ? a.shape() : shapes.Any();
    for (int tries = i % 8; tries > 0 && !BoxOf(second).Intersects(a.box()); --tries) {
      second = shapes.Any();
    }
    Figure b({.shape = second});
    std::cout << LineOf(a, b);
  }
}

}  // namespace
}  // namespace quadraft::geo

int main() { quadraft::geo::PrintCases(); }
