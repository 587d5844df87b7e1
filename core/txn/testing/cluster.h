// Shards, coordinators and recoveries in one object, with every message in the caller's hands. For tests.
//
// Each shard is a letter, each quad a shard's letter and a number: "a1". A log applies at once what its leader proposes; grants come when they are
// asked for. The orders of events that this leaves out are the explorer's (core/txn/explorer).
#ifndef QUADRAFT_CORE_TXN_TESTING_CLUSTER_H_
#define QUADRAFT_CORE_TXN_TESTING_CLUSTER_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/txn/coordinator.h"
#include "core/txn/participant.h"
#include "core/txn/replica_read.h"

namespace quadraft::txn {

struct PlanText {
  std::string name;
  CommitMode mode = CommitMode::kParallel;
  std::vector<std::string> reads, writes;  // Quads.
};

class Cluster {
 public:
  struct Message {
    std::string from, to;  // Coordinators go by the name of their transaction, recoveries by "X@A".
    std::variant<ShardRequest, ShardAnswer> body;
    std::string Describe() const;
  };

  explicit Cluster(int shards);

  // Each says what happens in lines of `trace`.
  void Begin(const PlanText& plan);  // Grant, evaluation, and the first requests.
  void Write(const std::string& name, const std::string& quad);
  void Read(const std::string& quad);
  void Snapshot(const std::vector<std::string>& quads);
  void Recover(const std::string& transaction, char shard);
  void Resend(const std::string& machine);  // What it waits for, once more.
  void GiveUp(const std::string& transaction);
  void Die(const std::string& machine);
  void ChangeLeader(char shard);
  void Forget(Timestamp oldest_grant);
  void Deliver(size_t message);  // Of `bag`; it is removed.

  // Delivers, sends again, and lets shards recover what they have prepared, until nothing is left to do or kRoundsMax rounds are over.
  void Settle();
  // What the client of a transaction was told: "committed at 3", "aborted", "outcome unknown", "not answered".
  std::string Outcome(const std::string& transaction) const;
  // Logs agree with each other and with that. Else what is wrong.
  std::string Disagreement(const std::string& transaction) const;
  std::string Describe() const;  // Every shard.
  std::string TakeTrace() { return std::exchange(trace_, {}); }

  std::vector<Message> bag;  // In the order in which they were sent.

 private:
  struct Row {
    Timestamp timestamp;
    std::string writer;
  };
  struct Shard {
    TransactionTable table;
    Participant leader;
    uint64_t applied = 0;
    std::map<std::string, std::vector<Row>> rows;
    std::vector<Message> waiting;
  };
  struct Machine {
    std::optional<Coordinator> coordinator;
    std::optional<Recovery> recovery;
    std::vector<ShardRequest> Requests() const {
      return coordinator ? coordinator->Requests() : recovery->Requests();
    }
    bool done() const { return coordinator ? coordinator->done() : recovery->done(); }
  };
  template <typename... Pieces>
  void Say(const Pieces&... pieces) {
    StrAppend(&trace_, pieces..., "\n");
  }
  Shard& shard(char letter) { return shards_.at(static_cast<size_t>(letter - 'A')); }
  Timestamp Grant();
  void Send(const std::string& machine, const std::vector<ShardRequest>& asked_before);
  void Handle(char letter, const Message& message, bool first_time);
  void Apply(char letter, const TransactionEntry& entry, Participant::Ticket ticket);
  void HandleWaiting(char letter);
  void Hear(const std::string& machine, const ShardAnswer& answer);
  bool Changed(const Shard& on, const std::vector<ReadPattern>& reads, Timestamp after,
               std::optional<Timestamp> up_to) const;
  std::string ValueAt(const Shard& on, const std::string& quad,
                      std::optional<Timestamp> snapshot) const;

  Timestamp highest_;  // Grant.
  std::vector<Shard> shards_;
  std::map<std::string, Machine> machines_;
  std::map<std::string, TransactionId> ids_;
  std::map<std::string, std::string> told_;
  std::string trace_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TESTING_CLUSTER_H_
