#include "sim/checkers/quiet_checker.h"

namespace quadraft::sim {

Status QuietChecker::AfterEvent(const EventRecord& event) {
  if (!cluster_.IsServer(event.node)) return OkStatus();
  node::Node* const node = cluster_.node(event.node);
  if (node == nullptr || node->transactions() == nullptr) return OkStatus();
  for (const auto& [group, write] : history_.last_writes()) {
    const LogIndex mark = node->transactions()->QuietIndex(group, write.at);
    if (mark == LogIndex() || (write.group == group && mark >= write.index)) continue;
    return Internal("quiet marks: node ", event.node, " would read group ", group, " at timestamp ",
                    write.at, " from index ", mark, ", but that write is entry ", write.index,
                    " of group ", write.group);
  }
  return OkStatus();
}

}  // namespace quadraft::sim
