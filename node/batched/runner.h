// Takes each batched update through its phases, on the leader of the system group and with the
// rights that its owner has at that time. All of its state is replicated (state.h), so the next
// leader goes on with the next batch, or repeats an unfinished evaluation.
#ifndef QUADRAFT_NODE_BATCHED_RUNNER_H_
#define QUADRAFT_NODE_BATCHED_RUNNER_H_

#include <atomic>
#include <memory>
#include <vector>

#include "node/batched/state.h"
#include "node/cluster/leader_job.h"

namespace quadraft::node::batched {

class Runner {
 public:
  // A finished update is remembered for so long, so that a repeated request does not run it again.
  static constexpr Duration kRemembered = seconds(7 * 24 * 3600);

  Runner(const FeatureContext& context, const Heads& heads);

  // Cancels the evaluations, because a node that stops waits for its workers.
  void Stop();

 private:
  struct Evaluation;

  Task<StatusOr<Duration>> Step(JobRun& run);
  Task<Status> Remove(Head* head, std::string token);
  Task<Status> DiscardBatches(const Head& head);
  // Evaluates an operation, or commits a batch.
  Task<Status> Work(JobRun& run, Head* head);
  Task<StatusOr<std::shared_ptr<Evaluation>>> BeginEvaluation(const Head& head, RequestScope scope,
                                                              audit::Record* record);
  Task<Status> Evaluate(JobRun& run, Head* head, RequestScope scope, audit::Record* record);
  // Cancels the evaluation once the update is removed or this node stops running it.
  Task<void> Watch(std::string key, Head head, std::shared_ptr<std::atomic<bool>> ended);
  Task<Status> Stage(Head* head, Evaluation& evaluation);
  Task<Status> CommitBatch(Head* head, RequestScope scope, audit::Record* record);
  Task<Status> EndOperation(Head* head);

  const FeatureContext& context_;
  const Heads& heads_;
  const LeaderJob* job_ = nullptr;
  // Each flag cancels one evaluation.
  std::vector<std::shared_ptr<std::atomic<bool>>> evaluations_;
  bool stopped_ = false;
  size_t working_ = 0;
};

}  // namespace quadraft::node::batched

#endif  // QUADRAFT_NODE_BATCHED_RUNNER_H_
