// The three ways to fill the table of the partitioner `subjects` (docs/adr/0049-subject-tables.md).
// Each returns FailedPrecondition if the data gives it nothing to work with.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_PLANS_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_PLANS_H_

#include <string>

#include "tools/cli/partition/planner.h"

namespace quadraft::cli {

// Places subjects together that link to each other. If the table cannot hold all of them, it gets
// those whose links weigh most.
StatusOr<PartitionPlan> CommunitiesPlan(const PlanningInput& input);
// Places subjects together that have the same objects.
StatusOr<PartitionPlan> SimilarityPlan(const PlanningInput& input);
// Gives each chosen class whole shards, in proportion to its quads, and the remaining shards to all
// other subjects. It appends to `notes` one line for each class, which names its shards.
StatusOr<PartitionPlan> ClassesPlan(const PlanningInput& input, std::string* notes);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_SUBJECT_PLANS_H_
