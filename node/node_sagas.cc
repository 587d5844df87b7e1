// The part of Node that wires sagas and triggers.
#include <utility>

#include "node/feed/feeds.h"
#include "node/http/handlers.h"
#include "node/http/saga_handler.h"
#include "node/node.h"
#include "node/saga/sagas.h"

namespace quadraft::node {

void Node::MakeSagas() {
  saga::Context context{.env = env_,
                        .self = options_.id,
                        .tasks = tasks_,
                        .shards = *shards_,
                        .changes = *changes_,
                        .mutations = *mutations_,
                        .metadata = *metadata_,
                        .settings = *live_settings_,
                        .access = *access_,
                        .logins = options_.remote.logins,
                        .audit = audit_ == nullptr ? nullptr : &audit_->log(),
                        .holds_changed = [this] { ConfigureStates(); }};
  sagas_ = AddService<Sagas>(std::move(context), services_.Get<WriteHints>());
  services_.Add<SagaHandler>({.tasks = tasks_, .sagas = *sagas_});
}

}  // namespace quadraft::node
