// What one transaction over several requests has read and written.
//
//   QR_CO_RETURN_IF_ERROR(co_await workspace.Write(update, by, deadline));
//   QR_CO_ASSIGN_OR_RETURN(DatasetView dataset, co_await workspace.Read(patterns, by, ...));
//   workspace.FinishReads();                      // When the answer has been sent.
//   proto::MutationRequest commit = co_await workspace.CommitRequest();
//
// 1. The first read fixes the snapshot, and every read sees it under the transaction's own writes.
// 2. An update is pending until a read follows. It is then evaluated at the snapshot, its reads
//    join the read set, and its writes are final. The updates that are pending at the commit are
//    evaluated there, like any update.
// 3. Final writes keep the inserts and deletes that change nothing in the snapshot, because the
//    data may be different at the commit.
//
// Use it on the event loop, for one request at a time.
#ifndef QUADRAFT_NODE_INTERACTIVE_WORKSPACE_H_
#define QUADRAFT_NODE_INTERACTIVE_WORKSPACE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "node/interactive/recorded_reads.h"
#include "node/interactive/transaction_view.h"
#include "node/query/queries.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

class Changes;

struct InteractiveOptions {
  bool read_only = false;
  // If this is false, only the reads of updates can make the commit fail.
  bool serializable = true;
};

class Workspace {
 public:
  // A further update has the pending ones evaluated, as a read does.
  static constexpr size_t kPendingMax = 1024;
  // The commit has to fit into one message between nodes, together with the read set.
  static constexpr size_t kEncodedBytesMax = kMessageBytesMax - (4u << 20);

  struct Parts {
    Env& env;
    Shards& shards;
    Queries& queries;
    Changes& changes;
    UpdateEvaluation& evaluation;
    const QueryResources& resources;
  };
  Workspace(const Parts& parts, InteractiveOptions options);
  Workspace(const Workspace&) = delete;
  Workspace& operator=(const Workspace&) = delete;
  ~Workspace();

  // Fixes the snapshot at the moment that `past` names, before any read.
  Task<Status> BeginAt(Freshness past, PrincipalPtr by, MonotonicTime deadline);
  // These two do the work of TransactionScope. Any error of Write must end the transaction.
  Task<StatusOr<DatasetView>> Read(std::vector<txn::ReadPattern> patterns, PrincipalPtr by,
                                   MonotonicTime deadline, bool opens_all);
  Task<Status> Write(proto::MutationRequest request, PrincipalPtr by, MonotonicTime deadline);
  // Adds the scans of the views that Read has returned to the read set.
  void FinishReads();

  // Returns the update that commits the transaction. The caller adds the user and the session.
  Task<proto::MutationRequest> CommitRequest() const;
  // Returns the error that the commit would get now from its reads or from its pending updates.
  Task<Status> TryCommit(PrincipalPtr by, MonotonicTime deadline);

  const InteractiveOptions& options() const { return options_; }
  bool has_writes() const { return !pending_.empty() || writes_->changes() > 0; }
  std::optional<Timestamp> snapshot() const { return snapshot_; }
  // Returns the time from which the snapshot's age counts.
  MonotonicTime snapshot_taken() const { return snapshot_taken_; }
  // Returns the error of a pending update that has failed during a read. The transaction must end.
  const Status& failure() const { return failure_; }

 private:
  using RequestPtr = std::shared_ptr<const proto::MutationRequest>;
  struct OpenRead {
    std::vector<txn::ReadPattern> patterns;
    std::shared_ptr<sparql::RecordedScans> scans;
  };

  Task<StatusOr<DatasetView>> TakeSnapshot(const std::vector<txn::ReadPattern>& patterns,
                                           PrincipalPtr by, MonotonicTime deadline, bool opens_all);
  // Returns the final writes that match one of `patterns`, and that `rights` allow reading.
  Task<OwnWrites> WritesMatching(std::vector<txn::ReadPattern> patterns,
                                 Access::RightsPtr rights) const;
  // Returns what plain data writes, or the error for a right that its user lacks.
  Task<StatusOr<Evaluated>> EvaluateData(RequestPtr request, MonotonicTime deadline);
  Task<Status> EvaluatePending(PrincipalPtr by, MonotonicTime deadline);
  Task<Status> MakeFinal(Evaluated done);
  // Counts what the transaction holds against its limits.
  Status Charge();
  // Ends the transaction if its requests would be read under different settings.
  Status CheckDefaults(const PrincipalPtr& by);

  const Parts parts_;
  const InteractiveOptions options_;
  std::optional<Timestamp> snapshot_;
  MonotonicTime snapshot_taken_;
  RecordedReads reads_;
  // This is the value for OptimisticCommit::read_rights. It is zero before the first read.
  uint64_t read_rights_ = 0;
  // The settings under which the first request was read, as MutationRequest::defaults, or zero.
  uint32_t defaults_ = 0;
  std::vector<OpenRead> open_reads_;
  // Workers share this, and only one of them at a time uses it.
  const std::shared_ptr<sparql::NetWrites> writes_;
  std::vector<RequestPtr> pending_;
  // These are upper bounds on the encodings of the final writes and of the pending updates.
  size_t final_bytes_ = 0, pending_bytes_ = 0;
  // The memory that the transaction has taken from the node's pool.
  const std::shared_ptr<sparql::MemoryPool> pool_;
  size_t charged_bytes_ = 0;
  Status failure_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_WORKSPACE_H_
