// Runs the appenders of all ledgers on the leader of the system group, and holds their versions on
// every node.
//
// A round begins when that leader has logged a mark (node/txn/marks.h), which it does after each
// second with updates. So updates do nothing for a ledger, and a cluster without one has no task,
// no timer and no observer.
#ifndef QUADRAFT_NODE_LEDGER_DRIVER_H_
#define QUADRAFT_NODE_LEDGER_DRIVER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "node/base/signal.h"
#include "node/ledger/appender.h"

namespace quadraft::node {

class LedgerDriver {
 public:
  // The pause after a failed round doubles between these two.
  static constexpr Duration kRetryPauseMin = milliseconds(100), kRetryPauseMax = seconds(5);
  // A ledger counts as stalled after this many failed rounds in a row.
  static constexpr uint32_t kFailuresBeforeStall = 5;

  struct Running {
    const LedgerAppender* appender = nullptr;
    // This is the last error of a stalled ledger, and otherwise empty.
    std::string problem;
  };

  explicit LedgerDriver(LedgerStore& store) : store_(store), changed_(store.parts().env) {}

  // The cluster metadata has changed. This only takes note.
  void Review();
  // A hold ends if this node has seen no renewal for `feed-hold`.
  std::optional<Timestamp> HeldFrom();

  // The key is the name of a ledger that this node writes.
  const std::map<std::string, Running>& running() const { return running_; }
  const LedgerCounts& counts() const { return counts_; }
  LedgerCounts& counts() { return counts_; }

 private:
  struct Renewal {
    uint64_t number = 0;
    MonotonicTime seen;
  };

  bool Leads() const;
  void StartIfLeading();
  Task<void> Run(std::string name);
  Task<Status> Step(LedgerAppender* appender);

  LedgerStore& store_;
  Signal changed_;
  // This summarizes the records that a round depends on.
  Hash128 seen_;
  bool observes_ = false;
  std::map<std::string, Running> running_;
  // The key is the id of a ledger.
  std::map<std::string, Renewal> renewals_;
  LedgerCounts counts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_DRIVER_H_
