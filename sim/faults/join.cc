// join: a new node is started and added to an elastic cluster, where it stays.
//
// decommission: a node is emptied and leaves the cluster. In a third of the cases the operator soon
// takes that back, which may come too late.
#include "sim/faults/fault.h"

namespace quadraft::sim {
namespace {

constexpr int64_t kRecommissionMaxMs = 500;

}  // namespace

Closure BeginJoin(FaultContext& context) {
  if (context.placement == nullptr) return nullptr;
  const NodeId node = context.placement->Join();
  if (node == NodeId{}) return nullptr;
  context.aimed.insert(node);
  ++*context.effects;
  return [] {};
}

Closure BeginDecommission(FaultContext& context) {
  if (context.placement == nullptr) return nullptr;
  const NodeId node = context.placement->Decommission(*context.random);
  if (node == NodeId{}) return nullptr;
  context.aimed.insert(node);
  ++*context.effects;
  if (context.random->OneIn(3)) {
    context.world->After(milliseconds(context.random->Between(1, kRecommissionMaxMs)),
                         [&context, node] { context.placement->Recommission(node); });
  }
  return [] {};
}

}  // namespace quadraft::sim
