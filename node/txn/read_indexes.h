// Asks the leaders of shards how far a replica must apply its log before it reads, and answers that
// for the shards which this node leads.
//
// The readers of one poll of the event loop share one request to each node. It names the highest of
// their timestamps, because a leader that closes a timestamp closes all lower ones too.
//
//   request  the timestamp, and the wire number of each shard
//   answer   an index for each shard, or zero if the node could not answer for it
//
// In the method kReadIndexes, each shard's number is followed by ReplicaHost::FollowedTerm, and the
// timestamp may be zero. The first programs with shards know only kPromise.
//
// A request of the method kReadIndexesAndTerms begins with a count and so many groups that its
// sender leads. The answer begins with the receiver's FollowedTerm for each of them, which spares
// those groups a round of heartbeats (ADR 0061). Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_READ_INDEXES_H_
#define QUADRAFT_NODE_TXN_READ_INDEXES_H_

#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "node/base/rpc.h"
#include "node/shard/shards.h"
#include "node/txn/shard_leader.h"

namespace quadraft::node {

class ReadIndexes {
 public:
  // A leader answers within this time, or not at all.
  static constexpr Duration kRequestTimeout = seconds(1);
  // After this time the readers of different shards ask apart, so that a shard that cannot answer
  // holds up no other.
  static constexpr Duration kSharedWaitMax = milliseconds(100);

  // The references must outlive this object, and `tasks` must be destroyed before it.
  struct Parts {
    Env& env;
    NodeId self;
    Shards& shards;
    const replica::ReplicaHost& replicas;
    RpcEndpoint& rpc;
    TaskScope& tasks;
  };
  ReadIndexes(Parts parts, std::function<ShardLeader*(GroupId)> leader_of);

  // Has the leaders commit all later writes above `snapshot`, and returns the indexes in the order
  // of `shards`. A `snapshot` of zero asks for the latest state of one shard (ADR 0018).
  // Unavailable means that some leader did not answer, and the caller asks again.
  Task<StatusOr<std::vector<LogIndex>>> Ask(std::vector<ShardRef> shards, Timestamp snapshot,
                                            MonotonicTime deadline);

 private:
  struct Reader;
  // One shard of one reader.
  struct Wanted {
    std::shared_ptr<Reader> reader;
    size_t position = 0;
  };
  struct AskedShard {
    GroupId group;
    RaftTerm followed;
  };
  struct Request {
    Timestamp snapshot;
    MonotonicTime deadline;
    // The key is the shard's wire number.
    std::map<uint64_t, std::pair<GroupId, std::vector<Wanted>>> shards;
    size_t readers = 0;
    const Reader* last_reader = nullptr;
  };
  // The requests for the readers of one poll, by leader.
  struct Requests {
    std::map<NodeId, Request> by_leader;
    size_t readers = 0;
  };
  using Done = absl::AnyInvocable<void(std::vector<LogIndex>)>;

  void SendWaiting();
  void SendApart(NodeId leader, const Request& shared);
  // Moves the shards out of `own` that are confirmed if `follower` follows this node.
  Request TakeConfirmedBy(NodeId follower, Request* own) const;
  // `own` has shards of this node, which are closed when the answer has brought the leader's terms.
  void Send(NodeId leader, Request request, Request own);
  static void Deliver(const Request& request, std::vector<LogIndex> indexes);
  // Takes the terms for `own` off the front of an answer of `follower`, which may be empty.
  void CloseOwn(NodeId follower, const std::shared_ptr<const Request>& own,
                std::string_view* answer);
  void OnRequest(NodeId from, RpcMethod method, std::string_view bytes, RpcEndpoint::Reply reply);
  void AnswerHere(NodeId from, const std::vector<AskedShard>& shards, Timestamp snapshot,
                  MonotonicTime deadline, Done done);

  const Parts parts_;
  const std::function<ShardLeader*(GroupId)> leader_of_;
  // The requests that leave at the end of this poll, by whether they have a timestamp.
  std::map<bool, Requests> waiting_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_READ_INDEXES_H_
