// Recognizes the queries that shards can answer without the engine: those that only list or count
// the matches of single quad patterns. They stream or are counted in place, so they need no memory
// for gathered quads.
#ifndef QUADRAFT_SPARQL_GATHER_SIMPLE_PATTERNS_H_
#define QUADRAFT_SPARQL_GATHER_SIMPLE_PATTERNS_H_

#include <array>
#include <optional>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/gather/messages.h"

namespace quadraft::sparql {

// A pattern that has one solution for each quad of a selection.
struct SimplePattern {
  QuadSelection selection;
  // The variable that each position binds, if any. They all differ.
  std::array<std::optional<Var>, 4> variables;
};

// Returns the patterns whose solutions together are those of a SELECT or CONSTRUCT query with no
// modifiers but OFFSET and LIMIT, or nullopt for any other query.
std::optional<std::vector<SimplePattern>> StreamedPatterns(const Query& query);

struct CountedGroup {
  // A node of the query of kind kGroup. It has no keys, and each aggregate counts all solutions.
  Pattern* group = nullptr;
  std::vector<QuadSelection> selections;
};
// Returns such a group if only modifiers, filters and bindings stand above it.
std::optional<CountedGroup> FindCountedGroup(Query* query);
// Replaces the group by its one solution.
void SetCount(Pattern* group, uint64_t count);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_SIMPLE_PATTERNS_H_
