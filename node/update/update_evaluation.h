// What an update does to a shard, worked out by the shard's leader: from the request to the quads that its entry will insert and delete.
//
//   UpdateEvaluation evaluation(env, shard, metrics, resources);
//   StatusOr<Evaluated> done = co_await evaluation.EvaluateUntilFree(change, deadline);   // Propose it before anything else runs.
//
// Whatever takes long runs on a worker, at a view of the state. Meanwhile others may change what the update has read; the shard's latches
// know that, and it is evaluated again.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "node/base/metrics.h"
#include "node/query/query_resources.h"
#include "node/shard/content_tag.h"
#include "node/shard/evaluation_turn.h"
#include "node/shard/shard.h"
#include "sparql/engine.h"

namespace quadraft::node {

// What an update does, with the bytes of its write set: making those takes as long as anything on the loop may.
struct Evaluated {
  sparql::UpdateEffect effect;
  std::string encoded;
  std::optional<txn::GraphClear> clear;       // Before those writes; in `encoded`, too.
  std::shared_ptr<txn::Footprint> footprint;  // Of `clear` and the writes, when these are many.
};

// What is to be evaluated: graphs are emptied, then comes `update`, then what the request's write set inserts. Shared with workers,
// which may outlive the flow that waits for them.
struct Change {
  std::shared_ptr<const proto::MutationRequest> request;
  std::optional<txn::GraphClear> clear;
  sparql::Update update;
  // Whether `update` holds what its LOAD and SERVICE fetched, which the text of `request` lacks.
  bool fetched = false;
};
using ChangePtr = std::shared_ptr<const Change>;

// What the change does to `content`, whose parts others may use meanwhile. FailedPrecondition: its condition does not hold there.
bool IsShortData(const Change& change);  // Not worth a switch between threads.
// PermissionDenied: whoever `content` was read for may not write what the change writes.
StatusOr<Evaluated> EvaluateChange(const Change& change, const DatasetView& content,
                                   std::string_view blank_prefix,
                                   const sparql::QueryLimits& limits);

class UpdateEvaluation {
 public:
  UpdateEvaluation(Env& env, Shard& shard, Metrics& metrics, const QueryResources& resources);

  // A prefix for blank node labels that no other request of any node ever gets.
  std::string FreshBlankPrefix();
  // With bounds and a random seed of its own.
  sparql::QueryLimits Limits(MonotonicTime deadline);

  // What `change` does when its update reads nothing; a large one is worked out off the loop.
  Task<StatusOr<Evaluated>> EvaluateData(ChangePtr change, MonotonicTime deadline);
  // What `change` does to `content`; on a worker, unless it is short plain data. Aborted: its WHERE part took too long.
  Task<StatusOr<Evaluated>> EvaluateAt(ChangePtr change, DatasetView content,
                                       MonotonicTime deadline);
  // An effect that holds for the log as it is now: propose it before anything else runs, then end `turn`, as after an error. Aborted: others
  // kept changing what it reads. ResourceExhausted: too many wait for a turn.
  Task<StatusOr<Evaluated>> EvaluateUntilFree(ChangePtr change, EvaluationTurn& turn,
                                              MonotonicTime deadline);
  // Ends with OK once no large update relies on what `done` changes: propose it before anything else runs. Aborted: not by `deadline`.
  Task<Status> WaitForReaders(const Evaluated& done, MonotonicTime deadline);
  // Of a change without an update and without a write set, as the commands of sessions are.
  static StatusOr<Evaluated> Nothing(std::shared_ptr<const proto::MutationRequest> request);
  // Destroys large write sets on a worker.
  void Free(std::vector<txn::WriteSet> large);

 private:
  Task<StatusOr<Evaluated>> Aside(absl::AnyInvocable<StatusOr<Evaluated>()> work);  // By a worker.
  // The latest state, as far as whoever sends the change may read it.
  StatusOr<DatasetView> ContentFor(const Change& change);
  Task<StatusOr<Evaluated>> Evaluate(ChangePtr change, MonotonicTime deadline);
  Task<StatusOr<Evaluated>> EvaluateAside(ChangePtr change, DatasetView content,
                                          MonotonicTime deadline);
  Task<void> WaitFor(
      uint64_t ticket,
      MonotonicTime deadline);  // Of the latches: until it is settled, or `deadline`.
  bool Expired(MonotonicTime deadline) const { return env_.clock().Now() >= deadline; }

  Env& env_;
  Shard& shard_;
  Metrics& metrics_;
  const QueryResources& resources_;
  Random& blank_random_;
  Random& query_random_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_EVALUATION_H_
