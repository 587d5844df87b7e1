// The part of Node that wires mergeable graphs.
#include <functional>
#include <utility>

#include "node/auth/readable_graphs.h"
#include "node/http/handlers.h"
#include "node/http/merge_handler.h"
#include "node/merge/merges.h"
#include "node/node.h"
#include "node/update/dot_writes.h"

namespace quadraft::node {

void Node::MakeMerges() {
  const merging::Context context{.env = env_,
                                 .self = options_.id,
                                 .tasks = tasks_,
                                 .shards = *shards_,
                                 .changes = *changes_,
                                 .mutations = *mutations_,
                                 .metadata = *metadata_,
                                 .holds = *holds_,
                                 .graphs = mutations_->evaluation().dots().graphs(),
                                 .privacy = *privacy_,
                                 .logins = options_.remote.logins,
                                 .audit = audit_ == nullptr ? nullptr : &audit_->log()};
  merges_ = AddService<merging::Merges>(context);
  services_.Add<MergeHandler>({.tasks = tasks_, .access = *access_, .merges = *merges_});
}

Task<StatusOr<std::vector<rdf::Quad>>> Node::ConflictTriples(PrincipalPtr by,
                                                             MonotonicTime deadline) {
  std::function<bool(const rdf::Term&)> may_read = [this,
                                                    by = std::move(by)](const rdf::Term& graph) {
    return by == nullptr || MayReadGraph(access_->RightsOf(*by).get(), graph);
  };
  return merges_->ConflictTriples(std::move(may_read), deadline);
}

}  // namespace quadraft::node
