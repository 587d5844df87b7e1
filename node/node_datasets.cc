// The part of Node that wires its datasets.
#include "node/datasets/datasets.h"
#include "node/http/handlers.h"
#include "node/http/query_handler.h"
#include "node/node.h"
#include "node/txn/change_reader.h"
#include "node/txn/changes.h"
#include "node/update/mutations.h"

namespace quadraft::node {

void Node::MakeDatasets(Indexes& indexes) {
  AddService<Datasets>(DatasetParts{.env = env_,
                                    .tasks = tasks_,
                                    .shards = *shards_,
                                    .snapshots = *snapshots_,
                                    .changes = *changes_,
                                    .holds = *holds_,
                                    .queries = *queries_,
                                    .mutations = *mutations_,
                                    .metadata = *metadata_,
                                    .resources = resources_,
                                    .leader_timeout = options_.leader_timeout});
}

}  // namespace quadraft::node
