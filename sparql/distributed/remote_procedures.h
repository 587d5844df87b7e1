// Runs the procedures of a query over remote shards. Each query that a procedure asks for is cut
// into fragments like any other, so the shards evaluate it and send only its rows.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_PROCEDURES_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_PROCEDURES_H_

#include <memory>

#include "core/base/task.h"
#include "sparql/algebra/algebra.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::sparql {

// Replaces every call in *query by its results. If one of them is a table, the query must then run
// in the rounds of `gatherer`, whose ids the table has. Call it on the event loop.
Task<Status> RunRemoteProcedures(std::shared_ptr<Query> query, std::shared_ptr<Gatherer> gatherer);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_REMOTE_PROCEDURES_H_
