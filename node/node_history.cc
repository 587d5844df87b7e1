// The part of Node that wires reads of the past.
#include "node/history/diffs.h"
#include "node/history/history.h"
#include "node/http/handlers.h"
#include "node/http/history_handler.h"
#include "node/http/update_handler.h"
#include "node/node.h"

namespace quadraft::node {

void Node::MakeHistory() {
  history_ = AddService<History>(History::Parts{.env = env_,
                                                .tasks = tasks_,
                                                .rpc = *rpc_,
                                                .replicas = *replicas_,
                                                .shards = *shards_,
                                                .metadata = *metadata_,
                                                .settings = *live_settings_,
                                                .changes = *changes_,
                                                .hold_changed = [this] { ConfigureStates(); }});
  Diffs* const diffs = AddService<Diffs>(Diffs::Parts{.env = env_,
                                                      .shards = *shards_,
                                                      .changes = *changes_,
                                                      .holds = *holds_,
                                                      .access = *access_,
                                                      .memory = query_memory_});
  services_.Add<HistoryHandler>({.env = env_,
                                 .tasks = tasks_,
                                 .diffs = *diffs,
                                 .updates = services_.Get<UpdateHandler>(),
                                 .audited = audit_ != nullptr});
}

}  // namespace quadraft::node
