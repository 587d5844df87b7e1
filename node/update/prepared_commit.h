// The steps of an optimistic commit (optimistic_commit.h) on the node that evaluates it.
//
//   QR_CO_RETURN_IF_ERROR(co_await CheckReadsUnchanged(changes, clock, commit, now, rights, end));
//   StatusOr<Evaluated> done = EvaluateCommit(change, dataset, blank_prefix, limits);
#ifndef QUADRAFT_NODE_UPDATE_PREPARED_COMMIT_H_
#define QUADRAFT_NODE_UPDATE_PREPARED_COMMIT_H_

#include <optional>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "node/auth/request_scope.h"
#include "node/update/optimistic_commit.h"
#include "node/update/update_evaluation.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::node {

class Changes;

struct PreparedCommit {
  // Its `tail` is empty, because the member of that name below has taken its place.
  OptimisticCommit commit;
  std::optional<sparql::Query> requirement;
  std::vector<ChangePtr> tail;

  // Returns true if the evaluation needs a view.
  bool ReadsAtCommit() const;
  // Returns true if the commit does nothing that needs a user's rights.
  bool IsOnlyInternal() const {
    return ExemptionsOf(commit.origin()).rights ||
           (commit.writes.empty() && tail.empty() && !requirement);
  }
};

// Returns nullopt if `requirement` has no text, and InvalidArgument if that is no plain ASK query.
StatusOr<std::optional<sparql::Query>> ParseRequirement(const proto::MutationRequest& requirement);

// Returns an odd number that changes with the graphs which `rights` allow reading. Null allows all.
uint64_t ReadRightsFingerprint(const Access::RightsPtr& rights);

// Returns an error for which IsChangedRead is true if a quad that the commit has read differs
// between its snapshot and `until`. Only the quads that `rights` allow reading count, and null
// allows all. Unavailable means that the changes could not be read in time.
Task<Status> CheckReadsUnchanged(Changes& changes, const Clock& clock,
                                 const OptimisticCommit& commit, Timestamp until,
                                 Access::RightsPtr rights, MonotonicTime deadline);

// Returns true if `change`, which must be an optimistic commit, is for a dataset that has been
// dropped since. `scope` is what its user has now, and `records` are those of the system group.
bool HasLostItsDataset(const Change& change, const RequestScope& scope,
                       const txn::RecordTable& records);

// Does the work of EvaluateChange for a change that has `optimistic` set.
StatusOr<Evaluated> EvaluateCommit(const Change& change, const DatasetView& dataset,
                                   std::string_view blank_prefix,
                                   const sparql::QueryLimits& limits);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_PREPARED_COMMIT_H_
