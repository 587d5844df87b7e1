// Rewrites a pattern so that its stars (locality.h) are subtrees, and are as large as they can be.
//
//   { ?a :knows/:name ?n . ?a :age ?y FILTER(?y > 30) }
//   becomes  join(filter(?y > 30, { ?a :knows ?.3 . ?a :age ?y }), { ?.3 :name ?n })
//
// Sequence paths become triples, GRAPH moves down to its triples, the operands of a join are
// grouped by their centers, and filters move into the stars that bind their variables. The
// solutions stay the same. The patterns of EXISTS only get their GRAPH.
#ifndef QUADRAFT_SPARQL_FRAGMENT_STAR_FORM_H_
#define QUADRAFT_SPARQL_FRAGMENT_STAR_FORM_H_

#include <string>
#include <vector>

#include "core/shard/partitioner.h"
#include "sparql/fragment/algebra_builders.h"

namespace quadraft::sparql {

// New variables are added to *variables.
OwnedPattern ToStarForm(const Partitioner& partitioner, OwnedPattern pattern,
                        std::vector<std::string>* variables);

// Triples stay in one list, so that a shard orders them freely.
OwnedPattern JoinStars(OwnedPattern a, OwnedPattern b);

// Appends the operands of a tree of joins. A star counts as one operand.
void CollectJoinOperands(const Partitioner& partitioner, Pattern* pattern,
                         std::vector<Pattern*>* operands);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_STAR_FORM_H_
