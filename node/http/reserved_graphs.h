// Keeps an upgrade from being finalized while users have a graph whose name that would reserve
// (core/rdf/internal_graph.h). Clients could no longer insert into such a graph.
#ifndef QUADRAFT_NODE_HTTP_RESERVED_GRAPHS_H_
#define QUADRAFT_NODE_HTTP_RESERVED_GRAPHS_H_

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/time.h"

namespace quadraft::node {

class Queries;
class ReadSnapshots;

inline constexpr Duration kReservedGraphsTimeout = seconds(30);

// Reads the names of all graphs, whatever rights the operator has. Returns FailedPrecondition if
// one is reserved, and Unavailable if a shard cannot be read by the deadline.
Task<Status> CheckNoReservedGraph(ReadSnapshots& snapshots, Queries& queries,
                                  MonotonicTime deadline, bool reserves_shapes_graph = false);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_RESERVED_GRAPHS_H_
