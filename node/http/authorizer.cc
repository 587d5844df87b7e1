#include "node/http/authorizer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/mutant.h"
#include "core/base/unavailable_here.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/base/service.h"
#include "node/shard/shards.h"

namespace quadraft::node {
namespace {

// How long a request waits for the newest accounts. After that, operators are judged by the
// accounts that this node has, so that they can repair a cluster without a leader.
constexpr Duration kAccountsTimeout = seconds(2);

bool HasLogin(const http::Request& request) {
  return !http::Find(request.headers, "authorization").empty() ||
         !http::Find(request.headers, "cookie").empty() || !request.certificate_names.empty();
}

// Other nodes carry these requests out and trust this node's check, so a node that is behind must
// not admit them. Most need a leader in any case.
bool ActsThroughOtherNodes(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD")
    return request.path == "/backup" || request.path == "/backup/ranges";
  constexpr std::array<std::string_view, 6> kPrefixes = {"/nodes/",  "/shards/", "/balance/",
                                                         "/members", "/upgrade", "/queries/shapes"};
  return std::ranges::any_of(
      kPrefixes, [&](std::string_view prefix) { return request.path.starts_with(prefix); });
}

Status RightsUnknown(const Status& why) {
  return IsUnavailableHere(why) ? why : Annotate(why, "access rights cannot be checked now");
}

}  // namespace

// Other requests, such as those for metrics, must not wait while the node has no quorum.
bool Authorizer::MustCatchUp(auth::Right needed, const http::Request& request) const {
  return (needed & auth::kReadOrWrite) != 0 && !Applies(needed) && HasLogin(request) &&
         !parts_.replicas.status(kSystemGroup).caught_up;
}

Task<Status> Authorizer::CatchUp() {
  return parts_.system.Freshen(parts_.env.clock().Now() + kAccountsTimeout);
}

Task<Status> Authorizer::Authorize(auth::Right needed, http::Request* request,
                                   http::Headers* answer) {
  if (parts_.witness) {
    QR_CO_RETURN_IF_ERROR(co_await parts_.witness_logins.Judge(*request, needed));
    // Without a principal, the pages would show the counts and digests of all graphs. No principal
    // has any right on a witness.
    if (needed == auth::kSee && parts_.witness_logins.HidesGraphsFrom(*request, needed))
      request->by = std::make_shared<const auth::Principal>();
    co_return OkStatus();
  }
  if (needed == auth::kOperate || needed == auth::kAdmin) {
    const MonotonicTime deadline = parts_.env.clock().Now() + kAccountsTimeout;
    const Status fresh = co_await parts_.system.Freshen(deadline);
    if (!parts_.access.required()) co_return OkStatus();
    if (!fresh.ok() && (needed == auth::kAdmin || ActsThroughOtherNodes(*request)))
      co_return RightsUnknown(fresh);
  }
  const txn::RecordSummary known = parts_.system.state().records().summary();
  Status judged = co_await AuthorizeByLocalAccounts(needed, request, answer);
  const bool shows_nothing = !HasLogin(*request);
  const bool lacks_dataset = absl::IsNotFound(judged);
  const bool refused =
      lacks_dataset || absl::IsUnauthenticated(judged) || absl::IsPermissionDenied(judged);
  if (!refused || (shows_nothing && !lacks_dataset) || needed == auth::kOperate ||
      needed == auth::kAdmin)
    co_return judged;
  if (QR_MUTANT("refused-by-a-node-that-is-behind")) co_return judged;
  // This node may be behind: nobody is refused for what has changed since.
  const Status fresh = co_await parts_.system.Freshen(parts_.env.clock().Now() + kAccountsTimeout);
  if (!fresh.ok()) co_return RightsUnknown(fresh);
  if (parts_.system.state().records().summary() == known) co_return judged;
  // A ticket cannot be shown twice.
  if (request->by != nullptr && request->by->proof == "kerberos")
    co_return parts_.access.Check(request->by, needed);
  answer->clear();
  co_return co_await AuthorizeByLocalAccounts(needed, request, answer);
}

Task<Status> Authorizer::AuthorizeByLocalAccounts(auth::Right needed, http::Request* request,
                                                  http::Headers* answer) {
  QR_CO_ASSIGN_OR_RETURN(request->by, parts_.browser_login.Identify(*request));
  if (request->by == nullptr) {
    QR_CO_ASSIGN_OR_RETURN(request->by, co_await parts_.logins.Identify(*request, answer));
  }
  // An older leader could not verify the signature of a principal with a purpose. No grant has one
  // before the upgrade is finalized.
  const std::string_view purpose = http::Find(request->headers, auth::kPurposeHeader);
  if (!purpose.empty() && parts_.system.formats() >= kFormatsWithApplications) {
    auto with_purpose = std::make_shared<auth::Principal>(*request->by);
    with_purpose->purpose = purpose;
    request->by = std::move(with_purpose);
  }
  if (const auto dataset = http::Find(request->headers, auth::kDatasetHeader); !dataset.empty())
    request->by = InDataset(request->by, dataset);
  const Access::RightsPtr rights = parts_.access.RightsOf(*request->by);
  if (!rights->May(needed)) co_return Refusal(*request->by, *rights, needed);
  co_return OkStatus();
}

Status Authorizer::CheckKnowsAccounts() const {
  if (!parts_.witness || !parts_.witness_logins.required()) return OkStatus();
  return UnavailableHere("nothing was done: this node is a witness, which keeps no accounts");
}

Task<Status> Authorizer::EnterDataset(http::Request* request) {
  request->by = InDataset(request->by, http::Find(request->headers, auth::kDatasetHeader));
  if (parts_.access.DatasetIdOf(request->by).ok()) co_return OkStatus();
  // Another node may have created the dataset just now.
  const Status fresh = co_await parts_.system.Freshen(parts_.env.clock().Now() + kAccountsTimeout);
  if (!fresh.ok()) co_return Unavailable("the datasets cannot be read now: ", fresh.message());
  co_return parts_.access.DatasetIdOf(request->by).status();
}

Task<Status> Authorizer::MayDo(auth::Right needed, PrincipalPtr by) {
  const Status allowed = parts_.access.Check(by, needed);
  if (allowed.ok()) co_return allowed;
  const Status fresh = co_await parts_.system.Freshen(parts_.env.clock().Now() + kAccountsTimeout);
  if (!fresh.ok()) co_return RightsUnknown(fresh);
  co_return parts_.access.Check(by, needed);
}

http::Response Authorizer::Challenge(const http::Request& request, const Status& refused) const {
  http::Response response = ErrorResponse(refused, AcceptOf(request));
  // A page asks for the password itself. A challenge would make its browser ask, too.
  if (http::Find(request.headers, "x-requested-with").empty()) {
    for (auto& header : parts_.logins.Challenges()) response.headers.push_back(std::move(header));
  }
  // Jena 4.5 fails at a scheme that it does not know, so only a client that used Bearer gets it.
  if (absl::StartsWithIgnoreCase(Absl(http::Find(request.headers, "authorization")), "bearer")) {
    response.headers.emplace_back("www-authenticate",
                                  "Bearer realm=\"QuadRaft\", error=\"invalid_token\"");
  }
  return response;
}

}  // namespace quadraft::node
