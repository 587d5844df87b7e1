// Evaluates the OPTIONALs that only add columns to a sorted and limited answer after the limit.
//
// An OPTIONAL turns each row into at least one row with the same sort keys. The first n rows of the
// result therefore come from the first n rows of its left side.
#ifndef QUADRAFT_SPARQL_FRAGMENT_LATE_OPTIONALS_H_
#define QUADRAFT_SPARQL_FRAGMENT_LATE_OPTIONALS_H_

#include "core/shard/partitioner.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Copies the limit of `slice`, which is in star form, below such OPTIONALs. Those within a star
// stay.
void DelayOptionals(const Partitioner& partitioner, Pattern* slice);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_LATE_OPTIONALS_H_
