// The part of Node that wires erasures and expiring graphs.
#include "node/http/handlers.h"
#include "node/http/privacy_handler.h"
#include "node/merge/merges.h"
#include "node/node.h"
#include "node/privacy/privacy.h"

namespace quadraft::node {

void Node::MakePrivacy() {
  privacy_ = AddService<Privacy>(*context_);
  services_.Add<PrivacyHandler>(
      {.tasks = tasks_, .privacy = *privacy_, .access = *access_, .unconfirmed_sites = [this] {
         return merges_->UnconfirmedSites();
       }});
}

}  // namespace quadraft::node
