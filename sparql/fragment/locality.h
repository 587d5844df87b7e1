// Decides which patterns a shard can evaluate alone.
//
// All quads of a subject lie in one shard. A pattern is a STAR if each of its solutions rests on at
// least one quad of one subject, its CENTER, and depends on no quad of another subject. A pattern
// is DISTRIBUTIVE if its solutions are those of all shards together. Every star is distributive,
// and so is a union of stars with different centers.
#ifndef QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_
#define QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_

#include <optional>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// A VALUES with more rows is not copied to the shards. Its values travel as keys instead.
inline constexpr size_t kCopiedValuesMax = 256;

// Returns nullopt unless the pattern is a star.
std::optional<VarOrTerm> CenterOf(const Pattern& pattern);
bool IsDistributive(const Pattern& pattern);

// Returns true if the pattern reads no quads, and has the same few solutions on every node.
bool IsConstant(const Pattern& pattern);

// Returns true if a shard can evaluate the expression for the solutions of a distributive pattern
// with this center, or without one. RAND, UUID and BNODE stay on the asking node.
bool RunsAtShard(const Expression& expression, const std::optional<VarOrTerm>& center);

// Returns the subjects on which the solutions of a distributive pattern can rest, or nullopt if the
// pattern does not list them.
std::optional<std::vector<rdf::Term>> ListedSubjects(const Pattern& pattern);

// Returns true if evaluating the pattern may scan quads or list graphs.
bool ReadsQuads(const Pattern& pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_
