// Lists the graphs of the whole store under their stored names, whatever rights anybody has.
#ifndef QUADRAFT_NODE_QUERY_STORED_GRAPHS_H_
#define QUADRAFT_NODE_QUERY_STORED_GRAPHS_H_

#include <cstddef>
#include <functional>
#include <vector>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/time.h"
#include "core/rdf/term.h"

namespace quadraft::node {

class Queries;
class ReadSnapshots;

// Returns at most `count_max` graphs that have quads and satisfy `wanted`, which runs on a worker.
// The error is Unavailable if a shard cannot be read.
Task<StatusOr<std::vector<rdf::Term>>> FindStoredGraphs(
    ReadSnapshots& snapshots, Queries& queries, std::function<bool(const rdf::Term&)> wanted,
    size_t count_max, MonotonicTime deadline);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_STORED_GRAPHS_H_
