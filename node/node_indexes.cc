// The part of Node that wires the search indexes.
#include <memory>
#include <utility>

#include "node/http/handlers.h"
#include "node/http/index_handler.h"
#include "node/indexes/indexes.h"
#include "node/node.h"
#include "sparql/planner/plan_memory.h"

namespace quadraft::node {

Indexes& Node::MakeIndexes() {
  const auto publish = [this](std::shared_ptr<const search::IndexCatalog> catalog) {
    resources_.indexes = std::move(catalog);
    // What was learned or cached belongs to the old catalog. The next query gives the cache its
    // size back.
    resources_.plan_memories = std::make_shared<sparql::PlanMemories>();
    resources_.fragment_cache->SetBytesMax(0);
    queries_->FollowIndexes(resources_);
  };
  auto* const indexes = AddService<Indexes>(IndexParts{.env = env_,
                                                       .self = options_.id,
                                                       .tasks = tasks_,
                                                       .rpc = *rpc_,
                                                       .replicas = *replicas_,
                                                       .storage = *storage_,
                                                       .system = shards_->system(),
                                                       .snapshots = *snapshots_,
                                                       .metadata = *metadata_,
                                                       .resources = resources_,
                                                       .leader_timeout = options_.leader_timeout,
                                                       .publish = publish});
  services_.Add<IndexHandler>({.tasks = tasks_, .settings = *live_settings_, .indexes = *indexes});
  return *indexes;
}

}  // namespace quadraft::node
