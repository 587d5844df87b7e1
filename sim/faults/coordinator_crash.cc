// A node dies between the first prepare of a transaction that it commits and the transaction's
// outcome: what it leaves behind others have to end, and nobody may answer for it meanwhile.
#include <memory>

#include "sim/faults/fault.h"
#include "sim/faults/lookout.h"

namespace quadraft::sim {
namespace {

constexpr int64_t kPassedByMax = 20;  // So many times a node gets away with it.

class CoordinatorCrash : public std::enable_shared_from_this<CoordinatorCrash> {
 public:
  explicit CoordinatorCrash(FaultContext* context)
      : context_(*context),
        kind_(context->random->OneIn(3) ? CrashKind::kKill : CrashKind::kPower),
        left_(context->random->OneIn(2) ? 0 : context->random->Between(1, kPassedByMax)),
        back_after_(milliseconds(context->random->Between(1, 1000))) {}

  void Begin() {
    lookout_.Begin(context_, context_.nodes, [self = shared_from_this()] { self->Look(); });
  }

  void End() {
    lookout_.End();
    if (dead_ != NodeId{}) context_.restart(dead_, back_after_);
  }

 private:
  void Look() {
    NodeId committing;
    for (const NodeId node : context_.nodes) {
      if (context_.world->process(node).running() && context_.is_committing(node))
        committing = node;
    }
    const bool begins = committing != NodeId{} && was_ == NodeId{};
    was_ = committing;
    if (!begins || left_-- > 0) return;
    dead_ = committing;
    ++*context_.effects;
    lookout_.End();
    context_.world->process(dead_).Crash(kind_);
  }

  FaultContext& context_;
  const CrashKind kind_;
  int64_t left_;
  const Duration back_after_;
  Lookout lookout_;
  NodeId was_, dead_;  // Zero: nobody.
};

}  // namespace

Closure BeginCoordinatorCrash(FaultContext& context) {
  if (!context.is_committing) return nullptr;
  auto crash = std::make_shared<CoordinatorCrash>(&context);
  crash->Begin();
  return [crash] { crash->End(); };
}

}  // namespace quadraft::sim
