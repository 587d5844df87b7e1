// Three Raft replicas in one process elect a leader, commit a proposal and apply it.
#include "core/raft/raft.h"

#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/random.h"

using quadraft::LogIndex;
using quadraft::MonotonicTime;
using quadraft::NodeId;
namespace raft = quadraft::raft;

struct Replica {
  std::unique_ptr<raft::Raft> raft;
  LogIndex applied;
  std::string state;  // The state machine appends each payload to this string.
};

// Stores, sends and applies what the replica has produced since the last call.
void HandleOutput(Replica& replica, std::vector<raft::Message>& network) {
  raft::Output output;
  replica.raft->TakeOutput(&output);
  // A real caller writes output.hard_state and output.entries to its log, and syncs it first.
  if (output.sync_id != 0) replica.raft->Synced(output.sync_id);
  for (raft::Message& message : output.messages) network.push_back(std::move(message));
  while (replica.applied < replica.raft->apply_limit()) {
    replica.applied = replica.applied.Next();
    const raft::Entry& entry = replica.raft->log().at(replica.applied);
    if (entry.is_proposal()) replica.state += *entry.payload;
  }
}

int main() {
  const std::vector<NodeId> voters = {NodeId{1}, NodeId{2}, NodeId{3}};
  quadraft::Random random(/*seed=*/1);
  MonotonicTime now;
  std::vector<Replica> replicas(voters.size());
  for (const NodeId id : voters) {
    replicas[id.value() - 1].raft = std::make_unique<raft::Raft>(
        id, raft::Configuration(voters), raft::Options{}, raft::Raft::Initial{}, now, &random);
  }

  const auto payload = std::make_shared<const std::string>("hello");
  std::vector<raft::Message> network;
  bool proposed = false;
  for (int step = 0; step < 5000; ++step) {
    now += quadraft::milliseconds(1);
    for (raft::Message& message : std::exchange(network, {})) {
      raft::Raft& receiver = *replicas[message.to.value() - 1].raft;
      receiver.Step(now, std::move(message));
    }
    for (Replica& replica : replicas) {
      replica.raft->Tick(now);
      // Only the leader accepts a proposal.
      if (!proposed) proposed = replica.raft->Propose(payload).ok();
      HandleOutput(replica, network);
    }
  }
  for (const Replica& replica : replicas)
    std::cout << "replica " << replica.raft->self() << " applied " << replica.state << "\n";
}
