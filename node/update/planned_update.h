// Evaluates an update whose first WHERE part reads shards of other nodes. That part gets the plan
// of a query (sparql/distributed/distributed_run.h), and the rest of the update gathers what it
// reads.
#ifndef QUADRAFT_NODE_UPDATE_PLANNED_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_PLANNED_UPDATE_H_

#include <string>

#include "node/update/update_evaluation.h"

namespace quadraft::node {

// Later operations see the writes of earlier ones, which the shards do not have.
bool HasPlannedWhere(const Change& change, const DatasetView& dataset);

// Returns what EvaluateChange would. The reads of the result cover those of the plan's steps.
Task<StatusOr<Evaluated>> EvaluatePlanned(Env& env, const QueryResources& resources,
                                          ChangePtr change, DatasetView dataset,
                                          std::string blank_prefix, sparql::QueryLimits limits);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_PLANNED_UPDATE_H_
