// A dataset of thousands of quads and megabytes of text, with queries and updates over it. The
// oracle joins by nested loops, so these have fixed shapes with random constants.
//
//   LargeGenerator generator(&random);
//   generator.InsertData();   // "INSERT DATA { ... }"
//   generator.Query();        // {"lookups", "SELECT ... { VALUES ?a { 1,500 subjects } ... }"}
//
// It uses the names of Generator with the default options.
#ifndef QUADRAFT_SIM_ORACLE_GENERATOR_LARGE_H_
#define QUADRAFT_SIM_ORACLE_GENERATOR_LARGE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/env/random.h"

namespace quadraft::sim::oracle {

class LargeGenerator {
 public:
  // Each subject has a link (p0) and a number below kNumbers (p1) in the default graph.
  static constexpr uint64_t kSubjects = 2400, kNumbers = 100;
  // The first subjects have a long text (p2) as well.
  static constexpr uint64_t kTexts = 800, kTextBytes = 2000;
  // The first subjects form a chain in the graph g0. The graphs g1 and g2 have random links.
  static constexpr uint64_t kChainLength = 60, kLinksPerGraph = 600;
  // A query of the kind "lookups" names at least so many different subjects.
  static constexpr uint64_t kLookupsMin = 1100;

  struct Made {
    // "whole scans", "lookups", "early ends", "paths" or "graphs".
    std::string_view kind;
    std::string text;
  };

  explicit LargeGenerator(Random* random) : random_(*random) {}

  std::string InsertData();
  // Successive calls go through all shapes in turn.
  Made Query();
  std::string Update();

 private:
  std::string Filled(std::string_view shape);

  Random& random_;
  size_t queries_ = 0, updates_ = 0;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_GENERATOR_LARGE_H_
