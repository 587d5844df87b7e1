// Serves the paths under /alerts: the firing alerts, silences, and the test of a receiver
// (docs/alerts.md). Use it on the event loop only.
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

  // Returns the JSON response to a request that node/http/paths.h has routed here.
  Task<StatusOr<std::string>> Answer(http::Request request);

 private:
  // Lists the alerts on this node's board while it evaluates, and otherwise those in its copy of
  // the cluster metadata.
  std::string OwnList();
  Task<std::string> List();
  Task<StatusOr<std::string>> AddSilence(const http::Request& request);
  Task<StatusOr<std::string>> EndSilence(std::string id);
  Task<StatusOr<std::string>> Test(std::string name);

  Engine& engine_;
  const NodeParts& parts_;
  // The receivers whose test is running.
  std::set<std::string> testing_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_PAGE_H_
