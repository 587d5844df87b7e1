// Splits a GROUP BY into a part for each shard and a part that merges the shards' results.
//
// Both are plain algebra. An error in a partial result leaves it unbound, which is an error again
// for the aggregate that merges it.
#ifndef QUADRAFT_SPARQL_FRAGMENT_PARTIAL_GROUPS_H_
#define QUADRAFT_SPARQL_FRAGMENT_PARTIAL_GROUPS_H_

#include <string>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/fragment/algebra_builders.h"

namespace quadraft::sparql {

// Returns true if the group's child is distributive and all of its aggregates can be merged.
bool CanSplitGroup(const Partitioner& partitioner, const Pattern& group);

// Replaces *group by a pattern that merges partial results, and returns the node inside it that
// computes them. The solutions of that node on all shards together are the input of the merge.
Pattern* SplitGroup(Pattern* group, std::vector<std::string>* variables);

// Returns true if no aggregate of the group depends on how often a solution comes.
bool IgnoresDuplicates(const Pattern& group);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_PARTIAL_GROUPS_H_
