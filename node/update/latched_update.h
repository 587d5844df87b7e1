// An update on the leader of its shard, from the request to the answer: it is read, evaluated, proposed, and answered once it is applied.
//
//   UpdateProposals proposals(env, shard, remote, metrics, resources);
//   StatusOr<proto::MutationResponse> response = co_await proposals.Run(request, deadline);
//
// Errors: Unavailable: this node does not lead; nothing was done. DeadlineExceeded: the outcome is unknown. The others as of Mutations.
#ifndef QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_

#include <memory>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/metrics.h"
#include "node/query/query_resources.h"
#include "node/query/remote.h"
#include "node/shard/shard.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

// Whether it is an update whose outcome a session keeps.
bool InSession(const proto::MutationRequest& request);

class UpdateProposals {
 public:
  using Request = std::shared_ptr<const proto::MutationRequest>;

  UpdateProposals(Env& env, Shard& shard, Remote& remote, Metrics& metrics,
                  const QueryResources& resources);

  Task<StatusOr<proto::MutationResponse>> Run(Request request, MonotonicTime deadline);
  std::string FreshBlankPrefix() { return evaluation_.FreshBlankPrefix(); }

 private:
  Task<StatusOr<proto::MutationResponse>> RunUpdate(Request request, MonotonicTime deadline);
  // Of an update that reads nothing.
  Task<StatusOr<proto::MutationResponse>> ProposeData(ChangePtr change, MonotonicTime deadline);
  // Proposes at once, then ends `turn` (may be null), then waits for the entry to apply. An error in place of `done` is
  // the answer, and is an entry when it is an outcome of an update in a session.
  Task<StatusOr<proto::MutationResponse>> Propose(const proto::MutationRequest& request,
                                                  StatusOr<Evaluated> done, EvaluationTurn* turn);

  Env& env_;
  Shard& shard_;
  Remote& remote_;
  Metrics& metrics_;
  const QueryResources& resources_;
  UpdateEvaluation evaluation_;
  bool triple_terms_known_ = false;  // By every member.
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_LATCHED_UPDATE_H_
