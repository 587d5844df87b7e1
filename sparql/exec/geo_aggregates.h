// GeoSPARQL's aggregates, such as geof:aggUnion. Their name in the algebra is their IRI.
//
//   if (IsGeoAggregate(aggregate.function)) return NewGeoAggregate(aggregate, context, scope);
//
// As with SUM, an expression error or a value that is not a geometry makes the result of its group
// an error. The literals of a group are sorted before they are combined, so the result does not
// depend on the order of the rows. They are kept in memory.
#ifndef QUADRAFT_SPARQL_EXEC_GEO_AGGREGATES_H_
#define QUADRAFT_SPARQL_EXEC_GEO_AGGREGATES_H_

#include <memory>
#include <string_view>

#include "sparql/exec/aggregate.h"

namespace quadraft::sparql {

bool IsGeoAggregate(std::string_view function);

// Returns Unimplemented unless IsGeoAggregate(aggregate.function), InvalidArgument for a wrong
// number of arguments, and the errors of binding the arguments.
StatusOr<std::unique_ptr<Aggregate>> NewGeoAggregate(const Expression& aggregate,
                                                     ExecContext* context,
                                                     const ExpressionScope& scope);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_GEO_AGGREGATES_H_
