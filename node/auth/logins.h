// Who sends a request: what it shows is proven here, one way of logging in after the other.
//
//   StatusOr<By> by = co_await logins.Identify(request);       // Unauthenticated: it shows nothing, or nothing that is good.
//
//   Authorization: Bearer qr_NAME_...     a token of the cluster's
//   Authorization: Basic ...              a user and his password; or any name, and a token in the password's place
//   Authorization: Bearer eyJ...          a token that an identity provider has signed (issuer.h)
//   Authorization: Negotiate ...          a ticket of Kerberos
//   a client certificate                  the first of its names that is a user's, else its common name
//
// Browsers that have logged in show a cookie instead (browser_login.h).
//
// Passwords of names that have none here are a directory's to judge, where there is one. No outside
// party can log in a user who has a password here (CheckNotLocalAccount).
//
// Passwords are slow to compare on purpose: that is done off the loop, a few at a time, and what fitted is known for a while. A name that
// was sent with wrong passwords has to wait before the next, longer each time. Loop only.
#ifndef QUADRAFT_NODE_AUTH_LOGINS_H_
#define QUADRAFT_NODE_AUTH_LOGINS_H_

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"
#include "node/auth/issuer.h"

namespace quadraft::node {

struct LoginOptions {
  // So many bytes that nobody can guess; null: Env's, which somebody could. For salts, tokens and keys.
  std::function<std::string(size_t bytes)> secrets;
  // Shown as a token it lets in whoever makes the first admin, and nobody after that. Empty: there is none.
  std::string first_admin_token;
  // Told when that token begins to be good, and when it is good no more.
  std::function<void(bool good)> on_first_admin;

  // Whether the authority of the clients' certificates is another one than that of the nodes.
  bool external_certificates = false;

  IssuerOptions issuer;
  // Both are called off the loop, and may block; null: there is none. Unauthenticated: it says no. Unavailable: it cannot be asked.
  // PermissionDenied: the directory's entry for this one name is unusable; the message is logged.
  std::function<StatusOr<auth::Principal>(const std::string& user, const std::string& password)>
      directory;
  struct Ticket {
    auth::Principal by;
    std::string reply;  // For WWW-Authenticate, in Base64.
  };
  std::function<StatusOr<Ticket>(const std::string& token)> ticket;
};

class Logins {
 public:
  static constexpr size_t kHashingMax = 2,
                          kHashingWaitMax = 64;  // Passwords at once, and those that wait for it.
  static constexpr size_t kFittedMax = 10'000, kFailedMax = 10'000;
  static constexpr Duration kDirectoryAge =
      seconds(60);                         // For how long what a directory said counts.
  static constexpr int kFreeFailures = 3;  // Of a name from one place, before it has to wait.
  static constexpr Duration kWaitMin = seconds(1), kWaitMax = seconds(60);

  Logins(Env& env, Access& access, LoginOptions options);

  // `answer`: headers that go with whatever is answered.
  Task<StatusOr<PrincipalPtr>> Identify(const http::Request& request, http::Headers* answer);
  // Returns Unauthenticated if `by` claims a local account (auth::ClaimsLocalAccount). Identify and
  // ByPassword have checked what they return.
  Status CheckNotLocalAccount(const auth::Principal& by) const;
  // The name that comes with a password, be it right or wrong; empty: there is none.
  static std::string ClaimedName(const http::Request& request);
  // What can be shown here: headers of an answer that asks for it.
  http::Headers Challenges() const;

  // Whether people without a password here may log in all the same, by a directory, tickets or an identity provider.
  bool AsksOthers() const {
    return options_.directory || options_.ticket || !options_.issuer.issuer.empty();
  }
  bool admits_first_admin() const { return !options_.first_admin_token.empty(); }
  void TellOfFirstAdmin(bool good) {
    if (options_.on_first_admin) options_.on_first_admin(good);
  }
  std::string Secret(size_t bytes);
  Issuer& issuer() { return issuer_; }
  // As a record keeps it; takes a while. ResourceExhausted: too many are at it.
  Task<StatusOr<std::string>> Hash(std::string password);

  // `client`: HostOf the request's.
  Task<StatusOr<PrincipalPtr>> ByPassword(std::string user, std::string password,
                                          std::string client);
  static std::string HostOf(std::string_view client);
  static bool IsByPassword(const auth::Principal& by) {
    return by.proof == "password" || by.proof == "ldap";
  }
  // Whether a password is not enough of him (one_time_codes.h).
  bool AsksForCode(const auth::Principal& by) const;
  // Around guesses, each at its `place`. ResourceExhausted: there were too many wrong ones there.
  Status MayTry(const std::string& place) const;
  void NoteFailure(const std::string& place);
  void ForgetFailures(const std::string& place) { failed_.erase(place); }

 private:
  struct Failures {
    int count = 0;
    MonotonicTime wait_until;
  };
  Task<StatusOr<PrincipalPtr>> ByCredentials(const http::Request& request, http::Headers* answer);
  StatusOr<PrincipalPtr> ByToken(std::string_view token);
  Task<StatusOr<PrincipalPtr>> ByTicket(std::string token, http::Headers* answer);
  // What that pair proves, by the directory or by what is kept here.
  Task<StatusOr<PrincipalPtr>> Compare(std::string user, std::string password, std::string kept);
  PrincipalPtr ByCertificate(const std::vector<std::string>& names);
  Status Said(const Status& status);
  Task<Status> Aside(Closure work);  // With kHashingMax at most.

  Env& env_;
  Access& access_;
  const LoginOptions options_;
  const std::string salt_;  // Of fitted_.
  // By a digest of a name, its password, and what the record keeps of it: who that is, and until when it counts.
  struct Fitted {
    PrincipalPtr by;
    MonotonicTime until;
  };
  std::map<std::string, Fitted> fitted_;
  std::map<std::string, Failures> failed_;  // By name and address.
  size_t hashing_ = 0, waiting_ = 0;
  Issuer issuer_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_LOGINS_H_
