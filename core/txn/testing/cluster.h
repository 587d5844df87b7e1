// Holds shards, coordinators and recoveries in one object for tests, and lets the caller control
// every message.
//
// A shard is named by a letter, and a quad by its shard's letter and a number, such as "a1". A log
// applies at once what its leader proposes, and the oracle answers at once. The explorer
// (core/txn/explorer) covers the orders of events that this leaves out.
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
  // The names of the quads that the transaction reads and writes.
  std::vector<std::string> reads, writes;
};

class Cluster {
 public:
  struct Message {
    // A coordinator has the name of its transaction. A recovery has a name like "X@A".
    std::string from, to;
    std::variant<ShardRequest, ShardAnswer> body;
    std::string Describe() const;
  };

  explicit Cluster(int shards);

  // Each of the following methods describes what happens in lines of the trace.
  //
  // Gets a timestamp, evaluates the transaction and sends its first requests.
  void Begin(const PlanText& plan);
  void Write(const std::string& name, const std::string& quad);
  void Read(const std::string& quad);
  void Snapshot(const std::vector<std::string>& quads);
  void Recover(const std::string& transaction, char shard);
  // Resends the requests whose answers the machine waits for.
  void Resend(const std::string& machine);
  void GiveUp(const std::string& transaction);
  void Die(const std::string& machine);
  void ChangeLeader(char shard);
  void Forget(Timestamp oldest_grant);
  // Removes the message with that index from `bag` and delivers it.
  void Deliver(size_t message);

  // Delivers and resends messages, and lets shards recover what they have prepared, until nothing
  // is left to do or kRoundsMax rounds have passed.
  void Settle();
  // Returns what the transaction's client was told: "committed at 3", "aborted", "outcome unknown"
  // or "not answered".
  std::string Outcome(const std::string& transaction) const;
  // Describes how the logs disagree with each other or with Outcome. The result is empty if they
  // agree.
  std::string Disagreement(const std::string& transaction) const;
  // Describes every shard.
  std::string Describe() const;
  std::string TakeTrace() { return std::exchange(trace_, {}); }

  // The undelivered messages, in the order in which they were sent.
  std::vector<Message> bag;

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

  // The highest timestamp that the oracle has allocated.
  Timestamp highest_;
  std::vector<Shard> shards_;
  std::map<std::string, Machine> machines_;
  std::map<std::string, TransactionId> ids_;
  std::map<std::string, std::string> told_;
  std::string trace_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_TESTING_CLUSTER_H_
