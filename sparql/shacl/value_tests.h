// Defines the constraints that judge a value by its term alone, as SPARQL expressions. The
// validator evaluates these expressions, and the shards evaluate the same ones when they screen.
#ifndef QUADRAFT_SPARQL_SHACL_VALUE_TESTS_H_
#define QUADRAFT_SPARQL_SHACL_VALUE_TESTS_H_

#include <array>
#include <memory>

#include "sparql/fragment/algebra_builders.h"
#include "sparql/shacl/shapes.h"

namespace quadraft::sparql::shacl {

// The component must be one for which TestsTerms is true. The expression is true for a valid
// value, and false or an error for any other.
OwnedExpression ValueTestOf(const Constraint& constraint, Var value);

// Returns the same for a node shape that has only such tests and logical combinations of them. It
// returns null for any other shape, and for a very large one.
OwnedExpression ValueTestOf(const Shapes& shapes, ShapeId shape, Var value);
// Returns the same for one constraint of any component.
OwnedExpression ValueTestOf(const Shapes& shapes, const Constraint& constraint, Var value);

// SPARQL does not order most durations. XML Schema does (part 2, section 3.3.6.1): one is shorter
// than another if it ends earlier from each of these moments.
std::array<rdf::Term, 4> DurationStarts();

// Returns an expression that is true unless `test` is true, and never an error.
OwnedExpression Fails(OwnedExpression test);
OwnedExpression NewConstant(rdf::Term term);

template <typename... Arguments>
OwnedExpression NewCall(std::string_view function, Arguments... arguments) {
  OwnedExpression call = NewExpression(ExpressionKind::kFunction, std::move(arguments)...);
  call->function = function;
  return call;
}

}  // namespace quadraft::sparql::shacl

#endif  // QUADRAFT_SPARQL_SHACL_VALUE_TESTS_H_
