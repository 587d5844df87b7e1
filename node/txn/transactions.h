// A node's part in transactions over several shards. It commits the transactions of its own
// clients, recovers those that other coordinators have abandoned, and answers for the shards that
// it leads (node/txn/shard_leader.h). core/txn has the protocol, and this class adds messages and
// time.
//
//   const txn::TransactionId id = transactions.NewId(first_grant, snapshot);
//   txn::TransactionFact outcome =
//       co_await transactions.Commit(txn::TransactionPlan::Make(id, ...), deadline);
//
// Each request is resent to the shard's current leader until it is answered, so it may be handled
// twice. Use this on the event loop only.
//
// The prepares of a large transaction can take many seconds to reach the logs. They are uploaded in
// chunks (node/txn/prepare_upload.h), and meanwhile the coordinator sends keep-alives to the
// leaders, which then do not recover the transaction. Keep-alives affect only when recovery begins;
// it is safe at any time.
#ifndef QUADRAFT_NODE_TXN_TRANSACTIONS_H_
#define QUADRAFT_NODE_TXN_TRANSACTIONS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/coordinator.h"
#include "node/base/rpc.h"
#include "node/base/signal.h"
#include "node/shard/shards.h"
#include "node/txn/oracle.h"
#include "node/txn/prepare_receiver.h"
#include "node/txn/prepare_sender.h"
#include "node/txn/read_indexes.h"
#include "node/txn/shard_leader.h"

namespace quadraft::node {

class Transactions {
 public:
  // The pause after a shard could not answer.
  static constexpr Duration kRetryDelay = milliseconds(10);
  // A request is sent again after this time.
  static constexpr Duration kRequestTimeout = seconds(1);
  // How long Commit waits for the outcome beyond the client's deadline.
  static constexpr Duration kOutcomeTimeout = seconds(2);
  // How long a node tries to clean up after a transaction. Other nodes then recover what is left.
  static constexpr Duration kClearingUpMax = seconds(30);
  // The most recoveries that may run on one node at the same time.
  static constexpr size_t kRecoveriesMax = 1024;
  // A transaction is large if it writes more than this to all of its shards together.
  static constexpr size_t kLargeBytes = 256u << 10;
  static constexpr Duration kKeepAliveInterval = milliseconds(200);
  // One keep-alive defers recovery for this long.
  static constexpr Duration kKeepAliveLease = seconds(3);
  // A coordinator that has heard from no leader for this long sends no keep-alives, so that one
  // unreachable shard does not keep the others locked until the client's deadline.
  static constexpr Duration kStalledAfter = seconds(5);
  // A node remembers keep-alives of this many transactions and ignores those of further ones.
  static constexpr size_t kKeptAliveMax = 1024;

  Transactions(Env& env, NodeId self, Shards& shards, const replica::ReplicaHost& replicas,
               Oracle& oracle, RpcEndpoint& rpc, TaskScope& tasks,
               const TransactionOptions& options);

  const TransactionOptions& options() const { return options_; }
  // How much this node holds of prepares that other nodes are uploading.
  size_t uploaded_bytes() const { return receiver_.held_bytes(); }
  // Call this whenever the shards may have got other groups.
  void FollowShards();
  // The cluster must be stamped (Shards::stamped).
  ShardLeader& leader(ShardId shard) { return *leaders_.at(shard); }
  // Returns null for an unknown group. The result lives as long as the group's Shard.
  ShardLeader* LeaderOf(GroupId group) const;

  txn::TransactionId NewId(Timestamp first_grant, Timestamp snapshot) {
    return {first_grant, snapshot, incarnation_, next_number_++};
  }
  // Returns what the log of the transaction's anchor says or will say, or kUnknown if that could
  // not be learnt in time. At the deadline the coordinator gives the transaction up, but it may
  // have committed already.
  Task<txn::TransactionFact> Commit(txn::TransactionPlan plan, MonotonicTime deadline);

  // Call this before Commit. A transaction whose prepare reaches a shard without a majority can be
  // neither committed nor aborted, and keeps its locks in the other shards. So each shard of `plan`
  // that has no known leader, or is reported to have no majority, must answer first. Returns
  // Unavailable, naming the shard, if one does not. It waits only if there is such a shard.
  Task<Status> CheckShardsAnswer(const txn::TransactionPlan& plan, MonotonicTime deadline);

  // Returns true if this node coordinates a transaction that some shard has prepared and whose
  // outcome is not known.
  bool IsCommitting() const;

  ReadIndexes& read_indexes() { return read_indexes_; }
  // Returns the index of the group's quiet mark if this node knows one for `at`, and else zero.
  LogIndex QuietIndex(GroupId group, Timestamp at) const {
    return oracle_.marks().IndexFor(group, at);
  }

 private:
  // A running coordinator or recovery, which lasts until it has cleaned up.
  struct Run {
    explicit Run(Env& env) : news(env) {}
    std::function<std::vector<txn::ShardRequest>()> requests;
    std::function<void(const txn::ShardAnswer&)> receive;
    std::function<bool()> done;
    std::set<std::pair<txn::ShardRequest::Kind, BucketRange>> asked;
    Signal news;
    // The size of the chunks in which a large transaction's prepares go; zero for all other runs.
    size_t chunk_bytes = 0;
    // When a leader last answered a request or took a chunk.
    MonotonicTime progressed;
  };
  using RunPtr = std::shared_ptr<Run>;

  Task<void> Drive(RunPtr run, MonotonicTime until);
  Task<void> Ask(RunPtr run, txn::ShardRequest request);
  Task<StatusOr<txn::ShardAnswer>> Send(RunPtr run, const txn::ShardRequest& request);
  // Sends keep-alives until the outcome is known, or until `deadline`.
  Task<void> KeepAlive(RunPtr run, std::shared_ptr<const txn::Coordinator> machine,
                       txn::TransactionHead head, MonotonicTime deadline);
  void OnKeepAlive(std::string_view bytes, RpcEndpoint::Reply reply);
  void DeferRecovery(const txn::TransactionId& id);
  Task<StatusOr<txn::ShardAnswer>> AnswerHere(txn::ShardRequest request);
  void Recover(const txn::TransactionHead& head);
  Task<void> RunRecovery(txn::TransactionHead head);
  void OnRequest(std::string_view bytes, RpcEndpoint::Reply reply);

  Env& env_;
  const NodeId self_;
  Shards& shards_;
  Oracle& oracle_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  const TransactionOptions options_;
  const uint64_t incarnation_;
  uint64_t next_number_ = 1;
  // There is one for each Shard, including the retired ones.
  std::map<GroupId, std::unique_ptr<ShardLeader>> leaders_by_group_;
  // These are the leaders of the present shards.
  std::map<ShardId, ShardLeader*> leaders_;
  // The coordinators whose clients are waiting.
  std::set<const txn::Coordinator*> committing_;
  std::set<txn::TransactionId> recovering_;
  std::map<txn::TransactionId, MonotonicTime> kept_alive_until_;
  PrepareSender sender_;
  PrepareReceiver receiver_;
  ReadIndexes read_indexes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_TRANSACTIONS_H_
