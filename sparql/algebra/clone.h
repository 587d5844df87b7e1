// Deep copies of the algebra, whose nodes own their children.
#ifndef QUADRAFT_SPARQL_ALGEBRA_CLONE_H_
#define QUADRAFT_SPARQL_ALGEBRA_CLONE_H_

#include <memory>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

Query CloneQuery(const Query& query);
std::unique_ptr<Pattern> ClonePattern(const Pattern& pattern);
std::unique_ptr<Expression> CloneExpression(const Expression& expression);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_CLONE_H_
