// Clients insert and delete quads inside and outside the graphs of a ledger, and act as its
// auditors. They fetch checkpoints, extensions and proofs from any node, verify them with the
// public key, and pass them to LedgerAuditor, which knows the true history. Some updates are so
// large that their leaves take several transactions.
//
// At the end the ledger must have a leaf for every change.
#ifndef QUADRAFT_SIM_PROTECTION_PROOFS_WORKLOAD_H_
#define QUADRAFT_SIM_PROTECTION_PROOFS_WORKLOAD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/protection/ledger_auditor.h"
#include "sim/workloads/client_workload.h"

namespace quadraft::sim {

struct ProofsOptions {
  ClientOptions clients{.operations_full_speed = 400};
  int subjects = 8;
  // A few updates insert this many quads.
  int large_quads = 100;
};

class ProofsWorkload : public ClientWorkload {
 public:
  ProofsWorkload(WorkloadContext context, const ProofsOptions& options);

  void OnNewCluster(History* committed, Loss loss) override;
  Status CheckHistory() const override { return complete_; }
  std::string Summary() const override;
  std::string_view history_model() const override { return ""; }

 private:
  // A quad that an acknowledged update has named, with that update's timestamp.
  struct Written {
    rdf::Quad quad;
    Timestamp at;
  };

  Task<void> Prepare(Client& client) override;
  Task<void> Operate(Client& client) override;
  Task<void> FinalReads(Client& client) override;

  Task<void> Create(Client& client);
  Task<void> Write(Client& client);
  // Returns the newest checkpoint if it could be fetched and checked.
  Task<std::optional<ledger::Checkpoint>> Audit(Client& client);
  Task<void> Prove(Client& client);
  // Checks the signature, fetches the leaves and checks the root. Returns false if it could not.
  Task<bool> CheckNote(Client& client, ledger::Note note);
  Task<Answer> Request(Client& client, std::string method, std::string page, std::string query,
                       std::string body);
  const ledger::PublicKey* KeyOf(const std::string& origin) const;
  bool Passes(const Status& status);

  const ProofsOptions options_;
  LedgerAuditor auditor_;
  // A recovery can lose the ledger, which is then created again with another key.
  std::vector<ledger::PublicKey> keys_;
  bool exists_ = false;
  std::vector<ledger::Checkpoint> checkpoints_;
  std::vector<Written> written_;
  int large_updates_ = 0;
  uint64_t proofs_ = 0;
  Status complete_ = Internal("proofs: the final state could not be read");
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_PROTECTION_PROOFS_WORKLOAD_H_
