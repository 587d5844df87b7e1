// Serves /logins (docs/security.md) and /audit/report (docs/audit.md).
#ifndef QUADRAFT_NODE_HTTP_COMPLIANCE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_COMPLIANCE_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"

namespace quadraft::node {

class Compliance;

class ComplianceHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    Compliance& compliance;
  };
  explicit ComplianceHandler(Parts parts) : parts_(parts) {}

  // Serves all three paths.
  void Page(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Answer(http::Request request, http::ResponseWriter writer);
  Task<StatusOr<std::string>> Logins(const http::Request& request);
  Task<StatusOr<std::string>> Report(const http::Request& request, http::ResponseWriter& writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_COMPLIANCE_HANDLER_H_
