// Checks what a ledger hands out against the simulator's true history.
//
// - The leaves of an origin never change, and every checkpoint has the root over the first of them.
// - A state has as many commitments as there were quads. Each later change has one leaf, in order,
//   with as many commitments as it had toggles. Only a gap may skip changes.
// - A proof is of a leaf that the auditor knows, and its quad did come, go or exist there.
// - A later origin begins with a checkpoint that fits the known leaves of the earlier one.
#ifndef QUADRAFT_SIM_PROTECTION_LEDGER_AUDITOR_H_
#define QUADRAFT_SIM_PROTECTION_LEDGER_AUDITOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/ledger/proof.h"
#include "sim/checkers/history.h"

namespace quadraft::sim {

// The ledger covers the graphs whose IRIs begin with this.
inline constexpr std::string_view kAuditedPrefix = "urn:books:";

class LedgerAuditor {
 public:
  explicit LedgerAuditor(const History* truth) : truth_(truth) {}

  // The ledger lies in the dataset with this id, and not in `ds`.
  void AuditDataset(const std::string& id) { dataset_ = id; }

  // The origins so far belong to a history that has ended, so only their trees are checked.
  void OnNewCluster(const History* truth);

  uint64_t KnownLeaves(const std::string& origin) { return origins_[origin].leaves.size(); }
  bool IsOfThisCluster(const std::string& origin) { return !origins_[origin].ended; }
  // `from` must not be above KnownLeaves.
  Status AddLeaves(const std::string& origin, uint64_t from, std::string_view lines);
  // These two need the leaves up to the checkpoint's size. `at` is the moment that was asked for.
  Status CheckRoot(const ledger::Checkpoint& checkpoint);
  Status CheckProof(const ledger::Proof& proof, const rdf::Quad& quad, std::optional<Timestamp> at);
  // Returns OK if no change is missing after the origin's last leaf.
  Status CheckComplete(const std::string& origin);
  // Returns true if the quad exists now, and has never been deleted in this cluster.
  bool HasAlwaysStayed(const rdf::Quad& quad) const;

  uint64_t leaves() const { return leaves_; }
  uint64_t gaps() const { return gaps_; }

 private:
  struct Origin {
    std::vector<ledger::Leaf> leaves;
    std::vector<ledger::Digest> hashes;
    bool ended = false;
  };
  using ChangesByTime = std::map<Timestamp, std::set<rdf::Quad>>;

  // Returns the covered quads that came or went at each timestamp after `since`.
  ChangesByTime ChangesAfter(Timestamp since) const;
  Status CheckNext(const Origin& origin, const ledger::Leaf& leaf);

  const History* truth_;
  std::string dataset_;
  std::map<std::string, Origin> origins_;
  uint64_t leaves_ = 0, gaps_ = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_PROTECTION_LEDGER_AUDITOR_H_
