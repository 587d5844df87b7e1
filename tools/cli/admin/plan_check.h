// Finds the IRIs that the plan of a cluster's partitioner still names although no quad needs them.
// An erasure cannot remove splitters, and redacts other plans only after an upgrade is finalized
// (docs/erasure.md), so `compact --erase` reports what is left.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_PLAN_CHECK_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_PLAN_CHECK_H_

#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::cli {

// Returns, in ascending order, the splitters that are no subject, the prefixes that no subject has,
// or the predicates that no quad has. It sends a query only if the plan names any IRI. For prefixes
// that query reads all subjects.
Task<StatusOr<std::vector<std::string>>> FindUnusedPlanIris(Env& env,
                                                            std::vector<std::string> endpoints,
                                                            Duration timeout);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_PLAN_CHECK_H_
