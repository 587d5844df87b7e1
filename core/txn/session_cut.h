// The sessions that belong to one timestamp of a cluster with several shards.
//
// Quads have versions and sessions have none, so a session table that is copied after a read at
// timestamp T may hold outcomes of updates that the read does not show. A backup must not keep
// them: a client would be told that its update was done, although the restored data lacks it.
#ifndef QUADRAFT_CORE_TXN_SESSION_CUT_H_
#define QUADRAFT_CORE_TXN_SESSION_CUT_H_

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/txn/session_table.h"

namespace quadraft::txn {

// Returns `sessions` without the outcomes of updates that committed after `at`. The table must
// include every commit up to `at`. Outcomes that a client has acknowledged since do not come back;
// their sequences are refused as too old, so no update is done twice.
//
// Enrolled sessions are left out. A backup reads the shards one after another, so it could find
// such a session open at its home, and its outcomes released in a shard that it reads later.
StatusOr<SessionTable> SessionsAsOf(const SessionTable& sessions, Timestamp at);

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_SESSION_CUT_H_
