#include "node/http/accounts_handler.h"

#include <utility>

#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/auth/rights_check.h"
#include "node/base/errors.h"
#include "node/http/audit_trail.h"

namespace quadraft::node {

void AccountsHandler::LoginPage(http::Request request, http::ResponseWriter writer) {
  if (parts_.witness) {
    const Status refused =
        Unavailable("this node is a witness, which cannot log users in: ask another node");
    return RespondError(writer, refused, http::Find(request.headers, "accept"));
  }
  parts_.tasks.Spawn([](BrowserLogin& login, Counter& refused, http::Request request,
                        http::ResponseWriter writer) -> Task<void> {
    std::string user;
    http::Response response = co_await login.Answer(std::move(request), &user);
    if (response.status == 401 || response.status == 429) refused.Add();
    writer.notes().user = std::move(user);
    writer.Respond(std::move(response)).IgnoreError();
  }(parts_.browser_login, parts_.metrics.logins_refused_total, std::move(request),
                                                     std::move(writer)));
}

void AccountsHandler::AccountsPage(http::Request request, http::ResponseWriter writer) {
  writer.notes().changes = request.method != "GET" && request.method != "HEAD";
  parts_.tasks.Spawn(
      [](Accounts& accounts, http::Request request, http::ResponseWriter writer) -> Task<void> {
        std::string reason;
        http::Response response = co_await accounts.Answer(std::move(request), &reason);
        writer.notes().reason = std::move(reason);
        writer.Respond(std::move(response)).IgnoreError();
      }(parts_.accounts, std::move(request), std::move(writer)));
}

void AccountsHandler::RolesPage(http::Request request, http::ResponseWriter writer) {
  writer.notes().changes = request.method == "PUT" || request.method == "DELETE";
  parts_.tasks.Spawn(
      [](RoleLimits& roles, http::Request request, http::ResponseWriter writer) -> Task<void> {
        const std::string accept = AcceptOf(request);
        StatusOr<http::Response> response = co_await roles.Answer(std::move(request));
        if (!response.ok()) {
          RespondError(writer, response.status(), accept);
          co_return;
        }
        writer.Respond(*std::move(response)).IgnoreError();
      }(parts_.roles, std::move(request), std::move(writer)));
}

void AccountsHandler::RightsPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  const auto check = [&]() -> StatusOr<std::string> {
    constexpr std::string_view kBefore = "/users/", kBehind = "/check";
    const std::string_view path = request.path;
    QR_ASSIGN_OR_RETURN(const std::string name,
                        http::PercentDecode(path.substr(
                            kBefore.size(), path.size() - kBefore.size() - kBehind.size())));
    QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
    if (fields.size() != 1 || fields.front().first != "text")
      return InvalidArgument("expected ?text= with a query or an update");
    if (parts_.access.Find(StrCat(auth::kUserRecords, name)) == nullptr)
      return NotFound("there is no user ", name);
    const auth::Principal user{
        .name = name,
        .proof = "password",
        .purpose = std::string(http::Find(request.headers, auth::kPurposeHeader)),
        .dataset = std::string(http::Find(request.headers, auth::kDatasetHeader))};
    return CheckText(fields.front().second, *parts_.access.RightsOf(user));
  };
  const StatusOr<std::string> answer = check();
  if (!answer.ok()) return RespondError(writer, answer.status(), accept);
  writer
      .Respond({.status = 200,
                .headers = {{"content-type", "application/json"}},
                .body = *answer + "\n"})
      .IgnoreError();
}

void AccountsHandler::AuditHeads(http::Request, http::ResponseWriter writer) {
  writer
      .Respond({.status = 200,
                .headers = {{"content-type", "application/x-ndjson"}},
                .body = AuditTrail::HeadsIn(parts_.system.state().records())})
      .IgnoreError();
}

}  // namespace quadraft::node
