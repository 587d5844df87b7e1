// The paths for logins, users, groups, tokens, roles and the heads of the audit log.
#include <utility>

#include "core/base/unavailable_here.h"
#include "node/auth/accounts.h"
#include "node/auth/browser_login.h"
#include "node/auth/rights_check.h"
#include "node/auth/role_limits.h"
#include "node/http/audit_trail.h"
#include "node/http/authorizer.h"
#include "node/http/handlers.h"
#include "node/shard/storage.h"

namespace quadraft::node {

HttpAnswer ServeLogin(const Call& call) {
  const Front& node = call.Get<Front>();
  if (node.storage.is_witness())
    co_return UnavailableHere(
        "this node is a witness, which cannot log users in: ask another node");
  http::Response response =
      co_await node.browser_login.Answer(std::move(call.request), &call.notes().user);
  if (response.status == 401 || response.status == 429) node.metrics.logins_refused_total.Add();
  co_return response;
}

HttpAnswer ServeAccounts(const Call& call) {
  QR_CO_RETURN_IF_ERROR(call.Get<Front>().authorizer.CheckKnowsAccounts());
  call.notes().changes = call.request.method != "GET" && call.request.method != "HEAD";
  co_return co_await call.Get<Front>().accounts.Answer(std::move(call.request),
                                                       &call.notes().reason);
}

HttpAnswer ServeRoles(const Call& call) {
  QR_CO_RETURN_IF_ERROR(call.Get<Front>().authorizer.CheckKnowsAccounts());
  co_return co_await call.Get<Front>().roles.Answer(std::move(call.request));
}

HttpAnswer CheckRightsOfText(const Call& call) {
  QR_CO_RETURN_IF_ERROR(call.Get<Front>().authorizer.CheckKnowsAccounts());
  Access& access = call.node.access;
  if (access.Find(StrCat(auth::kUserRecords, call.segment())) == nullptr)
    co_return NotFound("there is no user ", call.segment());
  const auth::Principal user{
      .name = call.segment(),
      .proof = "password",
      .purpose = std::string(http::Find(call.request.headers, auth::kPurposeHeader)),
      .dataset = call.dataset()};
  co_return JsonTextResponse(CheckText(call.Text("text"), *access.RightsOf(user)));
}

HttpAnswer ShowAuditHeads(const Call& call) {
  if (call.Get<Front>().storage.is_witness())
    co_return UnavailableHere("this node is a witness, which keeps no heads of audit logs");
  co_return TextResponse(200, AuditTrail::HeadsIn(call.Get<Front>().records()),
                         "application/x-ndjson");
}

}  // namespace quadraft::node
