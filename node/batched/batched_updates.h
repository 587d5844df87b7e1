// The service for updates in batches (docs/adr/0058-batched-updates.md). Any node takes the
// clients' commands, and the runner does the work.
#ifndef QUADRAFT_NODE_BATCHED_BATCHED_UPDATES_H_
#define QUADRAFT_NODE_BATCHED_BATCHED_UPDATES_H_

#include <string>
#include <vector>

#include "core/http/message.h"
#include "node/batched/runner.h"
#include "node/feature/feature.h"
#include "node/feature/term_holder.h"

namespace quadraft::node {

extern const Feature kBatchedUpdatesFeature;

class BatchedUpdates : public TermHolder {
 public:
  using Head = batched::Head;

  explicit BatchedUpdates(const FeatureContext& context) : context_(context) {}

  // Starts the update. If `by` has started it under this name before, it is resumed if it has
  // stopped, and is never run again. AlreadyExists means that another update has the name.
  Task<StatusOr<Head>> Submit(PrincipalPtr by, std::string name, proto::MutationRequest update,
                              uint64_t fingerprint);

  // These show only the updates of `by`, unless that is an operator, and otherwise return NotFound.
  Task<StatusOr<std::vector<Head>>> List(PrincipalPtr by);
  Task<StatusOr<Head>> Find(PrincipalPtr by, std::string name);
  // An admin takes over the staged batches of a removed user, but not the later operations, which
  // would read with the admin's rights.
  Task<StatusOr<Head>> Resume(PrincipalPtr by, std::string name);
  // No batch commits after this has succeeded. The staged ones are discarded in the background.
  Task<Status> Remove(PrincipalPtr by, std::string name);

  void EndStreams() override { runner_.Stop(); }
  Holder holder() const override { return Holder::kBatchedUpdates; }
  Task<Status> AddToErasure(ErasureAttempt& attempt) override;
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override;

 private:
  // Returns the id of the request's dataset.
  Task<StatusOr<std::string>> Admit(PrincipalPtr by);
  Task<Status> Create(Head* head, PrincipalPtr by, proto::MutationRequest update,
                      uint64_t fingerprint);
  Task<Status> SetOwner(PrincipalPtr by, batched::Progress* progress);
  Task<Status> Wake(const Head& head);
  Task<StatusOr<Head>> Continue(Head head);
  // Without `insists`, it returns Unavailable if the update has changed since `head` was read.
  Task<Status> Abandon(Head head, bool insists = true);

  struct Wait {
    std::vector<std::string> datasets;
    // If this is not null, a stopped update is only in the way if a batch has one of the terms.
    const privacy::TermSet* terms = nullptr;
    MonotonicTime until;
    bool force = false;
    ReportLoss report_loss;
  };
  Task<StatusOr<bool>> IsInTheWay(const Head& head, const privacy::TermSet* terms);
  Task<StatusOr<std::vector<Head>>> FindInTheWay(const Wait& wait);
  // Returns true if there was an update to wait for.
  Task<StatusOr<bool>> AwaitUnfinished(Wait wait);

  const FeatureContext& context_;
  const batched::Heads heads_{context_};
  batched::Runner runner_{context_, heads_};
};

Task<Status> EraseFromRestoredBatches(RestoredDataset& dataset);
// Returns the answer to the request that has started an update.
http::Response StartedInBatches(const batched::Head& head, std::string_view dataset_name);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BATCHED_BATCHED_UPDATES_H_
