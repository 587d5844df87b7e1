// Conversions between the scans of a view and patterns of ids.
#ifndef QUADRAFT_SPARQL_GATHER_ID_PATTERNS_H_
#define QUADRAFT_SPARQL_GATHER_ID_PATTERNS_H_

#include <cstddef>

#include "sparql/gather/messages.h"
#include "store/read/read_view.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

// The positions in an IdQuad or a QuadSelection.
inline constexpr size_t kSubjectAt = 0, kPredicateAt = 1, kObjectAt = 2, kGraphAt = 3;

inline size_t PositionOfColumn(store::Permutation permutation, size_t column) {
  return static_cast<size_t>(store::PermutationColumns(permutation)[column]);
}

// Returns the pattern that the rows of the scan match.
inline IdQuad PatternOfScan(const store::ScanSpec& spec) {
  IdQuad pattern;
  for (size_t i = 0; i < spec.prefix.size(); ++i) {
    pattern[PositionOfColumn(spec.permutation, i)] = spec.prefix[i];
  }
  return pattern;
}

// Returns a scan of exactly the quads that match. The graph is its last column, unless the pattern
// names it.
inline store::ScanSpec ScanOfPattern(const IdQuad& pattern) {
  size_t bound = 0;
  for (const TermId id : pattern) bound += id != store::kNoTerm ? 1 : 0;
  for (int order = 0;; ++order) {
    store::ScanSpec spec{.permutation = static_cast<store::Permutation>(order)};
    for (size_t column = 0; column < bound; ++column) {
      const TermId id = pattern[PositionOfColumn(spec.permutation, column)];
      if (id != store::kNoTerm) spec.prefix.push_back(id);
    }
    // One of the six permutations serves every pattern.
    if (spec.prefix.size() == bound) return spec;
  }
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_ID_PATTERNS_H_
