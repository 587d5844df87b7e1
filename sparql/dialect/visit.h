// A pre-order walk over patterns that also enters the patterns of EXISTS.
#ifndef QUADRAFT_SPARQL_DIALECT_VISIT_H_
#define QUADRAFT_SPARQL_DIALECT_VISIT_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Returns the expressions of this one pattern, including their arguments at any depth.
std::vector<Expression*> OwnExpressions(Pattern* pattern);

// Calls `visit` for `root` and the patterns below it. When `visit` returns false, the walk skips
// what is below that pattern. `visit` may change the pattern that it is given.
void VisitPatterns(Pattern* root, absl::FunctionRef<bool(Pattern*)> visit);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DIALECT_VISIT_H_
