// Decides whether the answer to an update may say how many quads were inserted and deleted.
//
//   const bool counted = co_await MayLearnCounts(env.executor(), access, &request);
//
// A count of zero says that an inserted quad was there already, or that a deleted one was not. A
// user therefore gets the counts only if the update cannot write to a graph that the user may not
// read. The decision depends on the request and on the rights, never on the data, so it holds for
// every way of doing an update and for the repeated answers of a session.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_COUNTS_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_COUNTS_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/auth/access.h"

namespace quadraft::node {

// Call this on the event loop only. A worker borrows `*request` until the task ends, and gives it
// back unchanged.
Task<bool> MayLearnCounts(Executor& executor, Access& access, proto::MutationRequest* request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_COUNTS_H_
