// Every change to the data, from a client's request to its answer (docs/life_of_an_update.md). In a cluster with several shards
// node/update/cross_shard_update.h does it, but for the beginning and end of sessions, which the first shard keeps. Else it goes to the node that leads the shard,
// which evaluates and proposes it (node/update/latched_update.h); when that node leads no more, to the next one.
//
//   proto::MutationRequest request; request.set_update("INSERT DATA { <a> <b> <c> }");
//   StatusOr<proto::MutationResponse> r = co_await mutations.Run(std::move(request), deadline);
//
// Errors: Unavailable: nothing was done, no leader could be reached in time. DeadlineExceeded: the outcome is unknown.
// InvalidArgument, Unimplemented: the update's text. ResourceExhausted: too much is under way; nothing was done.
// FailedPrecondition: the request's condition does not hold. It is judged at the update's own place in the log, as if it were a
// WHERE part: of two clients that name the same state only one changes it.
//
// In a session (node/shard/sessions.h) a try whose outcome is unknown is followed by another one until the deadline: the log does the
// update once. Whatever answer the client gets for good is an entry: an error that the evaluation gives as well, lest an earlier copy
// that is still under way be done after it was refused. Responses carry a txn::SessionVerdict then.
#ifndef QUADRAFT_NODE_UPDATE_MUTATIONS_H_
#define QUADRAFT_NODE_UPDATE_MUTATIONS_H_

#include <functional>
#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/shard/leader_call.h"
#include "node/shard/shard.h"
#include "node/update/cross_shard_update.h"
#include "node/update/latched_update.h"

namespace quadraft::node {

class Mutations {
 public:
  // `shard`: the first one, and all there is unless `wide` is given, which then does all updates. `sessions_known`: SessionOptions::known.
  Mutations(Env& env, NodeId self, Shard& shard, WideUpdates* wide, RpcEndpoint& rpc, Remote& remote, Metrics& metrics,
            TaskScope& tasks, const QueryResources& resources, bool sessions_known = true);

  // `patience`: how long to look for a leader, not counting time spent at work. `client_gone`: whether nobody waits for the answer any more.
  Task<StatusOr<proto::MutationResponse>> Run(proto::MutationRequest request, MonotonicTime deadline, Duration patience,
                                              std::function<bool()> client_gone = nullptr);

  // A prefix for blank node labels that no other request of any node ever gets.
  std::string FreshBlankPrefix() { return proposals_.FreshBlankPrefix(); }

 private:
  using Request = std::shared_ptr<const proto::MutationRequest>;

  void Handle(RpcMethod method);
  bool IsWide(const proto::MutationRequest& request) const;
  Task<StatusOr<proto::MutationResponse>> RunHere(Request request, MonotonicTime deadline);
  Task<StatusOr<proto::MutationResponse>> Forward(NodeId leader, Request request, MonotonicTime deadline);
  bool Expired(MonotonicTime deadline) const { return env_.clock().Now() >= deadline; }

  Env& env_;
  const NodeId self_;
  Shard& shard_;
  RpcEndpoint& rpc_;
  Metrics& metrics_;
  TaskScope& tasks_;
  WideUpdates* const wide_;
  const QueryResources& resources_;
  LeaderCalls calls_;
  UpdateProposals proposals_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_MUTATIONS_H_
