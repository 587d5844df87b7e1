// Makes the checkpoints, proofs and extensions of one view of a ledger. It signs only trees that it
// has read from committed quads. It checks no rights.
//
//   LedgerProver prover(store, view);
//   QR_CO_RETURN_IF_ERROR(co_await prover.Prepare({}));
//   QR_CO_ASSIGN_OR_RETURN(const ledger::Proof proof, co_await prover.ProveQuad(quad, at));
#ifndef QUADRAFT_NODE_LEDGER_PROVER_H_
#define QUADRAFT_NODE_LEDGER_PROVER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/ledger/proof.h"
#include "node/ledger/ledger_store.h"

namespace quadraft::node {

// Says which checkpoint an answer has. By default it is the newest.
struct CheckpointChoice {
  // This names an earlier origin, whose last checkpoint is then used.
  std::string origin;
  // This is the name of a cosigner's key, or "any". The newest checkpoint that it signed is used.
  std::string cosigner;
};

class LedgerProver {
 public:
  static constexpr uint64_t kListedLeavesMax = 1000;

  LedgerProver(LedgerStore& store, LedgerView view) : store_(store), view_(std::move(view)) {}

  // This must come first. Returns NotFound if the ledger has no such origin.
  Task<Status> Prepare(CheckpointChoice choice);

  StatusOr<ledger::Note> Checkpoint() const { return NoteOf(epoch_); }
  Task<StatusOr<ledger::Extension>> Extend(uint64_t old_size);
  // Returns at most kListedLeavesMax leaves.
  Task<StatusOr<std::vector<ledger::Leaf>>> Leaves(uint64_t from);
  Task<StatusOr<ledger::Proof>> ProveLeaf(uint64_t index);
  // Proves the quad's last entry, or its last one up to `at`. Returns NotFound if there is none.
  Task<StatusOr<ledger::Proof>> ProveQuad(rdf::Quad quad, std::optional<Timestamp> at);

 private:
  // A leaf that a gap has replaced leaves entries behind. This many of them are passed over.
  static constexpr size_t kCandidatesMax = 16;

  ledger::TreeHead TreeOf(const std::string& epoch) const;
  StatusOr<ledger::Note> NoteOf(const std::string& epoch) const;
  // Returns the entries that the proof may be about, the best first.
  Task<StatusOr<std::vector<LedgerEntry>>> Candidates(std::string line,
                                                      std::optional<Timestamp> at);
  Task<StatusOr<ledger::Proof>> ProveIn(std::string epoch, uint64_t index, LeafItem* item);
  Task<StatusOr<std::vector<ledger::Digest>>> PathIn(TreeReader* tree,
                                                     std::vector<ledger::LeafRange> ranges);
  Task<Status> Fetch(TreeReader* tree, std::vector<txn::ReadPattern> patterns);
  StatusOr<ledger::Proof> Checked(ledger::Proof proof) const;

  LedgerStore& store_;
  const LedgerView view_;
  CheckpointChoice choice_;
  LedgerOrigins ended_;
  // This is the epoch of the chosen origin.
  std::string epoch_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_PROVER_H_
