// Updates that touch one shard of several. The shard's leader evaluates them at the latest state,
// checks with ShardLeader::Holds that the result is still valid, and logs one entry with a
// timestamp from the oracle.
//
//   if (const auto shard = updates.OneShardOf(*change, ReadSetOf(*change)))   // On any node.
//     response = co_await updates.Run(*shard, change, deadline);
//
// Unavailable, Aborted, ResourceExhausted: nothing was done. DeadlineExceeded: the outcome is unknown.
#ifndef QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/shard/leader_call.h"
#include "node/shard/shards.h"
#include "node/txn/transactions.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

class ShardUpdates {
 public:
  using Request = std::shared_ptr<const proto::MutationRequest>;

  ShardUpdates(Env& env, NodeId self, Shards& shards, Transactions& transactions, RpcEndpoint& rpc,
               TaskScope& tasks, Metrics& metrics, UpdateEvaluation& evaluation,
               const QueryResources& resources);

  // The only shard that the update reads and writes. nullopt: there are more; or it needs what only the other way has (sessions, conditions,
  // emptied graphs).
  std::optional<size_t> OneShardOf(const Change& change,
                                   const std::vector<txn::ReadPattern>& read_set) const;
  Task<StatusOr<proto::MutationResponse>> Run(size_t shard, ChangePtr change,
                                              MonotonicTime deadline);

 private:
  void OnRequest(std::string_view bytes, RpcEndpoint::Reply reply);
  Task<StatusOr<proto::MutationResponse>> RunHere(size_t shard, ChangePtr change,
                                                  MonotonicTime deadline);
  // Checks the limits and logs `done`. Call it in the turn in which ShardLeader::Holds was true.
  Task<StatusOr<proto::MutationResponse>> Commit(ShardLeader& leader,
                                                 std::shared_ptr<const txn::Footprint> locks,
                                                 Evaluated done, MonotonicTime deadline);

  Env& env_;
  const NodeId self_;
  Shards& shards_;
  Transactions& transactions_;
  TaskScope& tasks_;
  Metrics& metrics_;
  UpdateEvaluation& evaluation_;
  const QueryResources& resources_;
  LeaderCalls calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_
