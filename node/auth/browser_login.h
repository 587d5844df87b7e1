// People log in with a browser: with a password, or through the identity provider (issuer.h) by OpenID Connect's code flow with PKCE (RFC 7636).
//
//   POST /login                     {"user": "alice", "password": "...", "code": "123456"} begins a session; 401 with "code": true asks for a one-time code
//   GET /login?return_to=/ui        sends the browser to the provider, which sends it back to
//   GET /login/done?code=...        which asks the provider who that is, begins a session and sends the browser to /ui
//   POST /logout                    ends the session
//   GET /login/provider             tells programs with whom to log in, and where: for `quadraft login`
//
// No node keeps anything of a login or of a session. The browser has both in cookies (cookies.h) sealed with keys of the whole cluster, so
// each step may reach another node. A session says who it is; what he may do is looked up at each request. It ends after kSessionAge or
// with its cookie; nobody can end it elsewhere, but a new password ends all that the old one began.
//
// Browsers send cookies along with what other sites' pages make them send. So a request that may change something has to show what only
// this site's own pages can know: the `csrf` of GET /whoami, in the header kCsrfHeader.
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
  static constexpr Duration kLoginAge = std::chrono::minutes(10);  // From /login to /login/done.
  static constexpr size_t kUnderWayMax = 64;  // Answers that wait for the provider or for a key.
  static constexpr size_t kSessionBytesMax = 3800;  // Browsers drop cookies of more than 4096.

  BrowserLogin(Env& env, Access& access, AccountRecords& accounts, OneTimeCodes& codes,
               Logins& logins, RequestSigner& signer)
      : env_(env),
        access_(access),
        accounts_(accounts),
        codes_(codes),
        logins_(logins),
        signer_(signer) {}

  // Of the paths above. `user`: who has logged in or out by it, if somebody has.
  Task<http::Response> Answer(http::Request request, std::string* user);

  // Null: the request shows no session that is good, or an Authorization header, which goes before. PermissionDenied: it lacks kCsrfHeader.
  StatusOr<PrincipalPtr> Identify(const http::Request& request) const;
  // What kCsrfHeader has to say in this request's session. Empty: there is none.
  std::string CsrfToken(const http::Request& request) const;
  // Answers somebody who has changed how he logs in. His session ends by that, so he gets a new one, with another CsrfToken.
  Task<http::Response> DoneAnew(http::Request request);

 private:
  Task<StatusOr<http::Response>> Do(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> TakePassword(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> Begin(http::Request request);
  Task<StatusOr<http::Response>> Finish(http::Request request, std::string* user);
  Task<StatusOr<http::Response>> DescribeProvider();
  StatusOr<http::Response> End(const http::Request& request, std::string* user) const;
  // What the provider says of whoever has brought `code`.
  Task<StatusOr<auth::Claims>> Redeem(std::string code, std::string redirect, std::string state);
  StatusOr<std::string> SealSession(auth::Principal by);
  // Of what the user logs in with: another one after each change of it.
  std::string MarkOf(const std::string& user) const;
  // Of a request with the cookie of a session that is good and with no Authorization.
  std::optional<auth::Principal> SessionOf(const http::Request& request) const;
  // What belongs to `text` and can only be told from it by the cluster's nodes.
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
