// What an update would change, for people who want to know before they do it: `dry-run=true` at /update.
//
//   StatusOr<Tried> tried = co_await DryRun(env, queries, remote, std::move(request), by, std::move(limits));
//
// It is worked out on this node, at a linearizable view as far as whoever asks may see it, and nothing is written. Others may change the data
// before the update is really sent.
#ifndef QUADRAFT_NODE_UPDATE_DRY_RUN_H_
#define QUADRAFT_NODE_UPDATE_DRY_RUN_H_

#include <cstdint>
#include <string>

#include "core/base/task.h"
#include "core/proto/rpc.pb.h"
#include "node/query/queries.h"
#include "node/query/remote.h"
#include "sparql/engine.h"

namespace quadraft::node {

struct Tried {
  uint64_t inserted = 0, deleted = 0;  // As the update's own answer would have them.
};

// Errors are those of the update itself. `blank_prefix`: Mutations::FreshBlankPrefix.
Task<StatusOr<Tried>> DryRun(Env& env, Queries& queries, Remote& remote,
                             proto::MutationRequest request, std::string blank_prefix,
                             PrincipalPtr by, sparql::QueryLimits limits);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_DRY_RUN_H_
