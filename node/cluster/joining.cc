#include "node/cluster/joining.h"

#include <string>
#include <utility>

#include "node/base/errors.h"
#include "node/cluster/shard_agreement.h"

namespace quadraft::node {

Joining::Joining(Env& env, NodeId self, RpcEndpoint& rpc) : env_(env), self_(self), rpc_(rpc) {
  env_.network().OnMessage(Channel::kRaft,
                           [weak = std::weak_ptr<Waiter>(waiter_)](NodeId from, std::string_view) {
                             const std::shared_ptr<Waiter> waiter = weak.lock();
                             if (waiter && *waiter) std::exchange(*waiter, nullptr)(from);
                           });
  // Without a handler this node would be taken for an older program with one shard.
  rpc_.Handle(RpcMethod::kShardCount, [self](NodeId, std::string_view, RpcEndpoint::Reply reply) {
    reply(Unavailable("node ", self, " has not joined a cluster yet"));
  });
}

Task<ShardCount> Joining::LearnShards() {
  while (true) {
    const NodeId contact =
        co_await Callback<NodeId>([&](auto done) { *waiter_ = std::move(done); });
    const StatusOr<ShardCount> count = co_await AskShardCount(rpc_, contact);
    if (!count.ok()) {
      co_await Sleep(env_.executor(), ShardAgreement::kRetryDelay);
      continue;
    }
    const std::string kind =
        count->elastic ? std::string("is elastic")
                       : StrCat("has ", count->shards, count->shards == 1 ? " shard" : " shards");
    env_.Log(LogLevel::kInfo,
             StrCat("node ", self_, " joins the cluster of node ", contact, ", which ", kind));
    co_return *count;
  }
}

http::Response Joining::Answer(const http::Request& request) const {
  const std::string why = StrCat("node ", self_, " belongs to no cluster yet: it waits for ",
                                 "`quadraft member add ", self_, " HOST:PORT`");
  return InterimResponse(request, "leader", why);
}

}  // namespace quadraft::node
