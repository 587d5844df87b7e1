// What a node remembers of its own past beyond a restart: its usage, and the events that it has
// seen. Both are in the file monitoring/history (store/FORMAT.md), which holds none of the users'
// data.
//
// Nothing depends on the file. A node that cannot read or write it logs that and goes on.
#ifndef QUADRAFT_NODE_OPERATIONS_LOCAL_HISTORY_H_
#define QUADRAFT_NODE_OPERATIONS_LOCAL_HISTORY_H_

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "core/capacity/usage_history.h"
#include "core/proto/operations.pb.h"
#include "node/operations/context.h"

namespace quadraft::node {

class LocalHistory {
 public:
  static constexpr size_t kEventsMax = 2000;
  static constexpr std::string_view kDirectory = "monitoring", kPath = "monitoring/history";

  explicit LocalHistory(const OperationsContext& context) : context_(context) {}

  void Load();
  // Replaces the file. It does nothing before the upgrade is finalized, while the disk is nearly
  // full, and while an earlier call is running.
  Task<void> Save();

  capacity::UsageHistory& usage() { return usage_; }
  // These are in the order in which they were added.
  const std::deque<proto::ClusterEvent>& events() const { return events_; }
  void AddEvent(std::string_view kind, std::string text);
  bool has_unsaved_events() const { return has_unsaved_events_; }

 private:
  Status Read();
  Task<Status> Write(std::string bytes);

  const OperationsContext& context_;
  capacity::UsageHistory usage_;
  std::deque<proto::ClusterEvent> events_;
  bool has_unsaved_events_ = false, saving_ = false;
  // The result of the last write, so that a failure is logged once.
  Status saved_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_LOCAL_HISTORY_H_
