// Authenticates the sender of a request by trying each way of logging in, in turn.
//
//   StatusOr<PrincipalPtr> by = co_await logins.Identify(request, &headers);
//
// The result is Unauthenticated if the request has no valid credentials. These are accepted:
//
//   Authorization: Bearer qr_NAME_...  a token that the cluster has issued
//   Authorization: Basic ...           a user and a password, or any name and a token
//   Authorization: Bearer eyJ...       a token that an identity provider has signed (issuer.h)
//   Authorization: Negotiate ...       a Kerberos ticket
//   a client certificate               its first name that is a user's, or else its common name
//
// Browsers that have logged in send a cookie instead (browser_login.h).
//
// If a directory is configured, it checks the passwords of names that have no password here. No
// outside party can log in a user who has a password here (CheckNotLocalAccount).
//
// Passwords are deliberately slow to compare. Workers compare a few at a time, and a match is
// cached for a while. After wrong passwords, a name has to wait before its next attempt, and longer
// each time. Use this on the event loop only.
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
  // Returns `bytes` unguessable bytes for salts, tokens and keys. If this is null, they come from
  // Env, whose random numbers can be guessed.
  std::function<std::string(size_t bytes)> secrets;
  // This token admits the client that creates the first admin, and is invalid afterwards. It is
  // empty if there is no such token.
  std::string first_admin_token;
  // Is called when that token becomes valid, and when it stops being valid.
  std::function<void(bool good)> on_first_admin;

  // Whether client certificates come from another authority than the certificates of the nodes.
  bool external_certificates = false;

  IssuerOptions issuer;
  // `directory` and `ticket` run on workers and may block. Each is null if it is not configured.
  // They return Unauthenticated for a refusal, and Unavailable if the server cannot be asked.
  // PermissionDenied means that the directory's entry for this one name is unusable, and its
  // message is logged.
  std::function<StatusOr<auth::Principal>(const std::string& user, const std::string& password)>
      directory;
  struct Ticket {
    auth::Principal by;
    // The Base64 value for the WWW-Authenticate header.
    std::string reply;
  };
  std::function<StatusOr<Ticket>(const std::string& token)> ticket;
};

class Logins {
 public:
  // How many passwords may be hashed at once, and how many may wait for that.
  static constexpr size_t kHashingMax = 2, kHashingWaitMax = 64;
  static constexpr size_t kFittedMax = 10'000, kFailedMax = 10'000;
  // How long an answer of the directory is cached.
  static constexpr Duration kDirectoryAge = seconds(60);
  // How often a name may fail from one address before it has to wait.
  static constexpr int kFreeFailures = 3;
  static constexpr Duration kWaitMin = seconds(1), kWaitMax = seconds(60);

  Logins(Env& env, Access& access, LoginOptions options);

  // Returns the request's principal. `*answer` gets the headers that any response must carry.
  Task<StatusOr<PrincipalPtr>> Identify(const http::Request& request, http::Headers* answer);
  // Returns Unauthenticated if `by` claims a local account (auth::ClaimsLocalAccount). Identify and
  // ByPassword have checked what they return.
  Status CheckNotLocalAccount(const auth::Principal& by) const;
  // Returns the name that was sent with a password, right or wrong, or "" if there is none.
  static std::string ClaimedName(const http::Request& request);
  // Returns the response headers that ask for the kinds of credentials that this node accepts.
  http::Headers Challenges() const;

  // Returns true if users without a password here can log in through a directory, Kerberos tickets
  // or an identity provider.
  bool AsksOthers() const {
    return options_.directory || options_.ticket || !options_.issuer.issuer.empty();
  }
  bool admits_first_admin() const { return !options_.first_admin_token.empty(); }
  void TellOfFirstAdmin(bool good) {
    if (options_.on_first_admin) options_.on_first_admin(good);
  }
  std::string Secret(size_t bytes);
  Issuer& issuer() { return issuer_; }
  // Returns the hash that an account stores, which is slow to compute. Returns ResourceExhausted if
  // too many passwords are waiting.
  Task<StatusOr<std::string>> Hash(std::string password);

  // `client` is the HostOf the request's client.
  Task<StatusOr<PrincipalPtr>> ByPassword(std::string user, std::string password,
                                          std::string client);
  static std::string HostOf(std::string_view client);
  static bool IsByPassword(const auth::Principal& by) {
    return by.proof == "password" || by.proof == "ldap";
  }
  // Returns true if the user needs a one-time code besides the password (one_time_codes.h).
  bool AsksForCode(const auth::Principal& by) const;
  // These three throttle guesses, separately for each `place`. MayTry returns ResourceExhausted if
  // there were too many wrong guesses there.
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
  // Returns the principal that the name and password prove, according to the directory or to the
  // stored hash `kept`.
  Task<StatusOr<PrincipalPtr>> Compare(std::string user, std::string password, std::string kept);
  PrincipalPtr ByCertificate(const std::vector<std::string>& names);
  Status Said(const Status& status);
  // Runs `work` on a worker, with at most kHashingMax running at once.
  Task<Status> Aside(Closure work);

  Env& env_;
  Access& access_;
  const LoginOptions options_;
  // The salt of the keys of `fitted_`.
  const std::string salt_;
  // A cached login with its expiry. Its key is a digest of the name, the password and the stored
  // hash.
  struct Fitted {
    PrincipalPtr by;
    MonotonicTime until;
  };
  std::map<std::string, Fitted> fitted_;
  // The failed attempts, by name and address.
  std::map<std::string, Failures> failed_;
  size_t hashing_ = 0, waiting_ = 0;
  Issuer issuer_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_LOGINS_H_
