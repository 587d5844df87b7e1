// Estimates the memory of the queries that shapes have, and of those that are made of shapes.
#ifndef QUADRAFT_SPARQL_SHACL_PATTERN_BYTES_H_
#define QUADRAFT_SPARQL_SHACL_PATTERN_BYTES_H_

#include <cstddef>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql::shacl {

size_t BytesOfPattern(const Pattern& pattern);
size_t BytesOfExpression(const Expression& expression);

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_PATTERN_BYTES_H_
