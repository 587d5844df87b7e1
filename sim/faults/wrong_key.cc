// One node is started with a wrong master key or with none, and later with the right one again. For
// a node with a plain folder these are two ordinary restarts.
#include "sim/faults/restart_with.h"

namespace quadraft::sim {

Closure BeginWrongKey(FaultContext& context) {
  if (!context.configure) return nullptr;
  const NodeId node = context.LeaderOrAny();
  if (!RestartWith(context, node, {.wrong_key = true})) {
    context.configure(node, {});
    return nullptr;
  }
  return [&context, node] { RestartWith(context, node, {}); };
}

}  // namespace quadraft::sim
