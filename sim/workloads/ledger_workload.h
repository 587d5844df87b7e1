// Clients that count in exactly-once sessions, so that the data show how often each update was
// done. A ledger is a session and one to three subjects, which usually lie in different shards.
// Each sequence of the session adds one to the counters of all of its subjects.
//
// The workload checks that
//   1. the counters of a ledger are equal in every read, also in one with `max-staleness`;
//   2. they equal the number of sequences that were done, however often each was sent;
//   3. the answer to a sequence that was done before says `repeated`. The first answer may say so,
//      too, because a node sends copies of its own when the leader changes;
//   4. an update in a session that was never registered is not done;
//   5. a new session has a higher number than every session that the cluster already has.
//
// A new cluster may lack the latest updates (Workload::OnNewCluster). Each ledger then goes on from
// the count N that it finds there. Sequence N must be known as done and N + 1 must not, which holds
// only if the quads and the sessions of the new cluster are of one moment.
//
// Sessions must not expire or be evicted during the run.
#ifndef QUADRAFT_SIM_WORKLOADS_LEDGER_WORKLOAD_H_
#define QUADRAFT_SIM_WORKLOADS_LEDGER_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct LedgerOptions {
  ClientOptions clients{.operations_full_speed = 700};
};

class LedgerWorkload : public ClientWorkload {
 public:
  LedgerWorkload(WorkloadContext context, const LedgerOptions& options);

  void OnNewCluster(History* committed, Loss loss) override;
  // Every answer is judged when it arrives.
  Status CheckHistory() const override { return OkStatus(); }
  std::string_view history_model() const override { return ""; }

 private:
  // Another client may close a ledger's session at any time.
  struct Ending {
    bool has_begun = false;
    // What that client read after the answer to its close.
    std::optional<uint64_t> final_count;
  };
  struct Ledger {
    uint64_t number = 0;  // Names its subjects.
    int subjects = 1;
    txn::SessionId session;
    uint64_t done = 0;           // The sequences up to this one are known to be done.
    bool in_doubt = false;       // The next sequence was sent and may have been done.
    bool may_be_behind = false;  // The cluster is new and may lack some of `done`.
    std::shared_ptr<Ending> ending = std::make_shared<Ending>();
  };

  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;
  Task<void> Open(Client& client);
  Task<void> CloseAnother(Client& client);
  void CheckNotAfterClose(const Ledger& ledger, uint64_t count);
  Task<void> Increment(Client& client, Ledger& ledger);
  Task<void> Repeat(Client& client, const Ledger& ledger, uint64_t sequence);
  Task<void> SendInUnknownSession(Client& client, const Ledger& ledger);
  Task<void> Audit(Client& client, Ledger& ledger);
  Task<Answer> SendUpdate(Client& client, const Ledger& ledger, txn::SessionId session,
                          uint64_t sequence);
  // The common value of the ledger's counters. Empty if there was no answer or they differ.
  std::optional<uint64_t> CountIn(const Answer& answer, const Ledger& ledger);
  static std::string CountQuery(const Ledger& ledger);

  std::vector<std::vector<Ledger>> ledgers_;  // By client. Only that client changes them.
  size_t ledgers_max_ = 2;                    // For each client; a new cluster raises it.
  uint64_t next_ledger_ = 1;
  LogIndex highest_session_;  // Among those that the present cluster is known to have.
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_WORKLOADS_LEDGER_WORKLOAD_H_
