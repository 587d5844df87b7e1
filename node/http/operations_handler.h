// Serves the paths with which one node shows and controls all members (node/operations).
#ifndef QUADRAFT_NODE_HTTP_OPERATIONS_HANDLER_H_
#define QUADRAFT_NODE_HTTP_OPERATIONS_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "net/http/server.h"

namespace quadraft::node {

class Operations;

class OperationsHandler {
 public:
  struct Parts {
    Operations& operations;
  };
  explicit OperationsHandler(Parts parts) : parts_(parts) {}

  void QueriesPage(http::Request request, http::ResponseWriter writer);
  void CancelQuery(http::Request request, http::ResponseWriter writer);
  void DrainPage(http::Request request, http::ResponseWriter writer);
  void LogPage(http::Request request, http::ResponseWriter writer);
  void HistoryPage(http::Request request, http::ResponseWriter writer);
  void EventsPage(http::Request request, http::ResponseWriter writer);
  void ForecastPage(http::Request request, http::ResponseWriter writer);
  void DoctorPage(http::Request request, http::ResponseWriter writer);
  void CancelMemberChange(http::Request request, http::ResponseWriter writer);

 private:
  // It returns the body of the response, or nothing for 204.
  using Work = Task<StatusOr<std::string>> (*)(Operations&, http::Request);
  void Serve(Work work, http::Request request, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_OPERATIONS_HANDLER_H_
