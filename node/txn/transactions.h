// Transactions over several shards, as a node takes part in them: it commits those of its own clients, ends those that others have left
// behind, and answers for the shards that it leads (node/txn/shard_leader.h). The rules are those of core/txn; here are messages and time.
//
//   const txn::TransactionId id = transactions.NewId(first_grant, snapshot);
//   txn::TransactionFact outcome = co_await transactions.Commit(txn::TransactionPlan::Make(id, ...), deadline);
//   StatusOr<std::vector<LogIndex>> from = co_await transactions.CloseTimestamp(shards, snapshot, deadline);
//
// Requests are sent to whoever leads a shard, again and again until they are answered; each may be done twice. Loop only.
//
// The prepares of a large transaction can take many seconds to reach the logs. They are uploaded in
// chunks (node/txn/prepare_upload.h), and meanwhile the coordinator sends keep-alives to the leaders,
// which then do not recover the transaction. Keep-alives affect only when recovery begins; it is
// safe at any time.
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
#include "node/txn/shard_leader.h"

namespace quadraft::node {

class Transactions {
 public:
  static constexpr Duration kRetryDelay = milliseconds(10);  // After a shard could not answer.
  static constexpr Duration kRequestTimeout = seconds(1);    // Then it is sent again.
  static constexpr Duration kOutcomePatience = seconds(2);   // Behind the deadline of a client.
  static constexpr Duration kClearingUpMax = seconds(30);    // Then others find what is left.
  static constexpr size_t kRecoveriesMax = 1024;             // Under way on one node.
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

  Transactions(Env& env, NodeId self, Shards& shards, Oracle& oracle, RpcEndpoint& rpc,
               TaskScope& tasks, const TransactionOptions& options);

  const TransactionOptions& options() const { return options_; }
  // How much this node holds of prepares that other nodes are uploading.
  size_t uploaded_bytes() const { return receiver_.held_bytes(); }
  ShardLeader& leader(ShardId shard) { return *leaders_.at(shard); }

  txn::TransactionId NewId(Timestamp first_grant, Timestamp snapshot) {
    return {first_grant, snapshot, incarnation_, next_number_++};
  }
  // What the log of the transaction's anchor says, or will. kUnknown: nobody could say in time. At the deadline it is given up, which may
  // come too late.
  Task<txn::TransactionFact> Commit(txn::TransactionPlan plan, MonotonicTime deadline);

  // It commits one of which some shard has a prepare, and the outcome is not known.
  bool IsCommitting() const;

  // Asks the leaders of `shards` to commit all later writes above `snapshot`. Returns, in the same
  // order, the index that a replica of each must apply before it reads at `snapshot`. Unavailable
  // means that some leader did not answer, and the caller asks again.
  Task<StatusOr<std::vector<LogIndex>>> CloseTimestamp(std::vector<ShardRef> shards,
                                                       Timestamp snapshot, MonotonicTime deadline);

 private:
  // A coordinator or a recovery, until all is cleared up.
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
  using Indexes = std::vector<LogIndex>;  // In the order of the question; zero: not promised.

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
  void OnCloseTimestamp(std::string_view bytes, RpcEndpoint::Reply reply);
  Task<void> CloseHere(std::vector<ShardRef> shards, Timestamp snapshot, MonotonicTime deadline,
                       absl::AnyInvocable<void(Indexes)> done);
  Task<void> CloseOne(ShardId shard, Timestamp snapshot, MonotonicTime deadline,
                      absl::AnyInvocable<void(LogIndex)> done);

  Env& env_;
  const NodeId self_;
  Shards& shards_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  const TransactionOptions options_;
  const uint64_t incarnation_;
  uint64_t next_number_ = 1;
  std::map<ShardId, std::unique_ptr<ShardLeader>> leaders_;
  std::set<const txn::Coordinator*> committing_;  // Whose clients wait.
  std::set<txn::TransactionId> recovering_;
  std::map<txn::TransactionId, MonotonicTime> kept_alive_until_;
  PrepareSender sender_;
  PrepareReceiver receiver_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_TRANSACTIONS_H_
