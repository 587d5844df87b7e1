// Logs users in with a browser, either by password or through the identity provider (issuer.h) by
// OpenID Connect's code flow with PKCE (RFC 7636).
//
// - POST /login with {"user": "alice", "password": "...", "code": "123456"} begins a session. A 401
//   with "code": true asks for a one-time code.
// - GET /login?return_to=/ui redirects the browser to the provider, which redirects it to
//   /login/done.
// - GET /login/done?code=... asks the provider who the user is, begins a session and redirects the
//   browser to /ui.
// - POST /logout ends the session.
// - GET /login/provider tells programs such as `quadraft login` with which provider to log in, and
//   where.
// - POST /rest/login begins a session for a client of GraphDB (graphdb_login.h).
//
// The browser has the state of a login and its session in cookies (cookies.h) that are sealed with
// cluster-wide keys, so each step may reach a different node. A session only names the user, whose
// rights are looked up for each request. It ends after kSessionAge, when its record is removed
// (login_records.h), or when a new password replaces the one that began it.
//
// A session has no record if it begins before the upgrade is finalized, or while the cluster cannot
// store one. Operators need the console most when there is no quorum, so the login succeeds then,
// but lasts only for kUnrecordedSessionAge.
//
// Browsers also send cookies with requests that the pages of other sites cause. So a request that
// may change something must carry, in the header kCsrfHeader, a value that only this site's own
// pages can know: the `csrf` of GET /whoami.
#ifndef QUADRAFT_NODE_AUTH_BROWSER_LOGIN_H_
#define QUADRAFT_NODE_AUTH_BROWSER_LOGIN_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"
#include "node/auth/logins.h"
#include "node/auth/one_time_codes.h"
#include "node/auth/request_signer.h"

namespace quadraft::node {

inline constexpr std::string_view kCsrfHeader = "quadraft-csrf";

class BrowserLogin {
 public:
  static constexpr Duration kSessionAge = std::chrono::hours(8);
  static constexpr Duration kUnrecordedSessionAge = std::chrono::minutes(15);
  // The longest time from /login to /login/done.
  static constexpr Duration kLoginAge = std::chrono::minutes(10);
  // The most requests that may wait for the provider or for a key.
  static constexpr size_t kUnderWayMax = 64;
  // Browsers drop cookies of more than 4096 bytes.
  static constexpr size_t kSessionBytesMax = 3800;

  BrowserLogin(Env& env, Access& access, AccountRecords& accounts, OneTimeCodes& codes,
               Logins& logins, RequestSigner& signer)
      : env_(env),
        access_(access),
        accounts_(accounts),
        codes_(codes),
        logins_(logins),
        signer_(signer) {}

  // Answers a request for one of the paths above. If it logs a user in or out, `*user` gets the
  // name.
  Task<http::Response> Answer(http::Request request, std::string* user);

  // Returns the principal of the request's session. Returns null if the request has no valid
  // session, or has other credentials in its Authorization header, which take precedence. Returns
  // PermissionDenied if the session is in a cookie and the request lacks kCsrfHeader.
  StatusOr<PrincipalPtr> Identify(const http::Request& request) const;
  // Returns the value that kCsrfHeader must have in this request's session, or "" without a
  // session.
  std::string CsrfToken(const http::Request& request) const;
  // Answers a user who has changed their credentials. The change ends the session, so the response
  // begins a new one with another CsrfToken.
  Task<http::Response> DoneAnew(http::Request request);

 private:
  Task<StatusOr<http::Response>> Do(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> TakePassword(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> TakeGraphDbPassword(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> Begin(http::Request request);
  Task<StatusOr<http::Response>> Finish(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> DescribeProvider();
  Task<StatusOr<http::Response>> End(http::Request request, std::string* user);
  // Returns the provider's claims about the user who has presented `code`.
  Task<StatusOr<auth::Claims>> Redeem(std::string code, std::string redirect, std::string state);
  // Records a session of `by`, which replaces the session that `by` belongs to, and adds its cookie
  // to `response`. A client of GraphDB gets an Authorization header instead.
  Task<Status> BeginSession(auth::Principal by, const http::Request& request,
                            http::Response* response);
  StatusOr<std::string> SealSession(auth::Principal by, Duration age);
  // Returns the principal of the session in the request's Authorization header, or in its cookie if
  // it has no such header.
  std::optional<auth::Principal> SessionOf(const http::Request& request) const;
  // Derives from `text` a value that only the cluster's nodes can compute.
  std::string Derive(std::string_view purpose, std::string_view text) const;
  WallTime In(Duration time) const;

  Env& env_;
  Access& access_;
  AccountRecords& accounts_;
  OneTimeCodes& codes_;
  Logins& logins_;
  RequestSigner& signer_;
  size_t under_way_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_BROWSER_LOGIN_H_
