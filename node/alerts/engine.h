// Evaluates the alerting rules for the whole cluster, on one node at a time
// (docs/adr/0021-alerts.md).
//
// That node is the leader of the system shard. Every ten seconds it polls all members for their
// samples, updates its board, wakes the notifiers, and saves the board in the cluster metadata,
// where its successor finds it. Without a leader, one of the nodes that reach each other stands in.
// A node keeps what it could not save until the next evaluator has taken it over in a poll.
//
// A receiver is notified of each change at least once, and twice if the evaluator fails between
// notifying and saving. Use the engine on the event loop only.
#ifndef QUADRAFT_NODE_ALERTS_ENGINE_H_
#define QUADRAFT_NODE_ALERTS_ENGINE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "node/alerts/digests.h"
#include "node/alerts/notifiers.h"
#include "node/alerts/samples.h"
#include "node/alerts/saved.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"

namespace quadraft::alerts {

// The parts of a node that alerts work with. All outlive the engine.
struct NodeParts {
  Env& env;
  NodeId self;
  std::string cluster;
  node::Shards& shards;
  const replica::ReplicaHost& replicas;
  node::RpcEndpoint& rpc;
  node::ClusterMetadata& records;
  const node::MetricsHistory& history;
  TaskScope& tasks;
};

class Engine {
 public:
  static constexpr Duration kPollTimeout = seconds(3);
  static constexpr Duration kSaveTimeout = seconds(5);
  // A node stands in once it has known no ready leader for this many consecutive rounds.
  static constexpr int kLeaderlessRounds = 2;

  struct LastRound {
    int64_t at_ms = kNever;
    std::shared_ptr<const Config> config;
    // The result of evaluating the rules of `config`.
    Evaluation evaluation;
    size_t without_room = 0;
  };

  Engine(NodeParts parts, std::shared_ptr<const Config> config);

  // Runs one round. Call it once per sample interval, after the members have taken their samples.
  Task<void> Round();
  void Follow(std::shared_ptr<const Config> config) { config_ = std::move(config); }

  const NodeParts& parts() const { return parts_; }
  const std::shared_ptr<const Config>& config() const { return config_; }
  const txn::RecordTable& records() const { return parts_.shards.system().state().records(); }
  const Silences& silences() { return silences_.In(records()); }
  const Notifiers& notifiers() const { return notifiers_; }
  // Returns the node that evaluates the rules, as far as this node knows.
  std::optional<NodeId> evaluator() const;

  bool evaluates() const;
  // The remaining accessors are meaningful only while this node evaluates.
  bool stands_in() const { return role_ == Role::kStandIn || role_ == Role::kUnreadyLeader; }
  const Board& board() const { return board_; }
  const LastRound& last_round() const { return last_; }
  // Returns the result of the last attempt to save.
  const Status& saving() const { return saving_; }
  const DigestComparison& digests() const { return digests_; }

 private:
  // A leader that cannot commit its first entry, as when most disks are full, is kUnreadyLeader. It
  // works from memory like a stand-in, because no other node stands in while it leads.
  enum class Role : uint8_t { kNone, kLeader, kUnreadyLeader, kStandIn };
  struct Polled {
    Answers answers;
    // Whether each member is up. Members that run older programs are up without an answer.
    std::map<NodeId, bool> up;
  };

  std::optional<NodeId> Leader() const;
  Role WantedRole();
  bool MayHave(Role role, RaftTerm term) const;
  void TakeOffice(Role role, RaftTerm term);
  void StepDown();

  void Answer(const proto::AlertPoll& poll, node::RpcEndpoint::Reply reply);
  Task<std::shared_ptr<Polled>> Poll(proto::AlertPoll poll);
  Task<Evaluation> Evaluate(std::shared_ptr<const Config> config, std::shared_ptr<Polled> polled,
                            int64_t now_ms);
  void TakeOverUnsaved(const Answers& answers);
  void UpdateBoard(const Polled& polled, bool sees_all);
  Task<void> Save();

  const NodeParts parts_;
  std::shared_ptr<const Config> config_;
  Role role_ = Role::kNone;
  // The term in which this node began to evaluate as the leader.
  RaftTerm term_;
  int leaderless_rounds_ = 0, unready_rounds_ = 0;
  std::optional<NodeId> stand_in_;
  // While this node has no role, the board holds only what is not saved.
  Board board_;
  // The values for AlertPoll::taken.
  std::map<NodeId, uint64_t> taken_;
  node::MetricsHistory up_;
  LastRound last_;
  DigestComparison digests_;
  SavedSilences silences_;
  // True while Save is running.
  bool saves_ = false;
  Status saving_;
  Notifiers notifiers_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_ENGINE_H_
