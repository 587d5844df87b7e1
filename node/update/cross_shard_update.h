// Updates in a cluster with several shards. One that touches a single shard is its leader's (node/update/shard_update.h). Else the node that gets it evaluates it at a moment of the whole dataset, cuts what it does into
// the shards' parts, and commits these as one transaction (docs/life_of_an_update.md).
//
//   StatusOr<proto::MutationResponse> response = co_await updates.Run(request, deadline, client_gone);
//
// When somebody else has changed what it read, or writes, it is evaluated anew; it grows older with that, and the older one is let pass. An
// update in a session records its outcome in the first shard, with the commit.
//
// Errors are those of Mutations. Loop only.
#ifndef QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/txn/coordinator.h"
#include "node/base/metrics.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/txn/cross_shard_snapshots.h"
#include "node/txn/transactions.h"
#include "node/update/shard_update.h"
#include "node/update/update_evaluation.h"
#include "node/update/update_parts.h"

namespace quadraft::node {

class WideUpdates {
 public:
  using Request = std::shared_ptr<const proto::MutationRequest>;
  // Shards that are only read log that, too, when they are no more than these: then one round is enough.
  static constexpr size_t kLoggedReadsMax = 4;

  WideUpdates(Env& env, NodeId self, Shards& shards, CrossShardSnapshots& moments,
              Transactions& transactions, RpcEndpoint& rpc, TaskScope& tasks, Remote& remote,
              Metrics& metrics, const QueryResources& resources);

  Task<StatusOr<proto::MutationResponse>> Run(Request request, MonotonicTime deadline,
                                              std::function<bool()> client_gone);

 private:
  Task<StatusOr<ChangePtr>> Read(Request request, MonotonicTime deadline);
  // One try. Aborted: others were in the way. `change`: or why there is none, which a session is to know.
  Task<StatusOr<proto::MutationResponse>> Try(const proto::MutationRequest& request,
                                              const StatusOr<ChangePtr>& change,
                                              std::vector<txn::ReadPattern> read_set,
                                              Timestamp* first_grant, MonotonicTime deadline);
  Task<StatusOr<UpdateParts>> Evaluate(ChangePtr change, DatasetView content,
                                       MonotonicTime deadline);
  Task<StatusOr<proto::MutationResponse>> Commit(const proto::MutationRequest& request,
                                                 StatusOr<UpdateParts> parts, Timestamp first_grant,
                                                 Timestamp snapshot, MonotonicTime deadline);
  Task<txn::TransactionPlan> PlanOf(UpdateParts parts, txn::TransactionId id, std::string session);
  bool Expired(MonotonicTime deadline) const { return env_.clock().Now() >= deadline; }

  Env& env_;
  Shards& shards_;
  CrossShardSnapshots& moments_;
  Transactions& transactions_;
  Remote& remote_;
  Metrics& metrics_;
  const QueryResources& resources_;
  UpdateEvaluation evaluation_;
  ShardUpdates alone_;
  Random& random_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
