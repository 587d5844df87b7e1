// The part of Node that wires ledgers.
#include "node/http/handlers.h"
#include "node/http/ledger_handler.h"
#include "node/ledger/ledgers.h"
#include "node/node.h"

namespace quadraft::node {

void Node::MakeLedgers() {
  auto* const ledgers = AddService<Ledgers>(LedgerParts{.env = env_,
                                                        .tasks = tasks_,
                                                        .shards = *shards_,
                                                        .changes = *changes_,
                                                        .mutations = *mutations_,
                                                        .metadata = *metadata_,
                                                        .holds = *holds_,
                                                        .settings = *live_settings_});
  services_.Add<LedgerHandler>({.tasks = tasks_, .access = *access_, .ledgers = *ledgers});
}

}  // namespace quadraft::node
