// Lists browser logins (node/auth/login_records.h), and ends one on all nodes.
//
// An admin sees and ends all logins, and every other user only their own. Once a login's record is
// removed, no node reads current data or changes anything for it. A node that is behind could still
// show its status or local data, so End also waits until each member has applied the removal.
#ifndef QUADRAFT_NODE_COMPLIANCE_LOGOUTS_H_
#define QUADRAFT_NODE_COMPLIANCE_LOGOUTS_H_

#include <optional>
#include <string>

#include "node/auth/login_records.h"
#include "node/compliance/context.h"

namespace quadraft::node {

class Logouts {
 public:
  // A member has this long to confirm that it knows of the end.
  static constexpr Duration kConfirmTimeout = seconds(3);

  explicit Logouts(const ComplianceContext& context)
      : context_(context), records_(context.env, context.accounts, context.access) {}

  // Returns the JSON list of the logins that `by` may see, or only those of `user`.
  Task<StatusOr<std::string>> List(PrincipalPtr by, std::optional<std::string> user);
  // Returns JSON that names the members that have not confirmed the end. Returns NotFound if there
  // is no such login, or if `by` may not see it.
  Task<StatusOr<std::string>> End(PrincipalPtr by, std::string id);

 private:
  // Brings the accounts up to date, and checks that `by` is still logged in.
  Task<Status> Admit(PrincipalPtr by);
  bool MaySee(const PrincipalPtr& by, const LoginRecord& login) const;

  const ComplianceContext& context_;
  LoginRecords records_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_COMPLIANCE_LOGOUTS_H_
