// A STAGE describes a fragment of a query, and says which shards must run it. The RESIDUAL query
// has a table in the place of the fragment, and runs on the asking node once its tables are filled.
//
// A fragment that is given KEYS for a variable may leave out its solutions with other values there,
// because the residual query would discard them.
//
// Only the released classes in third_party/released/stages build trees of stages, and that folder
// implements CutIntoStages and CutStar.
#ifndef QUADRAFT_SPARQL_FRAGMENT_STAGES_H_
#define QUADRAFT_SPARQL_FRAGMENT_STAGES_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/fragment/algebra_builders.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

// A query with more patterns, triples and steps of paths than this has no fragments.
inline constexpr size_t kCutQueryPartsMax = 400;
// A query with a LIMIT of at most so many rows is expected to stop early.
inline constexpr uint64_t kEarlyStopRowsMax = 1000;

struct Stage {
  enum class Kind : uint8_t {
    // The pattern stays in the residual query, which gathers its quads.
    kNone,
    // Each shard evaluates `pattern`.
    kFragment,
    // The asking node evaluates `pattern`, a property path, over gathered quads.
    kPath,
    // `slot` is a VALUES of the query, which only supplies keys.
    kValues,
    // The children run in any order, and each gets the keys of those before it.
    kJoin,
    // The first child runs first, and the others get its keys: OPTIONAL, MINUS and EXISTS.
    kDependent,
    // The children get no keys from each other.
    kUnion,
  };

  Kind kind = Kind::kNone;
  std::vector<Stage> children;
  // The variables for which the stage may take keys, and those for which it may supply them.
  VarSet takes, supplies;

  // The node of kind kValues in the residual query. Its variables are the stage's columns.
  Pattern* slot = nullptr;
  OwnedPattern pattern;
  // Keys for this variable go only to the shards that own them.
  std::optional<Var> center;
  // If this is set, only the shards of these subjects are asked.
  std::optional<std::vector<rdf::Term>> subjects;
  // If this is set, only the shards of this family of predicates are asked.
  std::optional<uint32_t> family;
  // If this is set, key indexes have named a bucket for each subject that may have solutions, and
  // only those shards are asked.
  std::optional<std::vector<uint32_t>> buckets = std::nullopt;
  // If there are any, a shard sends only the rows in which one of them is no subject of its own.
  // Such a stage is the first child of a join. That is the first child of a union, whose second
  // child is the fragment that finds the other solutions (ADR 0029).
  VarSet links;
  // Any so many rows are enough for the query. With `distinct_rows`, they must all differ.
  std::optional<uint64_t> enough_rows;
  bool distinct_rows = false;
  // The fragment only projects its solutions, so a star in it may be split (star_branches.h).
  bool divisible = false;
  // It matters to the residual query how often a row comes.
  bool counts_duplicates = true;
  // If this is set, the stage is a union of one child, which has all tables of this part of the
  // residual query. The asking node then turns that part into a table with the columns `supplies`.
  Pattern* subquery = nullptr;
  // The stage has the kind kPath, but its pattern is a search.
  bool searches = false;
};

// If the result has the kind kNone, the query is unchanged. The stages point into its pattern.
// Without `gathers_first_rows`, the joins below ASK and small LIMITs are cut as well.
Stage CutIntoStages(const Partitioner& partitioner, Query* query, bool gathers_first_rows = true);

// Moves a star into a fragment, and leaves its slot, which has those of `columns` that it binds.
Stage CutStar(const Partitioner& partitioner, Pattern* star, VarSet columns,
              bool counts_duplicates);

// Returns a stage without a pattern and a slot, which names the shards of a fragment.
Stage StageOf(const Partitioner& partitioner, const Pattern& fragment);

// Joins a stage's pattern with keys for one of the variables that it takes.
void JoinWithKeys(Var variable, std::vector<rdf::Term> keys, OwnedPattern* pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_STAGES_H_
