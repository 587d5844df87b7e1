#include "node/auth/issuer.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/client.h"
#include "net/http/percent.h"

namespace quadraft::node {
namespace {

// The poll interval of callers that wait for another caller's fetch.
constexpr Duration kFetchPollInterval = milliseconds(20);

// Besides "openid".
constexpr std::string_view kUsefulScopes[] = {"profile", "email", "groups"};

using nlohmann::json;

json Parse(const std::string& text) {
  return json::parse(text, nullptr, /*allow_exceptions=*/false);
}

// Treating such a token as one without groups would lift the denials of those groups.
Status GroupOverage(std::string_view claim) {
  return {absl::StatusCode::kUnauthenticated,
          StrCat("the identity provider left the user's groups (`", claim,
                 "`) out of the token, as it does when there are too many, so denials on them "
                 "could not be applied: have it send only the groups that are assigned to this "
                 "application, or name a claim with roles in --jwt-groups")};
}

}  // namespace

Issuer::Issuer(Env& env, IssuerOptions options) : env_(env), options_(std::move(options)) {}

Task<StatusOr<PrincipalPtr>> Issuer::Identify(std::string token) {
  const auto claims = co_await Verify(std::move(token), options_.audiences);
  if (!claims.ok()) co_return claims.status();
  co_return std::make_shared<const auth::Principal>(PrincipalOf(*claims));
}

Task<StatusOr<auth::Claims>> Issuer::Verify(std::string token, std::vector<std::string> audiences) {
  auth::Expected expected{.issuer = options_.issuer,
                          .audiences = std::move(audiences),
                          .name_claim = options_.name_claim};
  if (!options_.algorithms.empty()) expected.algorithms = options_.algorithms;
  const MonotonicTime now = env_.clock().Now();
  if (!keys_ && !fetching_ && fetched_at_ && now < *fetched_at_ + kFetchPause)
    co_return Unavailable("the token cannot be verified now: ", options_.issuer,
                          " gave no keys a moment ago");
  const bool due = !keys_ || now >= *fetched_at_ + kKeysAge;
  if (due) {
    const Status fetched = co_await FetchKeys();
    if (!keys_) co_return Annotate(fetched, "the token cannot be verified now");
  }
  auto claims = auth::Verify(token, *keys_, expected, env_.clock().WallNow());
  if (absl::IsNotFound(claims.status()) && !due) {
    // The key may be new. Only keys that were fetched after the token came can tell that it is not.
    if (now < *fetched_at_ + kFetchPause)
      co_return Unavailable("the token names an unknown key (`kid`), and the keys of ",
                            options_.issuer, " are fetched at most every ",
                            kFetchPause / seconds(1), " s; retry");
    (co_await FetchKeys()).IgnoreError();  // It is in last_fetch_.
    claims = auth::Verify(token, *keys_, expected, env_.clock().WallNow());
  }
  if (absl::IsNotFound(claims.status()) && !last_fetch_.ok())
    co_return Unavailable("the token names an unknown key (`kid`), and the keys of ",
                          options_.issuer, " cannot be fetched now; retry");
  if (!claims.ok()) co_return Status(absl::StatusCode::kUnauthenticated, claims.status().message());
  if (claims->IsLeftOut(options_.groups_claim)) co_return GroupOverage(options_.groups_claim);
  co_return claims;
}

auth::Principal Issuer::PrincipalOf(const auth::Claims& claims) const {
  return {.name = claims.name,
          .groups = claims.Texts(options_.groups_claim),
          .proof = "jwt",
          .login = claims.subject};
}

Task<Status> Issuer::FetchDocument() {
  if (!document_.empty()) co_return OkStatus();
  std::string url = options_.issuer;
  while (url.ends_with('/')) url.pop_back();
  QR_CO_ASSIGN_OR_RETURN(std::string text,
                         co_await Fetch(url + "/.well-known/openid-configuration"));
  // OpenID Connect Discovery 1.0, section 4.3. The usual slip is a slash at the end, and then no
  // token would be accepted.
  const json document = Parse(text);
  const json issuer = document.is_object() ? document.value("issuer", json()) : json();
  if (issuer != options_.issuer)
    co_return Unavailable("the document of ", options_.issuer, " says that its issuer is ",
                          issuer.dump(-1, ' ', false, json::error_handler_t::replace),
                          ": --jwt-issuer has to equal that");
  document_ = std::move(text);
  co_return OkStatus();
}

Task<StatusOr<std::string>> Issuer::Endpoint(std::string name) {
  QR_CO_RETURN_IF_ERROR(co_await FetchDocument());
  const json document = Parse(document_);
  const auto member = document.find(name);
  if (member != document.end() && member->is_string()) co_return member->get<std::string>();
  co_return Unavailable("the document of ", options_.issuer, " has no ", name);
}

Task<StatusOr<std::string>> Issuer::Scope() {
  std::string scope = "openid";
  for (const std::string& one : options_.scopes) {
    if (one != "openid") StrAppend(&scope, " ", one);
  }
  if (!options_.scopes.empty()) co_return scope;
  QR_CO_RETURN_IF_ERROR(co_await FetchDocument());
  const json document = Parse(document_);
  const json known = document.value("scopes_supported", json::array());
  for (const std::string_view one : kUsefulScopes) {
    if (std::find(known.begin(), known.end(), json(one)) != known.end())
      StrAppend(&scope, " ", one);
  }
  co_return scope;
}

Task<StatusOr<http::Response>> Issuer::Ask(std::string text, http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(const http::Url url, http::ParseUrl(text));
  http::HttpClient client(env_, url.address, {.body_bytes_max = kDocumentBytesMax});
  request.path = url.path;
  request.query = url.query;
  request.headers.emplace_back("accept", "application/json");
  http::SendOptions options;
  options.timeout = kFetchTimeout;
  auto response = co_await Callback<StatusOr<http::Response>>(
      [&](auto done) { client.Send(std::move(request), std::move(options), std::move(done)); });
  if (!response.ok()) co_return Unavailable(text, ": ", response.status().message());
  co_return response;
}

Task<StatusOr<std::string>> Issuer::Fetch(std::string url) {
  http::Request request{.method = "GET"};
  QR_CO_ASSIGN_OR_RETURN(const http::Response response, co_await Ask(url, std::move(request)));
  if (response.status != 200) co_return Unavailable(url, " answers ", response.status);
  co_return response.body;
}

Task<Status> Issuer::FetchKeys() {
  if (fetching_) {
    while (fetching_) co_await Sleep(env_.executor(), kFetchPollInterval);
    co_return keys_ ? OkStatus() : Unavailable(options_.issuer, " gave no keys");
  }
  fetching_ = true;
  const Status status = co_await FetchKeysOnce();
  fetching_ = false;
  last_fetch_ = status;
  fetched_at_ = env_.clock().Now();
  if (!status.ok())
    env_.Log(LogLevel::kWarning,
             StrCat("the keys of ", options_.issuer, " could not be fetched: ", status.message()));
  co_return status;
}

Task<Status> Issuer::FetchKeysOnce() {
  std::string url = options_.keys;
  if (url.empty()) {
    document_.clear();  // It may name another place by now.
    QR_CO_ASSIGN_OR_RETURN(url, co_await Endpoint("jwks_uri"));
  }
  QR_CO_ASSIGN_OR_RETURN(const std::string document, co_await Fetch(url));
  QR_CO_ASSIGN_OR_RETURN(keys_, auth::KeySet::Parse(document));
  co_return OkStatus();
}

}  // namespace quadraft::node
