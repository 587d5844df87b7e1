// What an update would change, for `dry-run=true`. This node prepares and evaluates the update as
// the update path does, at a linearizable snapshot, and writes nothing. Others may change the data
// before the client sends the real update.
#ifndef QUADRAFT_NODE_UPDATE_DRY_RUN_H_
#define QUADRAFT_NODE_UPDATE_DRY_RUN_H_

#include "core/base/task.h"
#include "core/proto/rpc.pb.h"
#include "node/query/queries.h"
#include "node/query/transaction_scope.h"
#include "node/update/quad_counts.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

// The errors are those of the update itself.
Task<StatusOr<QuadCounts>> DryRun(Executor& executor, UpdateEvaluation& evaluation,
                                  Queries& queries, proto::MutationRequest request, PrincipalPtr by,
                                  MonotonicTime deadline,
                                  std::shared_ptr<TransactionScope> transaction = nullptr);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_DRY_RUN_H_
