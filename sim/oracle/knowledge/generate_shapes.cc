// Prints generated cases for tools/bench/shapes_and_graphs.py, each as a line of data and a line of
// shapes.
#include <cstdint>
#include <iostream>

#include "sim/oracle/knowledge/shape_generator.h"

int main() {
  constexpr uint64_t kCases = 1000;
  for (uint64_t seed = 1; seed <= kCases; ++seed) {
    quadraft::sim::oracle::ShapeGenerator generator(seed, /*portable=*/true);
    std::cout << generator.Data() << "\n" << generator.Shapes() << "\n";
  }
  return 0;
}
