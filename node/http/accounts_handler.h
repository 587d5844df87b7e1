// The paths for logins, users, groups, tokens, roles and the heads of the audit log.
#ifndef QUADRAFT_NODE_HTTP_ACCOUNTS_HANDLER_H_
#define QUADRAFT_NODE_HTTP_ACCOUNTS_HANDLER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/auth/accounts.h"
#include "node/auth/browser_login.h"
#include "node/auth/role_limits.h"
#include "node/base/metrics.h"

namespace quadraft::node {

class AccountsHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Metrics& metrics;
    Shard& system;
    Access& access;
    Accounts& accounts;
    RoleLimits& roles;
    BrowserLogin& browser_login;
    bool witness = false;
  };
  explicit AccountsHandler(Parts parts) : parts_(parts) {}

  void LoginPage(http::Request request, http::ResponseWriter writer);
  void AccountsPage(http::Request request, http::ResponseWriter writer);
  void RolesPage(http::Request request, http::ResponseWriter writer);
  void RightsPage(http::Request request, http::ResponseWriter writer);
  void AuditHeads(http::Request request, http::ResponseWriter writer);

 private:
  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_ACCOUNTS_HANDLER_H_
