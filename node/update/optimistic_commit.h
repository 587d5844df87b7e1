// A commit whose reads were made earlier, at a snapshot and without locks. Transactions over
// several requests and the steps of sagas commit in this way.
//
//   OptimisticCommit commit{.snapshot = at, .reads = reads, .internal_writes = transition};
//   proto::MutationRequest request = MutationIn(scope, std::move(commit), client);
//   auto response = co_await mutations.Run(std::move(request), deadline, leader_timeout);
//
// Its evaluation at a new snapshot requires that no quad of `reads` differs between the two. It
// then returns the writes and the whole read set, which the usual route validates from there on.
#ifndef QUADRAFT_NODE_UPDATE_OPTIMISTIC_COMMIT_H_
#define QUADRAFT_NODE_UPDATE_OPTIMISTIC_COMMIT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/proto/rpc.pb.h"
#include "core/txn/write_set.h"
#include "node/update/origin.h"

namespace quadraft::node {

class RequestScope;

struct OptimisticCommit {
  // A read must have closed this timestamp in the shards of `reads`. The timestamp of a commit does
  // as well only if every writer of those quads reads them first.
  Timestamp snapshot;
  // Only differences in graphs that the user may read count, and those in the internal graphs that
  // a pattern names.
  std::vector<txn::ReadPattern> reads;
  // Unless this is zero, the commit fails if ReadRightsFingerprint (prepared_commit.h) gives
  // another value for its user, because `reads` could then not be validated.
  uint64_t read_rights = 0;
  // These writes are final, and need the user's rights.
  txn::WriteSet writes;
  // These go to internal graphs. They need no rights, and the response does not count them.
  txn::WriteSet internal_writes;
  // If this has an `update`, that text is an ASK query which must be true after `writes`. Its
  // `dialect` may bind variables.
  proto::MutationRequest requirement;
  // These updates are evaluated at the commit, in order and after `writes`, with the user's rights.
  std::vector<proto::MutationRequest> tail;
  // If this is true, the commit fails like one whose reads have changed. In a session it records
  // that outcome unless there is one already, so no other copy of the commit can follow.
  bool abandoned = false;
  // This flag and the three after `merge` spell the origin, as they do on the wire.
  bool by_cluster = false;
  // If this is not empty, it is an encoded MergeBatch, whose dots the commit joins with the present
  // ones (dot_writes.h). The caller has checked the sender's rights.
  std::string merge;
  bool without_dots = false, of_dropped_dataset = false, overrides_shapes = false;
  // Unless this is empty, the commit fails with NotFound once the dataset with this id is dropped,
  // even if another one has taken its name.
  std::string dataset_id = {};

  Origin origin() const;
  void set_origin(Origin value);
};

// The caller adds the user, and may add a session. A commit with only reads and internal writes
// needs no user. No update of the tail may have a condition.
proto::MutationRequest MutationOf(const OptimisticCommit& commit);
// The same with the user and the dataset of `scope`. `client` names the sender for the audit log. A
// commit with a user has the dataset's own graph names, and one without has the stored names.
proto::MutationRequest MutationIn(const RequestScope& scope, OptimisticCommit commit,
                                  std::string_view client = {});
// Returns the commit that MutationOf has put into `request`.
StatusOr<OptimisticCommit> OptimisticCommitOf(const proto::MutationRequest& request);

// These recognize the final errors of such a commit, after which nothing was done. The first has
// the HTTP status 409, and names a quad that has changed.
bool IsChangedRead(const Status& status);
bool IsUnmetRequirement(const Status& status);
// These make such errors.
Status TransactionAborted(std::string_view why);
Status UnmetRequirement();

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_OPTIMISTIC_COMMIT_H_
