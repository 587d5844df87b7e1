// The JSON with which the routes describe ledgers and the cosigner. None has a private key.
#ifndef QUADRAFT_NODE_LEDGER_PAGES_H_
#define QUADRAFT_NODE_LEDGER_PAGES_H_

#include <string>

#include "node/ledger/cosigner.h"
#include "node/ledger/ledger_store.h"

namespace quadraft::node {

// The graphs are named only if `with_scope` is true.
std::string LedgerJson(const LedgerView& view, const LedgerOrigins& ended, bool with_scope);
StatusOr<std::string> CosignerJson(const Cosigner& cosigner);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_PAGES_H_
