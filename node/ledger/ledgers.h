// The service of ledgers (docs/secure/ledger.md). It runs their appenders on the leader of the
// system group, and holds their versions on every node.
//
// A round begins when that leader has logged a mark (node/txn/marks.h), which it does after each
// second with updates. So updates do nothing for a ledger.
#ifndef QUADRAFT_NODE_LEDGER_LEDGERS_H_
#define QUADRAFT_NODE_LEDGER_LEDGERS_H_

#include <optional>
#include <string>
#include <vector>

#include "node/cluster/leader_job.h"
#include "node/feature/feature.h"
#include "node/feature/term_holder.h"
#include "node/ledger/appender.h"
#include "node/ledger/cosigner.h"

namespace quadraft::node {

extern const Feature kLedgerFeature;

class Ledgers : public TermHolder {
 public:
  // A drop waits this long for the ledger's quads to be deleted.
  static constexpr Duration kDropWait = seconds(10);
  // A forced erasure leaves the driver this long, and then appends the leaves itself.
  static constexpr Duration kForcedWait = seconds(3);
  // The pause after a failed round doubles between these two.
  static constexpr Duration kRetryPauseMin = milliseconds(100), kRetryPauseMax = seconds(5);
  // /status calls a ledger stalled after this many failed rounds in a row.
  static constexpr uint32_t kFailuresBeforeStall = 5;

  explicit Ledgers(const FeatureContext& context);

  std::optional<Timestamp> HeldFrom() override;
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;
  Holder holder() const override { return Holder::kLedgers; }
  void AddGauges(std::vector<Gauge>* out) const override;
  void AddStatus(JsonObject* status) const override;
  void AddTasks(proto::NodeReport* report) const override;

  // Returns false if the same ledger exists already, and AlreadyExists if another has the name. The
  // ledger has every update that begins after this has returned.
  Task<StatusOr<bool>> Create(std::string key, LedgerScope scope);
  // Returns false if the deletion of its quads still goes on. Of a ledger whose record cannot be
  // read, this removes the record, and the next erasure the quads.
  Task<StatusOr<bool>> Drop(std::string key);
  // Keeps a checkpoint of the ledger that `cosigner` has signed, for later proofs.
  Task<Status> KeepCosigned(std::string key, ledger::PublicKey cosigner, ledger::Note note);

  LedgerStore& store() { return store_; }
  Cosigner& cosigner() { return cosigner_; }

 private:
  std::vector<JobWork> Work() const;
  Task<StatusOr<Duration>> Step(JobRun& run);
  bool MayHaveQuads();
  Task<Status> PrepareErasure(std::string key, ErasureRequest request);
  Task<Status> AppendUrgently(std::string key, MonotonicTime until);

  const FeatureContext& context_;
  const WallTime started_ = context_.WallNow();
  LedgerStore store_{context_};
  Cosigner cosigner_{store_};
  LedgerCounts counts_;
  LeaderJob& job_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_LEDGERS_H_
