// Recognizes the queries that shards can answer without the engine: those that only list the
// matches of single quad patterns. They stream, and need neither memory nor spill space for that.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_SIMPLE_PATTERNS_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_SIMPLE_PATTERNS_H_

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

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_SIMPLE_PATTERNS_H_
