// One node's part of `quadraft compact` (compaction.h). A job goes through these steps:
//
// 1. For each group that the node leads it finds a fence: an index at which everything that was
//    committed before the job has been applied, including transactions over several shards. For an
//    erasure it first has the error messages in the outcomes of sessions removed, because they may
//    quote terms.
// 2. Each of its replicas applies the log up to the fence of its group. An erasure also waits until
//    the replicas of shards that were split or merged are deleted, and then clears the transaction
//    journal, from which a later recovery of a shard would copy subjects into its report. It also
//    gives the store the redacted partition plan.
// 3. The store merges its runs and forgets unused terms (store/state/store_compaction.h).
// 4. The log drops all segments that existed before, and LevelDB rewrites its files.
//
// Spill files need no step of their own. They end with their queries, for which step 3 waits.
#ifndef QUADRAFT_NODE_CLUSTER_LOCAL_COMPACTION_H_
#define QUADRAFT_NODE_CLUSTER_LOCAL_COMPACTION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/compaction.pb.h"
#include "core/replica/replica_host.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "store/state/store_compaction.h"

namespace quadraft::node {

// Returns the system shard and all others, local or not.
std::vector<Shard*> AllShardsOf(const Shards& shards);

class LocalCompaction {
 public:
  struct Parts {
    Env& env;
    NodeId self;
    Storage& storage;
    replica::ReplicaHost& replicas;
    Shards& shards;
    // Drops the copies of applied log entries that the node keeps outside of the log, and the
    // shapes of past queries, which name predicates and classes.
    std::function<void()> forget_entries = [] {};
    // Replaces the copies of the cluster metadata that the node keeps outside of its records.
    std::function<Status()> renew_copies = [] { return OkStatus(); };
  };
  explicit LocalCompaction(const Parts& parts) : parts_(parts) {}

  // Answers BEGIN, FENCE and RUN at once. The work goes on in the background.
  proto::NodeCompaction Serve(const proto::CompactionRequest& request);

  // These describe the job for /tasks, which shows it while it is working.
  bool working() const { return tasks_.size() > 0; }
  bool erases() const { return erase_; }
  // An erasure that is running gives up the versions up to this timestamp.
  Timestamp erased_through() const { return erased_through_; }
  const proto::NodeCompaction& status() const { return status_; }
  MonotonicTime since() const { return since_; }

 private:
  using Fences = std::map<GroupId, LogIndex>;
  using Step = std::function<StatusOr<store::CompactionProgress>()>;

  void Begin(const proto::CompactionRequest& request);
  Status Check();
  Status CheckRoom() const;
  void Fail(const Status& status);
  void NoteReceivedState();
  Task<void> Fence(Shard& shard);
  Task<Status> AwaitTransactions(Shard& shard);
  Task<void> Run(Fences fences);
  Task<Status> RunSteps(const Fences& fences);
  // Calls `step` until it has finished, has failed, or was blocked for too long.
  Task<Status> Drive(Step step);
  store::CompactionProgress CatchUp(const Fences& fences) const;
  void Show(const store::CompactionProgress& progress);
  Task<Status> TruncateLog();
  Task<Status> RewriteFiles();

  const Parts parts_;
  uint64_t job_ = 0;
  bool erase_ = false;
  Timestamp erased_through_;
  Duration blocked_timeout_{};
  MonotonicTime since_;
  proto::NodeCompaction status_;
  // The groups whose fence is known or is being determined.
  std::set<GroupId> fenced_;
  bool run_begun_ = false;
  // What the node had at the last request.
  std::vector<GroupId> groups_;
  uint64_t snapshot_bytes_ = 0;
  TaskScope tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_LOCAL_COMPACTION_H_
