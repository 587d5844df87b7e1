// A model of how a node confirms a leader by asking its voters, with the rules C1 to C4 of
// docs/adr/0061-confirmations.md.
//
//   ExploreResult result = ExploreConfirmation({.configurations = {{.incoming = 0b00111}}});
//
// Node 0 leads in term 1 and changes the members, while any voter may campaign for term 2. The
// search checks that the asker never accepts the answer of node 0 if a successor had been elected
// before the asker's operation began.
#ifndef QUADRAFT_CORE_TXN_EXPLORER_CONFIRMATION_H_
#define QUADRAFT_CORE_TXN_EXPLORER_CONFIRMATION_H_

#include <cstdint>
#include <vector>

#include "core/txn/explorer/explorer.h"

namespace quadraft::txn {

enum class ConfirmationBug : uint8_t {
  kNone,
  kConfirmationReused,
  kLaterTermConfirms,
  kLearnerConfirms,
  kOneHalfConfirms,
  kAskersConfigurationCounts,
  kEmptiedVoterConfirms,
  kCount,
};

struct ConfirmationScope {
  static constexpr int kNodes = 5;
  // These are bit masks of nodes. The other nodes are learners. Only a joint configuration has
  // outgoing voters.
  struct Voters {
    uint8_t incoming = 0, outgoing = 0;
  };

  // All nodes begin with the first configuration, and the leader may log the others in order. Each
  // must be a change that Raft allows after the one before.
  std::vector<Voters> configurations;
  // One follower may lose its term, vote and log.
  bool loses_disk = false;
  ConfirmationBug bug = ConfirmationBug::kNone;
};

ExploreResult ExploreConfirmation(const ConfirmationScope& scope);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_EXPLORER_CONFIRMATION_H_
