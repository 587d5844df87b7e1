// Lets this cluster cosign the checkpoints of other clusters' ledgers.
//
// For each origin that an admin has introduced, a record has the ledger's key and the last tree
// that was signed. A checkpoint must extend that tree, and replaces it before the signature leaves
// the node. A restore sets those records back, so the key belongs to one cluster id, and a restored
// cluster signs with a new one.
#ifndef QUADRAFT_NODE_LEDGER_COSIGNER_H_
#define QUADRAFT_NODE_LEDGER_COSIGNER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/ledger/proof.h"
#include "node/ledger/ledger_store.h"

namespace quadraft::node {

struct CosignedOrigin {
  // This is the text of the ledger's public key.
  std::string key;
  ledger::Checkpoint last;
};

class Cosigner {
 public:
  static constexpr size_t kOriginsMax = 4096;

  explicit Cosigner(LedgerStore& store);

  // Both describe the records as far as this node has applied them. There is no key before the
  // first origin is introduced.
  std::optional<ledger::PrivateKey> Key() const;
  StatusOr<std::vector<CosignedOrigin>> Origins() const { return origins_.List(); }

  // A known origin keeps its last tree. Returns AlreadyExists if it has another key.
  Task<Status> Introduce(ledger::PublicKey key, std::string origin);
  // Returns the note with the ledger's signature and this cluster's. Returns NotFound for an
  // unknown origin, Aborted if the extension begins at another size, and status 422 if it is wrong.
  Task<StatusOr<ledger::Note>> Cosign(ledger::Extension extension);

 private:
  std::string ClusterId() const;
  Task<StatusOr<ledger::PrivateKey>> EnsureKey();

  LedgerStore& store_;
  const FeatureContext& context_ = store_.context();
  const Catalog<CosignedOrigin> origins_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_COSIGNER_H_
