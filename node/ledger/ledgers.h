// The service of ledgers (docs/ledger.md). It owns the parts of this room, and does nothing until a
// ledger has been created.
#ifndef QUADRAFT_NODE_LEDGER_LEDGERS_H_
#define QUADRAFT_NODE_LEDGER_LEDGERS_H_

#include <optional>
#include <string>
#include <vector>

#include "node/feature/term_holder.h"
#include "node/ledger/cosigner.h"
#include "node/ledger/driver.h"

namespace quadraft::node {

class Ledgers : public TermHolder {
 public:
  // A drop waits this long for the ledger's quads to be deleted.
  static constexpr Duration kDropWait = seconds(10);
  // A forced erasure leaves the driver this long, and then appends the leaves itself.
  static constexpr Duration kForcedWait = seconds(3);

  explicit Ledgers(const LedgerParts& parts) : store_(parts) {}

  void Start() override { driver_.Review(); }
  void OnRecordsChanged() override { driver_.Review(); }
  std::optional<Timestamp> HeldFrom() override { return driver_.HeldFrom(); }
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;
  Holder holder() const override { return Holder::kLedgers; }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;
  void AddTasks(proto::NodeReport* report) const override;

  // Returns false if the same ledger exists already, and AlreadyExists if another has the name. The
  // ledger has every update that begins after this has returned.
  Task<StatusOr<bool>> Create(std::string name, LedgerScope scope);
  // Returns false if the deletion of its quads still goes on.
  Task<StatusOr<bool>> Drop(std::string name);
  // Keeps a checkpoint of the ledger that `cosigner` has signed, for later proofs.
  Task<Status> KeepCosigned(std::string name, ledger::PublicKey cosigner, ledger::Note note);

  LedgerStore& store() { return store_; }
  Cosigner& cosigner() { return cosigner_; }

 private:
  bool MayHaveQuads();
  Task<Status> PrepareErasure(std::string name, ErasureRequest request);
  Task<Status> AppendUrgently(std::string name, MonotonicTime until);

  // The store keeps a cache, which the const hooks may fill.
  mutable LedgerStore store_;
  LedgerDriver driver_{store_};
  Cosigner cosigner_{store_};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEDGERS_H_
