#include "node/auth/browser_login.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/encoding.h"
#include "core/auth/secrets.h"
#include "net/http/percent.h"
#include "node/auth/cookies.h"
#include "node/auth/graphdb_login.h"
#include "node/auth/login_records.h"
#include "node/base/errors.h"
#include "node/base/service.h"
#include "node/base/small_json.h"
#include "sparql/protocol/errors.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr std::string_view kDonePath = "/login/done";
constexpr Duration kKeyTimeout = seconds(5);  // For the cluster's key, when it is first needed.
constexpr Duration kAccountsTimeout = seconds(2);  // For the newest accounts.
constexpr size_t kStateBytes = 16;
constexpr size_t kMarkDigits = 16;
constexpr size_t kReturnBytesMax = 2048;
// Of RequestSigner::KeyFor.
constexpr std::string_view kSessionKey = "browser session", kLoginKey = "browser login",
                           kCsrfKey = "browser csrf", kNonceKey = "browser nonce",
                           kVerifierKey = "browser verifier";

std::string SessionCookie(bool secure) {
  return StrCat(secure ? kHostPrefix : "", "quadraft-session");
}
std::string LoginCookie(bool secure) { return StrCat(secure ? kHostPrefix : "", "quadraft-login"); }

Status Refused(std::string_view what) {
  return Status(absl::StatusCode::kPermissionDenied, Absl(what));
}

std::string FieldOf(const http::FormFields& fields, std::string_view name) {
  for (const auto& [key, value] : fields) {
    if (key == name) return value;
  }
  return {};
}

std::string FormOf(const http::FormFields& fields) {
  std::string text;
  for (const auto& [name, value] : fields)
    StrAppend(&text, text.empty() ? "" : "&", name, "=", http::PercentEncode(value));
  return text;
}

// Where the browser goes in the end. Only to this server: "//host" and "/\host" are others', and
// browsers overlook tabs and line ends.
StatusOr<std::string> ReturnTo(const http::FormFields& fields) {
  std::string path = FieldOf(fields, "return_to");
  if (path.empty()) return std::string("/");
  const bool printable = std::all_of(path.begin(), path.end(),
                                     [](char c) { return c > ' ' && c <= '~' && c != '\\'; });
  if (path.front() != '/' || path.starts_with("//") || !printable || path.size() > kReturnBytesMax)
    return InvalidArgument("return_to has to be a path of this server, as /ui?tab=1");
  return path;
}

// The URL to which the provider sends the browser: /login/done of the host that the browser knows.
StatusOr<std::string> RedirectOf(http::Request request) {
  request.path = kDonePath;
  std::string url = sparql::RequestUrl(request);
  if (url.empty())
    return InvalidArgument("the Host header has to say where the provider sends the browser back");
  return url;
}

http::Response SendTo(std::string url) {
  return {.status = 303, .headers = {{"location", std::move(url)}}};
}

// The provider's error codes are short words (RFC 6749, section 5.2); nothing else of them is
// repeated.
std::string WordOf(std::string text) {
  std::erase_if(text, [](char c) { return c != '_' && (c < 'a' || c > 'z'); });
  return text.substr(0, 64);
}

// Returns a short text that changes whenever a group is added to the cluster or removed from it.
std::string MarkOfGroupNames(const txn::RecordTable& table) {
  std::string names;
  const txn::RecordTable::Records& records = table.records();
  for (auto record = records.lower_bound(auth::kGroupRecords);
       record != records.end() && record->first.starts_with(auth::kGroupRecords); ++record)
    StrAppend(&names, record->first, "\n");
  return auth::Sha256Hex(names).substr(0, kMarkDigits);
}

}  // namespace

Task<http::Response> BrowserLogin::Answer(http::Request request, std::string* user) {
  const std::string accept(http::Find(request.headers, "accept"));
  const bool secure = request.secure, done = request.path == kDonePath;
  StatusOr<http::Response> response = ResourceExhausted(
      "more than ", kUnderWayMax, " logins wait for the identity provider; retry later");
  if (under_way_ < kUnderWayMax) {
    ++under_way_;
    response = co_await Do(std::move(request), user);
    --under_way_;
  }
  http::Response answer =
      response.ok() ? *std::move(response) : ErrorResponse(response.status(), accept);
  // A login that was begun ends once, well or not.
  if (done) answer.headers.push_back(SetCookie(LoginCookie(secure), "", Duration(0), secure));
  co_return answer;
}

Task<StatusOr<http::Response>> BrowserLogin::Do(http::Request request, std::string* user) {
  if (request.path == "/logout") co_return co_await End(std::move(request), user);
  if (IsGraphDbLogin(request.path))
    co_return co_await TakeGraphDbPassword(std::move(request), user);
  if (request.method == "POST") co_return co_await TakePassword(std::move(request), user);
  if (logins_.issuer().options().client.empty())
    co_return NotFound(
        "no identity provider logs people in here: --jwt-issuer and --oidc-client name one");
  if (request.path == "/login/provider") co_return co_await DescribeProvider();
  if (request.path == kDonePath) co_return co_await Finish(std::move(request), user);
  co_return co_await Begin(std::move(request));
}

Task<StatusOr<http::Response>> BrowserLogin::TakePassword(http::Request request,
                                                          std::string* user) {
  // A form on another site's page cannot send this type, and so logs nobody in as somebody else.
  const bool is_json = http::Find(request.headers, "content-type").starts_with("application/json");
  QR_CO_ASSIGN_OR_RETURN(const json said, ReadSmallObject(is_json ? request.body : ""));
  std::string name = TextIn(said, "user"), password = TextIn(said, "password"),
              code = TextIn(said, "code");
  if (name.empty())
    co_return InvalidArgument(R"(expected application/json: {"user": "...", "password": "..."})");
  QR_CO_RETURN_IF_ERROR(co_await signer_.MakeKey(env_.clock().Now() + kKeyTimeout));
  // Without a quorum people log in by what this node knows.
  (co_await accounts_.Freshen(kAccountsTimeout)).IgnoreError();
  QR_CO_ASSIGN_OR_RETURN(const PrincipalPtr by,
                         co_await logins_.ByPassword(std::move(name), std::move(password),
                                                     Logins::HostOf(request.client)));
  if (logins_.AsksForCode(*by)) {
    if (code.empty())
      co_return http::Response{
          .status = 401,
          .headers = {{"content-type", "application/json"}},
          .body =
              "{\"error\": \"this user logs in with a one-time code as well\", \"code\": true}\n"};
    QR_CO_RETURN_IF_ERROR(co_await codes_.Use(by->name, std::move(code)));
  }
  http::Response response{.status = 204};
  QR_CO_RETURN_IF_ERROR(co_await BeginSession(*by, request, &response));
  *user = by->name;
  co_return response;
}

Task<StatusOr<http::Response>> BrowserLogin::TakeGraphDbPassword(http::Request request,
                                                                 std::string* user) {
  QR_CO_ASSIGN_OR_RETURN(const GraphDbCredentials shown, CredentialsOfGraphDbLogin(request));
  QR_CO_RETURN_IF_ERROR(co_await signer_.MakeKey(env_.clock().Now() + kKeyTimeout));
  (co_await accounts_.Freshen(kAccountsTimeout)).IgnoreError();
  // The rules for Basic credentials apply: a token may stand for the password, and a user with
  // one-time codes is refused.
  http::Request basic;
  basic.client = request.client;
  basic.headers.emplace_back(
      "authorization",
      StrCat("Basic ", absl::Base64Escape(StrCat(shown.user, ":", shown.password))));
  http::Headers unused;
  QR_CO_ASSIGN_OR_RETURN(const PrincipalPtr by, co_await logins_.Identify(basic, &unused));
  http::Response response = GraphDbUserResponse(by, access_);
  response.headers.emplace_back("access-control-expose-headers", "authorization");
  if (Logins::IsByPassword(*by)) {
    QR_CO_RETURN_IF_ERROR(co_await BeginSession(*by, request, &response));
  } else {
    // A session must not outlast the token that began it, so the client goes on showing the token.
    response.headers.push_back(basic.headers.front());
  }
  *user = by->name;
  co_return response;
}

Task<http::Response> BrowserLogin::DoneAnew(http::Request request) {
  http::Response response{.status = 204};
  if (FindCookie(request, SessionCookie(request.secure)).empty()) co_return response;
  (co_await accounts_.Freshen(kAccountsTimeout)).IgnoreError();
  // The change is done, so without a new session the user only has to log in again.
  (co_await BeginSession(*request.by, request, &response)).IgnoreError();
  co_return response;
}

Task<StatusOr<http::Response>> BrowserLogin::DescribeProvider() {
  Issuer& issuer = logins_.issuer();
  json page = {{"issuer", issuer.options().issuer}, {"client", issuer.options().client}};
  QR_CO_ASSIGN_OR_RETURN(page["scope"], co_await issuer.Scope());
  QR_CO_ASSIGN_OR_RETURN(page["token_endpoint"], co_await issuer.Endpoint("token_endpoint"));
  // Not every provider has it.
  const auto device = co_await issuer.Endpoint("device_authorization_endpoint");
  if (device.ok()) page["device_authorization_endpoint"] = *device;
  co_return http::Response{.headers = {{"content-type", "application/json"}},
                           .body = page.dump() + "\n"};
}

Task<StatusOr<http::Response>> BrowserLogin::Begin(http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  QR_CO_ASSIGN_OR_RETURN(const std::string return_to, ReturnTo(fields));
  QR_CO_ASSIGN_OR_RETURN(const std::string redirect, RedirectOf(request));
  QR_CO_RETURN_IF_ERROR(co_await signer_.MakeKey(env_.clock().Now() + kKeyTimeout));
  Issuer& issuer = logins_.issuer();
  QR_CO_ASSIGN_OR_RETURN(std::string url, co_await issuer.Endpoint("authorization_endpoint"));
  QR_CO_ASSIGN_OR_RETURN(const std::string scope, co_await issuer.Scope());
  const std::string state = auth::EncodeBase64Url(logins_.Secret(kStateBytes));
  const std::string challenge =
      auth::EncodeBase64Url(absl::HexStringToBytes(auth::Sha256Hex(Derive(kVerifierKey, state))));
  const http::FormFields query = {{"response_type", "code"},
                                  {"client_id", issuer.options().client},
                                  {"redirect_uri", redirect},
                                  {"scope", scope},
                                  {"state", state},
                                  {"nonce", Derive(kNonceKey, state)},
                                  {"code_challenge", challenge},
                                  {"code_challenge_method", "S256"}};
  StrAppend(&url, url.find('?') == std::string::npos ? "?" : "&", FormOf(query));
  http::Response response = SendTo(std::move(url));
  const std::string sealed =
      SealText(signer_.KeyFor(kLoginKey), StrCat(state, " ", return_to), In(kLoginAge));
  response.headers.push_back(
      SetCookie(LoginCookie(request.secure), sealed, kLoginAge, request.secure));
  co_return response;
}

Task<StatusOr<http::Response>> BrowserLogin::Finish(http::Request request, std::string* user) {
  QR_CO_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
  const std::string state = FieldOf(fields, "state");
  const auto begun =
      OpenText(signer_.KeyFor(kLoginKey), FindCookie(request, LoginCookie(request.secure)),
               env_.clock().WallNow());
  const size_t space = begun ? begun->find(' ') : 0;
  if (!begun || !auth::SameSecret(state, begun->substr(0, space)))
    co_return InvalidArgument("this login has ended, took longer than ",
                              kLoginAge / std::chrono::minutes(1),
                              " minutes, or began in another browser: begin again at /login");
  if (const std::string error = FieldOf(fields, "error"); !error.empty())
    co_return Refused(StrCat("the identity provider did not log the user in: ", WordOf(error)));
  // RFC 9207: a provider that says who it is must be the one that was asked.
  const std::string from = FieldOf(fields, "iss");
  if (!from.empty() && from != logins_.issuer().options().issuer)
    co_return Refused("this answer comes from another identity provider");
  QR_CO_ASSIGN_OR_RETURN(std::string redirect, RedirectOf(request));
  QR_CO_ASSIGN_OR_RETURN(const auth::Claims claims,
                         co_await Redeem(FieldOf(fields, "code"), std::move(redirect), state));
  auth::Principal by = logins_.issuer().PrincipalOf(claims);
  if (const Status own = logins_.CheckNotLocalAccount(by); !own.ok())
    co_return Refused(Message(own));
  *user = by.name;
  http::Response response = SendTo(begun->substr(space + 1));
  QR_CO_RETURN_IF_ERROR(co_await BeginSession(std::move(by), request, &response));
  co_return response;
}

Task<StatusOr<auth::Claims>> BrowserLogin::Redeem(std::string code, std::string redirect,
                                                  std::string state) {
  Issuer& issuer = logins_.issuer();
  const IssuerOptions& options = issuer.options();
  QR_CO_ASSIGN_OR_RETURN(std::string url, co_await issuer.Endpoint("token_endpoint"));
  http::Request request{.method = "POST"};
  request.headers = {{"content-type", "application/x-www-form-urlencoded"}};
  http::FormFields form = {{"grant_type", "authorization_code"},
                           {"code", std::move(code)},
                           {"redirect_uri", std::move(redirect)},
                           {"code_verifier", Derive(kVerifierKey, state)}};
  if (options.client_secret.empty()) {
    form.emplace_back("client_id", options.client);
  } else {  // RFC 6749, section 2.3.1.
    const std::string pair = StrCat(http::PercentEncode(options.client), ":",
                                    http::PercentEncode(options.client_secret));
    request.headers.emplace_back("authorization", StrCat("Basic ", absl::Base64Escape(pair)));
  }
  request.body = FormOf(form);
  QR_CO_ASSIGN_OR_RETURN(const http::Response response,
                         co_await issuer.Ask(std::move(url), std::move(request)));
  const json answer = json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  std::string token = TextIn(answer, "id_token");
  if (response.status != 200 || token.empty()) {
    env_.Log(LogLevel::kWarning,
             StrCat("a login failed: ", options.issuer, " answers ", response.status, " ",
                    WordOf(TextIn(answer, "error")), " instead of an ID token"));
    co_return Refused(
        "the identity provider does not confirm this login: begin again at /login, or see the "
        "node's log");
  }
  std::vector<std::string> audiences = {options.client};
  const auto claims = co_await issuer.Verify(std::move(token), std::move(audiences));
  if (absl::IsUnauthenticated(claims.status())) co_return Refused(Message(claims.status()));
  if (!claims.ok()) co_return claims.status();
  if (!auth::SameSecret(claims->Text("nonce").value_or(""), Derive(kNonceKey, state)))
    co_return Refused("the identity provider's token is not for this login (`nonce`)");
  if (claims->Text("azp").value_or(options.client) != options.client)
    co_return Refused("the identity provider's token is for another client (`azp`)");
  co_return claims;
}

Task<Status> BrowserLogin::BeginSession(auth::Principal by, const http::Request& request,
                                        http::Response* response) {
  std::string replaces = std::exchange(by.session, {});
  by.purpose.clear();
  if (by.proof == "password") by.login = CredentialsMarkOf(access_, by.name);
  Duration age = kSessionAge;
  if (accounts_.formats() >= kFormatsWithApplications)
    by.session = HexEncode(logins_.Secret(LoginRecords::kIdBytes));
  QR_CO_ASSIGN_OR_RETURN(std::string cookie, SealSession(by, age));
  if (!by.session.empty()) {
    const auto now_s = static_cast<uint64_t>(env_.clock().WallNow().unix_us / 1'000'000);
    LoginRecord login{.id = by.session,
                      .user = by.name,
                      .proof = by.proof,
                      .from = Logins::HostOf(request.client),
                      .agent = std::string(http::Find(request.headers, "user-agent")),
                      .begun = now_s,
                      // The record must not be removed while the cookie is still valid.
                      .ends = now_s + static_cast<uint64_t>(age / seconds(1)) + 1,
                      .mark = by.login};
    LoginRecords records(env_, accounts_, access_);
    const Status stored = co_await records.Add(std::move(login), std::move(replaces),
                                               env_.clock().Now() + kAccountsTimeout);
    if (!stored.ok() && !absl::IsUnavailable(stored) && !absl::IsDeadlineExceeded(stored))
      co_return stored;
    if (!stored.ok()) {
      by.session.clear();
      age = kUnrecordedSessionAge;
      QR_CO_ASSIGN_OR_RETURN(cookie, SealSession(by, age));
    }
  }
  if (IsGraphDbLogin(request.path)) {
    response->headers.emplace_back("authorization", StrCat(kGraphDbScheme, cookie));
  } else {
    response->headers.push_back(
        SetCookie(SessionCookie(request.secure), cookie, age, request.secure));
  }
  co_return OkStatus();
}

StatusOr<std::string> BrowserLogin::SealSession(auth::Principal by, Duration age) {
  const WallTime until = In(age);
  // A session has no client address. That field holds the mark of the groups instead, if any.
  const auto seal = [&](std::string_view groups_mark) {
    proto::Principal message;
    EncodeBy(by, groups_mark, &message);
    return SealText(signer_.KeyFor(kSessionKey), message.SerializeAsString(), until);
  };
  std::string sealed = seal("");
  if (sealed.size() <= kSessionBytesMax) return sealed;
  // Some directories have hundreds of groups for each of their people. Those without rights here
  // can go.
  std::erase_if(by.groups, [this](const std::string& group) {
    return access_.Find(StrCat(auth::kGroupRecords, group)) == nullptr;
  });
  // One of those may be denied something later, so the session ends when a group is added.
  sealed = seal(MarkOfGroupNames(accounts_.all()));
  if (sealed.size() <= kSessionBytesMax) return sealed;
  return Refused(
      "the names of this user's groups do not fit into a cookie: the provider has to send fewer");
}

Task<StatusOr<http::Response>> BrowserLogin::End(http::Request request, std::string* user) {
  http::Response response{.status = 204};
  const std::string name = SessionCookie(request.secure);
  // A form on another site's page sends no cookie, and must not end the session either.
  if (FindCookie(request, name).empty() && GraphDbTokenOf(request).empty()) co_return response;
  // This node may not have applied the session's record yet.
  if (!SessionOf(request)) (co_await accounts_.Freshen(kAccountsTimeout)).IgnoreError();
  QR_CO_ASSIGN_OR_RETURN(const PrincipalPtr by, Identify(request));
  if (by != nullptr) *user = by->name;
  if (by != nullptr && !by->session.empty()) {
    LoginRecords records(env_, accounts_, access_);
    // The browser must forget its cookie even without a quorum.
    const Status removed =
        co_await records.Remove(by->session, env_.clock().Now() + kAccountsTimeout);
    if (!removed.ok()) {
      env_.Log(LogLevel::kWarning,
               StrCat("the browser of login ", by->session, " has logged out, but the login may ",
                      "still be valid until `quadraft user logout` ends it: ", Message(removed)));
    }
  }
  response.headers.push_back(SetCookie(name, "", Duration(0), request.secure));
  co_return response;
}

std::optional<auth::Principal> BrowserLogin::SessionOf(const http::Request& request) const {
  const std::string_view sealed = http::Find(request.headers, "authorization").empty()
                                      ? FindCookie(request, SessionCookie(request.secure))
                                      : GraphDbTokenOf(request);
  if (sealed.empty()) return std::nullopt;
  const auto session = OpenText(signer_.KeyFor(kSessionKey), sealed, env_.clock().WallNow());
  proto::Principal by;
  if (!session || !by.ParseFromString(*session)) return std::nullopt;
  if (by.proof() == "password" && by.login() != CredentialsMarkOf(access_, by.name()))
    return std::nullopt;
  if (!by.client().empty() && by.client() != MarkOfGroupNames(accounts_.all())) return std::nullopt;
  auth::Principal principal = DecodeBy(by);
  if (!logins_.CheckNotLocalAccount(principal).ok() || access_.IsLoggedOut(principal))
    return std::nullopt;
  return principal;
}

StatusOr<PrincipalPtr> BrowserLogin::Identify(const http::Request& request) const {
  auto by = SessionOf(request);
  if (!by) return PrincipalPtr();
  // A browser adds a cookie to the requests of other sites, but never that header.
  const bool is_safe =
      request.method == "GET" || request.method == "HEAD" || !GraphDbTokenOf(request).empty();
  if (!is_safe && !auth::SameSecret(http::Find(request.headers, kCsrfHeader), CsrfToken(request))) {
    return sparql::WithAdvice(
        Refused(StrCat("nothing was done: in a browser's session ", request.method,
                       " needs the header ", kCsrfHeader,
                       " with the `csrf` that GET /whoami returns")),
        "Send the request again with that header. In the console, reload the page.");
  }
  return std::make_shared<const auth::Principal>(*std::move(by));
}

std::string BrowserLogin::CsrfToken(const http::Request& request) const {
  if (!GraphDbTokenOf(request).empty() || !SessionOf(request)) return {};
  return Derive(kCsrfKey, FindCookie(request, SessionCookie(request.secure)));
}

std::string BrowserLogin::Derive(std::string_view purpose, std::string_view text) const {
  return auth::EncodeBase64Url(auth::HmacSha256(signer_.KeyFor(purpose), text));
}

WallTime BrowserLogin::In(Duration time) const {
  return {env_.clock().WallNow().unix_us + time / microseconds(1)};
}

}  // namespace quadraft::node
