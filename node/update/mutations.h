// The one path of every change to the data, with any number of shards (docs/life_of_an_update.md):
//
//   0. batch     on a busy node, join small write sets into one (update_batcher.h)
//   1. prepare   parse, fetch LOAD and SERVICE (update_evaluation.h)
//   2. route     choose the node and the kind of commit (update_attempt.h)
//   3. forward   send it to the shard's leader, which batches again and goes on at step 1 (update_forwarding.h)
//   4. evaluate  compute the write set with the user's rights, and again after a conflict
//   5. stages    let each feature complete, judge or refuse the write set (write_stages.h)
//   6. commit    by one of the implementations of UpdateAttempt
//   7. respond   retry if nothing was done, or if a session makes that safe
//
// With one shard the route is known beforehand, so only the leader prepares.
//
// Errors: Unavailable means that nothing was done, since no leader could be reached in time.
// DeadlineExceeded means that the outcome is unknown. InvalidArgument and Unimplemented are about the
// update's text. ResourceExhausted means that too much is under way, and nothing was done.
// FailedPrecondition means that the request's condition does not hold. The condition is judged like
// a WHERE part, so of two clients that name the same state only one changes it.
//
// In a session (node/shard/sessions.h), every final answer is an entry of the log, even an error of
// the evaluation. Otherwise an earlier copy could still be done after the update was refused.
// Responses then carry a txn::SessionVerdict.
#ifndef QUADRAFT_NODE_UPDATE_MUTATIONS_H_
#define QUADRAFT_NODE_UPDATE_MUTATIONS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/shard/disk_space.h"
#include "node/txn/read_snapshots.h"
#include "node/txn/transactions.h"
#include "node/update/blind_writes.h"
#include "node/update/enrolments.h"
#include "node/update/hot_subjects.h"
#include "node/update/update_attempt.h"
#include "node/update/update_batcher.h"
#include "node/update/update_forwarding.h"
#include "node/update/write_stage.h"

namespace quadraft::node {

class Mutations {
 public:
  struct Parts {
    Env& env;
    NodeId self;
    TaskScope& tasks;
    Shards& shards;
    ReadSnapshots& snapshots;
    // These three are used only while the cluster is stamped (Shards::stamped).
    Transactions& transactions;
    Oracle& oracle;
    RemoteShards& remote_shards;
    const DiskGuard& disk_guard;
    RpcEndpoint& rpc;
    Remote& remote;
    Metrics& metrics;
    const QueryResources& resources;
    // SessionOptions::known.
    bool sessions_known = true;
    // Validates the reads of an optimistic commit (optimistic_commit.h).
    class Changes* changes = nullptr;
    BatchOptions batches = {};
    // Without it, no shapes can be stored.
    class ClusterMetadata* metadata = nullptr;
  };
  explicit Mutations(Parts parts);

  // `leader_timeout` is how long to look for a leader, not counting time spent executing.
  // `client_gone` returns true once nobody waits for the answer.
  Task<StatusOr<proto::MutationResponse>> Run(proto::MutationRequest request, MonotonicTime deadline, Duration leader_timeout,
                                              std::function<bool()> client_gone = nullptr);

  // A prefix for blank node labels that no other request of any node ever gets.
  std::string FreshBlankPrefix() { return evaluation_.FreshBlankPrefix(); }
  UpdateEvaluation& evaluation() { return evaluation_; }
  ShapeChecks& shapes() const { return *shapes_; }
  // Drops what this object remembers of quads, after an erasure.
  void ForgetErased();
  // The updates that are being evaluated on this node or wait for that. Short data is not counted.
  size_t evaluating() const { return evaluating_; }

 private:
  using Response = StatusOr<proto::MutationResponse>;

  // Takes one update, or one batch, through the steps from 1 on.
  Task<Response> RunAlone(PendingUpdate update, Duration leader_timeout);
  Task<Response> Serve(PendingUpdate& update);
  bool NeedsRouting(const proto::MutationRequest& request) const;
  Task<Status> Route(PendingUpdate& update);
  void RouteSessionChange(PendingUpdate& update);
  // Keeps what Prepare gave. An error is returned, unless it is an outcome for the update's session.
  static Status KeepPrepared(StatusOr<ChangePtr> change, PendingUpdate& update);
  // Makes one attempt, on this node or on the leader.
  Task<Response> Dispatch(PendingUpdate& update);
  StatusOr<Shard*> ShardOf(const PendingUpdate& update) const;
  std::unique_ptr<UpdateAttempt> NewAttempt(PendingUpdate& update, Shard& shard);
  // Like RunHere, but an update of one shard among several may share its entry with others.
  Task<Response> RunOrJoin(PendingUpdate& update, Shard& shard);
  Task<Response> RunJoined(PendingUpdate update);
  Task<Response> RunHere(PendingUpdate& update, Shard& shard);
  // A stage may have `attempt` replaced by a wider one.
  Task<Response> Execute(PendingUpdate& update, std::unique_ptr<UpdateAttempt>& attempt, Shard& shard);
  // Computes the writes of the update at `dataset`, and applies the stages that they concern.
  Task<StatusOr<WriteStage::Next>> Evaluate(StagedWrite& write, DatasetView dataset);
  // Resolves the present rights and the dataset of the update's user.
  StatusOr<RequestScope> ScopeOf(const Change& change) const;
  // Returns an error for which IsChangedRead is true if what an optimistic commit has read is
  // different in `dataset`.
  Task<Status> CheckEarlierReads(const PendingUpdate& update, const DatasetView& dataset);
  // Returns true if the write may be committed now, and false if it must be evaluated again.
  StatusOr<bool> Admit(const StagedWrite& write) const;
  MonotonicTime Now() const { return parts_.env.clock().Now(); }

  const Parts parts_;
  const std::shared_ptr<ShapeChecks> shapes_;
  UpdateEvaluation evaluation_;
  const std::vector<std::shared_ptr<WriteStage>> stages_;
  UpdateForwarding forwarding_;
  UpdateBatcher batcher_, leader_batcher_;
  Enrolments enrolments_;
  Random& pause_random_;
  HotSubjects hot_subjects_{parts_.env}, hot_subjects_of_leader_{parts_.env};
  BlindWrites blind_writes_{parts_.env.clock(), parts_.shards};
  bool triple_terms_known_ = false;
  size_t evaluating_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_MUTATIONS_H_
