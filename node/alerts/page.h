// The paths under /alerts: what fires, silences, and a test of a receiver (docs/alerts.md). Loop only.
#ifndef QUADRAFT_NODE_ALERTS_PAGE_H_
#define QUADRAFT_NODE_ALERTS_PAGE_H_

#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/http/message.h"
#include "node/alerts/engine.h"

namespace quadraft::alerts {

class AlertsPage {
 public:
  static constexpr Duration kListTimeout = seconds(1);
  static constexpr Duration kChangeTimeout = seconds(10);

  explicit AlertsPage(Engine& engine);

  // The JSON of the answer, for a request that node/http/paths.h has led here.
  Task<StatusOr<std::string>> Answer(http::Request request);

 private:
  // From this node's board while it evaluates, and else from its records.
  std::string OwnList();
  Task<std::string> List();
  Task<StatusOr<std::string>> AddSilence(const http::Request& request);
  Task<StatusOr<std::string>> EndSilence(std::string id);
  Task<StatusOr<std::string>> Test(std::string name);

  Engine& engine_;
  const NodeParts& parts_;
  std::set<std::string> testing_;  // Receivers whose test is under way.
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_PAGE_H_
