// Takes a star apart, so that the shards need not send the product of its objects.
//
// The ROOT of a star is its center and its graph variables. Patterns that share any other variable
// belong to one BRANCH. For each value of the root, the star's solutions are all combinations of
// those of its branches: `?a :e ?b, ?c` has n * n solutions for a subject with n objects.
//
// A subquery, OPTIONAL, MINUS, UNION or BIND stays whole, with all patterns below it.
#ifndef QUADRAFT_SPARQL_FRAGMENT_STAR_BRANCHES_H_
#define QUADRAFT_SPARQL_FRAGMENT_STAR_BRANCHES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sparql/fragment/demand.h"
#include "sparql/fragment/protocol.h"
#include "sparql/fragment/stages.h"

namespace quadraft::sparql {

struct StarBranch {
  OwnedPattern pattern;
  // These are its variables outside the root.
  VarSet variables;
};

struct StarBranches {
  VarSet root;
  // These branches may multiply the rows that the shards send. There are at least two.
  std::vector<StarBranch> branches;
  // This is the join of the other branches, such as `?a a :Person`, or null.
  OwnedPattern rest;
  // This has the conditions that read several branches, or is null.
  OwnedExpression condition;
};

// Returns nullopt unless the pattern is a star that can be split.
std::optional<StarBranches> BranchesOfStar(const Partitioner& partitioner, const Pattern& whole,
                                           const Demand& demand);
// Joins a part of a star with *join. Either may be null.
void JoinInto(OwnedPattern pattern, OwnedPattern* join);

// third_party/released/stages implements the functions below.

// `pattern` is the pattern of the stage.
std::optional<StarBranches> BranchesOf(const Partitioner& partitioner, const Stage& stage,
                                       const Pattern& pattern);

// Returns a fragment that measures the first `rows` solutions of the star of `whole`, and takes the
// same listed keys. Its one row begins with these integers: the solutions, the values of the root,
// and for each variable of each branch the different pairs of a root and a value.
Fragment SampleOfStar(const Fragment& whole, const StarBranches& star, uint64_t rows);

// Turns the stage into a join of fragments, and rewrites `residual`, which has the stage's slot.
// Each branch for which `apart` is true gets a fragment, and the others share one.
void SplitStar(const Partitioner& partitioner, StarBranches star, const std::vector<bool>& apart,
               Stage* stage, Pattern* residual);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_STAR_BRANCHES_H_
