// Changes records of the cluster metadata by compare-and-swap, and repeats a change that has lost
// against another. Features use this through node/feature/catalog.h.
//
//   RecordEdit clear = [](std::optional<std::string>* value) { ... };
//   co_await ChangeByPlan(metadata, system, PlanOfEdit(system, name, clear), deadline);
#ifndef QUADRAFT_NODE_CLUSTER_RECORD_CHANGES_H_
#define QUADRAFT_NODE_CLUSTER_RECORD_CHANGES_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/time.h"
#include "core/txn/records.h"

namespace quadraft::node {

class ClusterMetadata;
class Shard;

using RecordChanges = std::vector<txn::RecordChange>;

// Makes the changes that `plan` derives from the present records, all or none. If the condition of
// one fails, this brings the records up to date and calls `plan` again. Nothing is written if that
// fails, or if its changes would leave all records as they are. It has the errors of
// ClusterMetadata::Change, and returns Aborted if other requests have won every attempt.
using RecordPlan = std::function<StatusOr<RecordChanges>()>;
Task<Status> ChangeByPlan(ClusterMetadata& metadata, Shard& system, RecordPlan plan,
                          MonotonicTime deadline);

// Returns the plan that changes one record. `edit` gets its value, or nullopt if there is none.
// `system` must outlive the plan.
using RecordEdit = std::function<Status(std::optional<std::string>* value)>;
RecordPlan PlanOfEdit(const Shard& system, std::string name, RecordEdit edit);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_RECORD_CHANGES_H_
