// Deletes quads of ledgers: the entries of deleted quads for an erasure, and everything of a
// dropped ledger. Both go on where an earlier attempt has stopped.
//
// An entry has a salt, the quad's IRIs and a hash of the quad. Without it only the commitment is
// left, against which no guess can be tested. All trees stay as they are.
#ifndef QUADRAFT_NODE_LEDGER_SWEEPER_H_
#define QUADRAFT_NODE_LEDGER_SWEEPER_H_

#include <cstddef>
#include <set>
#include <string>

#include "node/ledger/ledger_store.h"

namespace quadraft::node {

class LedgerSweeper {
 public:
  // One read fetches the entries of this many quads.
  static constexpr size_t kQuadsPerRead = 1024;

  explicit LedgerSweeper(LedgerStore& store) : store_(store) {}

  // Deletes the entries of every quad that the ledger's leaves show to be gone.
  Task<Status> ForgetDeleted(std::string key);
  // Deletes the ledger's quads, and then its record if it has one.
  Task<Status> Purge(LedgerRecord record);
  // Purges the ledgers that have quads and no record. A restore to a moment can leave such quads,
  // because its records may be some seconds older.
  Task<Status> PurgeUnrecorded();

 private:
  Task<Status> ForgetIfDeleted(LedgerView view, const LedgerOrigins& ended,
                               std::set<rdf::Term> subjects);
  Task<Status> SetLife(LedgerView* view, LedgerHead::Life life);

  LedgerStore& store_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_LEDGER_SWEEPER_H_
