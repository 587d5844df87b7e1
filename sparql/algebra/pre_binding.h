// Pre-binding gives variables their values everywhere in a pattern, also in nested filters and
// subqueries, which a join with VALUES does not reach (SHACL, appendix A).
//
//   PreBind(*values, &query.pattern);   // Every solution now extends one row of `values`.
#ifndef QUADRAFT_SPARQL_ALGEBRA_PRE_BINDING_H_
#define QUADRAFT_SPARQL_ALGEBRA_PRE_BINDING_H_

#include <memory>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Returns true for LIMIT, OFFSET, and aggregates without GROUP BY.
bool SeesAllRows(const Pattern& pattern);

// `values` is a kValues whose rows are distinct and bind all variables. With several rows, the
// result is the union of the results for each, unless a part that SeesAllRows mentions one of the
// variables. Projections and groups gain the variables of `values`.
void PreBind(const Pattern& values, std::unique_ptr<Pattern>* pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_PRE_BINDING_H_
