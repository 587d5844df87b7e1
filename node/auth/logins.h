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
//   a header of a trusted proxy        the user that it names (external_proxy.h)
//
// Browsers that have logged in send a cookie instead (browser_login.h).
//
// If a directory is configured, it checks the passwords of names that have no password here. A
// command (external_command.h) checks the passwords and tokens that remain. No outside party can
// log in a user who has a password here (CheckNotLocalAccount).
//
// Passwords are deliberately slow to compare. Workers compare a few at a time, and a match is
// cached for a while. After wrong passwords, a name has to wait before its next attempt, and longer
// each time. Use this on the event loop only.
#ifndef QUADRAFT_NODE_AUTH_LOGINS_H_
#define QUADRAFT_NODE_AUTH_LOGINS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"
#include "node/auth/issuer.h"

namespace quadraft::node {

class CommandLogins;

struct ProxyLoginOptions {
  // A client is a trusted proxy if its certificate has one of these names.
  std::vector<std::string> names;
  // The names of the headers, in lower case. Without `groups_header` the proxy names no groups.
  std::string user_header = "x-forwarded-user", groups_header;
};

struct LoginOptions {
  // Returns `bytes` unguessable bytes for salts, tokens and keys. If this is null, they come from
  // Env::Secret.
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

  struct CommandAnswer {
    int exit_code = 0;
    std::string output, errors;
  };
  // Runs the program of auth-command with this standard input. It is called on workers, and must
  // bound its own time and output. It is null if there is no such program.
  using RunCommand = std::function<StatusOr<CommandAnswer>(const std::string& input)>;
  RunCommand command;
  ProxyLoginOptions proxy;
};

class Logins {
 public:
  // How many passwords may be hashed at once, and how many may wait for that.
  static constexpr size_t kHashingMax = 2, kHashingWaitMax = 64;
  static constexpr size_t kFittedMax = 10'000, kFailedMax = 10'000;
  // How long an answer of the directory or the command is cached.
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

  // Returns true if users without a password here can log in through a directory, Kerberos tickets,
  // an identity provider, a command or a proxy.
  bool AsksOthers() const {
    return options_.directory || options_.ticket || !options_.issuer.issuer.empty() ||
           options_.command || !options_.proxy.names.empty();
  }
  const ProxyLoginOptions& proxy() const { return options_.proxy; }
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
    return by.proof == "password" || by.proof == "ldap" || by.proof == "command";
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
  Task<StatusOr<PrincipalPtr>> ByBearer(std::string token);
  Task<StatusOr<PrincipalPtr>> ByCommandToken(std::string token);
  Task<StatusOr<PrincipalPtr>> ByCommandPassword(std::string user, std::string password);
  // Returns the cached login for this digest of a credential, or null if it has none or it expired.
  PrincipalPtr Recall(const std::string& digest) const;
  void Remember(const std::string& digest, PrincipalPtr by, MonotonicTime until);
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
  // hash, or of a token that the command has accepted.
  struct Fitted {
    PrincipalPtr by;
    MonotonicTime until;
  };
  std::map<std::string, Fitted> fitted_;
  // The failed attempts, by name and address.
  std::map<std::string, Failures> failed_;
  size_t hashing_ = 0, waiting_ = 0;
  Issuer issuer_;
  // This is null if no command is configured.
  const std::shared_ptr<CommandLogins> command_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_LOGINS_H_
