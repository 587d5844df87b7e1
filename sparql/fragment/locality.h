// Decides which patterns a shard can evaluate alone.
//
// All quads of one subject and one family of predicates lie in one shard. A pattern is a STAR if
// each of its solutions rests on at least one such quad, and depends on no others. That subject and
// family are its CENTER. A pattern is DISTRIBUTIVE if its solutions are those of all shards
// together. Every star is distributive, and so is a union of stars with different centers.
#ifndef QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_
#define QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_

#include <functional>
#include <optional>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// A VALUES with more rows is not copied to the shards. Its values travel as keys instead.
inline constexpr size_t kCopiedValuesMax = 256;

struct StarCenter {
  VarOrTerm subject;
  uint32_t family = 0;

  // Returns null if the subject is a term.
  const Var* variable() const { return std::get_if<Var>(&subject); }
  friend bool operator==(const StarCenter&, const StarCenter&) = default;
};

// Returns nullopt unless the pattern is a star.
std::optional<StarCenter> CenterOf(const Partitioner& partitioner, const Pattern& pattern);
bool IsDistributive(const Partitioner& partitioner, const Pattern& pattern);

// Returns the buckets that can have quads with a predicate and an object, or null if unknown.
using LocateKey =
    const std::function<const std::vector<uint32_t>*(const rdf::Term&, const rdf::Term&)>&;
// Returns the bucket of each subject that may have solutions, if every solution needs such a key.
std::optional<std::vector<uint32_t>> BucketsOfStar(const Pattern& star, LocateKey locate);

// Returns true if the pattern reads no quads, and has the same few solutions on every node.
bool IsConstant(const Pattern& pattern);

// Returns true if a shard can evaluate the expression for the solutions of a distributive pattern
// with this center, or without one. RAND, UUID and BNODE stay on the asking node.
bool RunsAtShard(const Partitioner& partitioner, const Expression& expression,
                 const std::optional<StarCenter>& center);

// Returns the subjects on which the solutions of a distributive pattern can rest, or nullopt if the
// pattern does not list them.
std::optional<std::vector<rdf::Term>> ListedSubjects(const Partitioner& partitioner,
                                                     const Pattern& pattern);

// Returns true if a conjunct is an EXISTS whose pattern can run on its own, and be joined with rows
// that have the `outer` variables.
bool RunsAsSemiJoin(const Expression& conjunct, const std::vector<Var>& outer);

// Returns true if evaluating the pattern may scan quads or list graphs.
bool ReadsQuads(const Pattern& pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_LOCALITY_H_
