// Evaluates the alerting rules for the whole cluster, on one node at a time (docs/adr/0021-alerts.md).
//
// That node is the leader of the first shard. Every ten seconds it polls all members for their
// samples, updates its board, wakes the couriers, and saves the board in the cluster's records,
// where its successor finds it. Without a leader one of the nodes that reach each other stands in.
// A node keeps what it could not save until the next evaluator has taken it over by a poll.
//
// A receiver hears of each change at least once, and twice when the evaluator is lost between
// telling and saving. Loop only.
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
  // A node stands in once it has known no leader in so many rounds, one after the other.
  static constexpr int kLeaderlessRounds = 2;

  struct LastRound {
    int64_t at_ms = kNever;
    std::shared_ptr<const Config> config;
    Evaluation evaluation;  // Of those rules.
    size_t without_room = 0;
  };

  Engine(NodeParts parts, std::shared_ptr<const Config> config);

  // Called once in each interval of the history, after the members have taken their samples.
  Task<void> Round();
  void Follow(std::shared_ptr<const Config> config) { config_ = std::move(config); }

  const NodeParts& parts() const { return parts_; }
  const std::shared_ptr<const Config>& config() const { return config_; }
  const txn::RecordTable& records() const { return parts_.shards.system().state().records(); }
  const Silences& silences() { return silences_.In(records()); }
  const Notifiers& notifiers() const { return notifiers_; }
  // The node that evaluates, as far as this one knows.
  std::optional<NodeId> evaluator() const;

  bool evaluates() const;
  // The rest means something only while this node evaluates.
  bool stands_in() const { return role_ == Role::kStandIn; }
  const Board& board() const { return board_; }
  const LastRound& last_round() const { return last_; }
  const Status& saving() const { return saving_; }  // How the last attempt to save ended.
  const DigestComparison& digests() const { return digests_; }

 private:
  enum class Role : uint8_t { kNone, kLeader, kStandIn };
  struct Polled {
    Answers answers;
    std::map<NodeId, bool> up;  // Of each member. Older programs are up without an answer.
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
  RaftTerm term_;  // In which this node took office as the leader.
  int leaderless_rounds_ = 0;
  std::optional<NodeId> stand_in_;
  Board board_;                       // Without a role, only what is not saved.
  std::map<NodeId, uint64_t> taken_;  // For AlertPoll::taken.
  node::MetricsHistory up_;
  LastRound last_;
  DigestComparison digests_;
  SavedSilences silences_;
  bool saves_ = false;  // Save is under way.
  Status saving_;
  Notifiers notifiers_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_ENGINE_H_
