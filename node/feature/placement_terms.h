// Removes users' terms from the reports of recoveries and from the partitioner's plan. The room
// node/placement lies below TermHolder, so its holder is here.
#ifndef QUADRAFT_NODE_FEATURE_PLACEMENT_TERMS_H_
#define QUADRAFT_NODE_FEATURE_PLACEMENT_TERMS_H_

#include "node/feature/context.h"
#include "node/feature/term_holder.h"
#include "node/placement/controller.h"
#include "node/placement/plan_redaction.h"
#include "node/placement/recovery_records.h"

namespace quadraft::node {

class PlacementTerms : public TermHolder {
 public:
  PlacementTerms(const FeatureContext& context, PlacementController& placement)
      : context_(context), placement_(placement) {}

  Holder holder() const override { return Holder::kPlacement; }
  Task<StatusOr<bool>> BeforeCompaction(ErasureRequest request) override {
    const MonotonicTime until = request.deadline;
    QR_CO_ASSIGN_OR_RETURN(const bool reports, co_await RedactRecoveryReports(
                                                   context_.system, context_.metadata, until));
    // The copy would keep the erased rows, and its plan may name them.
    QR_CO_ASSIGN_OR_RETURN(const bool copied,
                           co_await placement_.EndRepartition("an erasure has begun", until));
    QR_CO_ASSIGN_OR_RETURN(const bool plan,
                           co_await RedactPartitionPlan(context_.system, context_.metadata, until));
    co_return reports || copied || plan;
  }

 private:
  const FeatureContext& context_;
  PlacementController& placement_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_PLACEMENT_TERMS_H_
