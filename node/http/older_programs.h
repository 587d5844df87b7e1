// During an upgrade, a node with an older program may evaluate an update. This refuses the writes
// to which such a node would silently give another meaning:
//
// - It takes Wikibase's and Blazegraph's services for remote ones, and may contact their hosts.
// - Its STRLANG fails for a tag such as zh-classical, so an update that rewrites such literals
//   would only delete them.
#ifndef QUADRAFT_NODE_HTTP_OLDER_PROGRAMS_H_
#define QUADRAFT_NODE_HTTP_OLDER_PROGRAMS_H_

#include "core/proto/rpc.pb.h"
#include "node/feature/context.h"

namespace quadraft::node {

// Returns false for a finalized cluster, and for a new one that is about to finalize itself.
bool MayHaveOlderPrograms(const FeatureContext& node);

// Returns FailedPrecondition for such a write. It leaves `request` unchanged when it returns.
Task<Status> CheckOlderProgramsUnderstand(Executor& executor, proto::MutationRequest* request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_OLDER_PROGRAMS_H_
