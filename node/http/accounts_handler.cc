// The part of Routes that asks who is there, and whether he may.
#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/mutant.h"
#include "net/http/percent.h"
#include "node/auth/accounts.h"
#include "node/auth/browser_login.h"
#include "node/auth/rights_check.h"
#include "node/auth/role_limits.h"
#include "node/base/errors.h"
#include "node/http/cors.h"
#include "node/http/routes.h"

namespace quadraft::node {
namespace {

// How long a request for what only few may do waits for the newest accounts. Without a leader a cluster can still be operated, by those
// whose rights this node knows of.
constexpr Duration kAccountsPatience = seconds(2);
constexpr Duration kRecordPatience =
    seconds(10);  // For a record's way to the disk, where that must come first.

}  // namespace

Routes::Routes(Node& node)
    : node_(node),
      witness_logins_(node.env_, node.shards_->first(), *node.access_, *node.logins_, *node.rpc_,
                      node.tasks_) {}

Task<void> Routes::Admit(const Path& path, http::Request request, AuditTrail::RecordPtr record,
                         http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  const auth::Right needed = RightFor(path, request.method);
  http::Headers more;
  Status refused;
  if (IsJudged(needed)) {
    trace::Span span(node_.tracer_.get(), TraceOf(writer), "login");
    refused = co_await Judge(needed, &request, &more);
    span.End(refused);
    // Guesses that have to wait count, too. A browser's session that has ended does not.
    if ((absl::IsUnauthenticated(refused) || absl::IsResourceExhausted(refused)) &&
        !http::Find(request.headers, "authorization").empty())
      node_.metrics_.logins_refused_total.Add();
  }
  if (record != nullptr && request.by != nullptr) record->by = *request.by;
  if (record != nullptr && refused.ok()) {
    const MonotonicTime deadline = node_.env_.clock().Now() + kRecordPatience;
    refused = co_await node_.audit_->Admit(std::move(record), deadline);
  }
  if (!more.empty()) {
    http::Headers all = CommonHeaders(request, CurrentRules().cors_origins);
    all.insert(all.end(), more.begin(), more.end());
    writer.AlsoSend(std::move(all));
  }
  if (!refused.ok()) writer.notes().reason = Message(refused);
  if (absl::IsUnauthenticated(refused)) {
    http::Response response = ErrorResponse(refused, accept);
    // A page asks for the password itself; at a challenge its browser would.
    const bool by_page = !http::Find(request.headers, "x-requested-with").empty();
    for (auto& header : by_page ? http::Headers() : node_.logins_->Challenges())
      response.headers.push_back(std::move(header));
    // Only for who knows it: Jena 4.5 fails at a challenge with a scheme that it does not know.
    if (absl::StartsWithIgnoreCase(Absl(http::Find(request.headers, "authorization")), "bearer"))
      response.headers.emplace_back("www-authenticate",
                                    "Bearer realm=\"QuadRaft\", error=\"invalid_token\"");
    writer.Respond(std::move(response)).IgnoreError();
  } else if (!refused.ok()) {
    RespondError(writer, refused, accept);
  } else {
    Dispatch(path, std::move(request), std::move(writer));
  }
}

Task<Status> Routes::Judge(auth::Right needed, http::Request* request, http::Headers* answer) {
  if (node_.storage_->is_witness()) {
    co_return co_await witness_logins_.Judge(*request, needed);
  }
  if (needed == auth::kOperate || needed == auth::kAdmin) {
    const MonotonicTime deadline = node_.env_.clock().Now() + kAccountsPatience;
    const Status fresh = co_await node_.shards_->first().Freshen(deadline);
    if (!node_.access_->required()) co_return OkStatus();
    if (!fresh.ok() && needed == auth::kAdmin)
      co_return Annotate(fresh, "who may do this cannot be known now");
  }
  const txn::RecordSummary known = node_.shards_->first().state().records().summary();
  Status judged = co_await JudgeByWhatIsKnown(needed, request, answer);
  const bool shows_nothing = http::Find(request->headers, "authorization").empty() &&
                             http::Find(request->headers, "cookie").empty() &&
                             request->certificate_names.empty();
  const bool refused = absl::IsUnauthenticated(judged) || absl::IsPermissionDenied(judged);
  if (!refused || shows_nothing || needed == auth::kOperate || needed == auth::kAdmin)
    co_return judged;
  if (QR_MUTANT("refused-by-a-node-that-is-behind")) co_return judged;
  // This node may be behind: nobody is refused for what has changed since.
  const Status fresh =
      co_await node_.shards_->first().Freshen(node_.env_.clock().Now() + kAccountsPatience);
  if (!fresh.ok()) co_return Annotate(fresh, "who may do this cannot be known now");
  if (node_.shards_->first().state().records().summary() == known) co_return judged;
  // A ticket cannot be shown twice.
  if (request->by != nullptr && request->by->proof == "kerberos")
    co_return node_.access_->Check(request->by, needed);
  answer->clear();
  co_return co_await JudgeByWhatIsKnown(needed, request, answer);
}

Task<Status> Routes::JudgeByWhatIsKnown(auth::Right needed, http::Request* request,
                                        http::Headers* answer) {
  QR_CO_ASSIGN_OR_RETURN(request->by, node_.browser_login_->Identify(*request));
  if (request->by == nullptr) {
    QR_CO_ASSIGN_OR_RETURN(request->by, co_await node_.logins_->Identify(*request, answer));
  }
  const Access::RightsPtr rights = node_.access_->RightsOf(*request->by);
  if (!rights->May(needed)) co_return Refusal(*request->by, *rights, needed);
  co_return OkStatus();
}

void Routes::LoginPage(http::Request request, http::ResponseWriter writer) {
  if (node_.storage_->is_witness()) {
    const Status refused =
        Unavailable("this node is a witness, which logs nobody in: ask another node");
    return RespondError(writer, refused, http::Find(request.headers, "accept"));
  }
  node_.tasks_.Spawn([](BrowserLogin& login, Counter& refused, http::Request request,
                        http::ResponseWriter writer) -> Task<void> {
    std::string user;
    http::Response response = co_await login.Answer(std::move(request), &user);
    if (response.status == 401 || response.status == 429) refused.Add();
    writer.notes().user = std::move(user);
    writer.Respond(std::move(response)).IgnoreError();
  }(*node_.browser_login_, node_.metrics_.logins_refused_total, std::move(request),
                                                     std::move(writer)));
}

Task<Status> Routes::MayDo(auth::Right needed, PrincipalPtr by) {
  const Status allowed = node_.access_->Check(by, needed);
  if (allowed.ok()) co_return allowed;
  const Status fresh =
      co_await node_.shards_->first().Freshen(node_.env_.clock().Now() + kAccountsPatience);
  if (!fresh.ok()) co_return Annotate(fresh, "who may do this cannot be known now");
  co_return node_.access_->Check(by, needed);
}

void Routes::AccountsPage(http::Request request, http::ResponseWriter writer) {
  writer.notes().changes = request.method != "GET" && request.method != "HEAD";
  node_.tasks_.Spawn(
      [](Accounts& accounts, http::Request request, http::ResponseWriter writer) -> Task<void> {
        std::string reason;
        http::Response response = co_await accounts.Answer(std::move(request), &reason);
        writer.notes().reason = std::move(reason);
        writer.Respond(std::move(response)).IgnoreError();
      }(*node_.accounts_, std::move(request), std::move(writer)));
}

void Routes::RolesPage(http::Request request, http::ResponseWriter writer) {
  writer.notes().changes = request.method == "PUT" || request.method == "DELETE";
  node_.tasks_.Spawn(
      [](RoleLimits& roles, http::Request request, http::ResponseWriter writer) -> Task<void> {
        const std::string accept(http::Find(request.headers, "accept"));
        StatusOr<http::Response> response = co_await roles.Answer(std::move(request));
        if (!response.ok()) {
          RespondError(writer, response.status(), accept);
          co_return;
        }
        writer.Respond(*std::move(response)).IgnoreError();
      }(*node_.roles_, std::move(request), std::move(writer)));
}

void Routes::RightsPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept(http::Find(request.headers, "accept"));
  const auto check = [&]() -> StatusOr<std::string> {
    constexpr std::string_view kBefore = "/users/", kBehind = "/check";
    const std::string_view path = request.path;
    QR_ASSIGN_OR_RETURN(const std::string name,
                        http::PercentDecode(path.substr(
                            kBefore.size(), path.size() - kBefore.size() - kBehind.size())));
    QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
    if (fields.size() != 1 || fields.front().first != "text")
      return InvalidArgument("expected ?text= with a query or an update");
    if (node_.access_->Find(StrCat(auth::kUserRecords, name)) == nullptr)
      return NotFound("there is no user ", name);
    const auth::Principal user{.name = name, .proof = "password"};
    return CheckText(fields.front().second, *node_.access_->RightsOf(user));
  };
  const StatusOr<std::string> answer = check();
  if (!answer.ok()) return RespondError(writer, answer.status(), accept);
  writer
      .Respond({.status = 200,
                .headers = {{"content-type", "application/json"}},
                .body = *answer + "\n"})
      .IgnoreError();
}

void Routes::AuditHeads(http::Request, http::ResponseWriter writer) {
  writer
      .Respond({.status = 200,
                .headers = {{"content-type", "application/x-ndjson"}},
                .body = AuditTrail::HeadsIn(node_.shards_->first().state().records())})
      .IgnoreError();
}

}  // namespace quadraft::node
