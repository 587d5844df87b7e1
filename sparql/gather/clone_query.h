// Copies a parsed query. The engine consumes a query, and a gathering read runs it several times.
#ifndef QUADRAFT_SPARQL_GATHER_CLONE_QUERY_H_
#define QUADRAFT_SPARQL_GATHER_CLONE_QUERY_H_

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

Query CloneQuery(const Query& query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_CLONE_QUERY_H_
