// Refuses what a pattern asks for and this engine does not do, before any row is read. Parts of a
// pattern (EXISTS, GRAPH loops) are planned only when a row reaches them, so an error from there
// would depend on the data.
#ifndef QUADRAFT_SPARQL_EXEC_SUPPORTED_H_
#define QUADRAFT_SPARQL_EXEC_SUPPORTED_H_

#include "core/base/status.h"
#include "sparql/algebra/algebra.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

// Returns Unimplemented for an unknown function, and for a predicate that another store computes
// (sparql/algebra/foreign_vocabulary.h) unless a quad of `view`, in any graph, has that predicate.
// Returns InvalidArgument for a call with the wrong number of arguments. SERVICE is not looked
// into.
Status CheckSupported(const Pattern& pattern, const store::ReadView& view);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_SUPPORTED_H_
