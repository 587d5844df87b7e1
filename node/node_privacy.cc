// The part of Node that wires erasures and expiring graphs.
#include "node/http/handlers.h"
#include "node/http/privacy_handler.h"
#include "node/merge/merges.h"
#include "node/node.h"
#include "node/privacy/privacy.h"

namespace quadraft::node {

void Node::MakePrivacy() {
  const PrivacyParts parts{.env = env_,
                           .self = options_.id,
                           .tasks = tasks_,
                           .rpc = *rpc_,
                           .replicas = *replicas_,
                           .shards = *shards_,
                           .changes = *changes_,
                           .mutations = *mutations_,
                           .metadata = *metadata_,
                           .holds = *holds_,
                           .compaction = *compaction_,
                           .sagas = *sagas_,
                           .settings = *live_settings_,
                           .audit = audit_ == nullptr ? nullptr : &audit_->log()};
  privacy_ = AddService<Privacy>(parts);
  services_.Add<PrivacyHandler>(
      {.tasks = tasks_, .privacy = *privacy_, .access = *access_, .unconfirmed_sites = [this] {
         return merges_->UnconfirmedSites();
       }});
}

}  // namespace quadraft::node
