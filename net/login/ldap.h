// Logging in by name and password at a directory (LDAP, RFC 4511 to 4515): OpenLDAP, Active
// Directory, FreeIPA and others.
//
//   QR_ASSIGN_OR_RETURN(const auto login,
//                       LdapLogin::Make({.servers = {"ldaps://ldap.example.org"},
//                                        .user_dn = "uid={user},ou=people,dc=example,dc=org",
//                                        .group_base = "ou=groups,dc=example,dc=org"}));
//   // On a worker: it blocks.
//   const StatusOr<auth::Principal> by = login->Check("alice", password);
//
// Each check is a connection of its own, and nothing is remembered: a caller that checks every
// request keeps what it was told for a while.
#ifndef QUADRAFT_NET_LOGIN_LDAP_H_
#define QUADRAFT_NET_LOGIN_LDAP_H_

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/auth/principal.h"
#include "core/base/status.h"
#include "net/login/ldap_connection.h"
#include "net/tls/policy.h"

namespace quadraft::net {

struct LdapOptions {
  // "ldaps://HOST[:PORT]", or "ldap://HOST[:PORT]", which begins with StartTLS. Where one cannot be
  // asked, the next is.
  std::vector<std::string> servers;
  bool plain = false;  // ldap:// without TLS: everybody on the way can read the passwords.
  // A PEM file with the authorities that sign the servers' certificates; "": the system's.
  std::string authorities;
  std::chrono::milliseconds timeout{10'000};  // For one check, all servers together.

  // Where users are: either the name of the entry, made of what was typed for {user},
  std::string user_dn;  // "uid={user},ou=people,dc=example,dc=org"
  // or a search for it.
  std::string user_base;
  std::string user_filter = "(uid={user})";  // Active Directory: "(sAMAccountName={user})".
  // The attribute with the name by which grants know the user; an entry must have one value of it.
  // What was typed will not do: directories accept ALICE for alice, and what is denied to alice
  // would be allowed to ALICE.
  std::string user_attribute = "uid";

  // The account that searches. Without one, users are searched for anonymously, and groups as the
  // user who logs in.
  std::string service_dn;
  std::string service_password;

  // Where the user's groups are; without a base nobody has any. {dn} is the name of the user's
  // entry, {user} the user's own.
  std::string group_base;
  std::string group_filter = "(member={dn})";
  std::string group_attribute = "cn";

  // After a check in which the connections to all servers failed, further checks fail at once for
  // this long, so that they do not all wait for the timeout.
  std::chrono::milliseconds rest{0};

  TlsPolicy tls;
};

class LdapLogin {
 public:
  // A user with more groups cannot log in: were some left out, one of them could be the one that
  // something is denied to.
  static constexpr int kGroupsMax = 1000;

  // InvalidArgument: an option, by its setting's name. Asks no server. The first call of a process
  // should come before its threads.
  static StatusOr<std::unique_ptr<LdapLogin>> Make(LdapOptions options);

  // Who it is, with groups in alphabetical order and proof "ldap". Blocks for options.timeout at
  // most, and for as long as the system's resolver takes. From any thread, SIGPIPE being ignored.
  // Unauthenticated: the name or the password is wrong, without saying which. Unavailable: no
  // server could be asked, or the options do not fit the directory; the message names servers and
  // entries, so it is for the operator and not for the user.
  // PermissionDenied: this one user cannot log in, because several entries have the name, or the
  // entry has no single name, or too many groups. This message is for the operator, too.
  StatusOr<auth::Principal> Check(const std::string& user, const std::string& password) const;

 private:
  LdapLogin(LdapOptions options, std::unique_ptr<TlsContext> tls)
      : options_(std::move(options)), tls_(std::move(tls)) {}
  StatusOr<auth::Principal> Ask(LdapConnection* connection, const std::string& user,
                                const std::string& password) const;
  Status BindService(LdapConnection* connection) const;

  const LdapOptions options_;
  const std::unique_ptr<TlsContext> tls_;
  mutable std::atomic<size_t> first_ = 0;  // The server that answered last, and is asked first.
  mutable std::atomic<Deadline> rests_until_{Deadline::min()};
};

// `pattern` with `user` in place of {user}, as a value within a distinguished name (RFC 4514,
// section 2.4).
std::string FillDn(std::string_view pattern, std::string_view user);
// `pattern` with `user` and `dn` in place of {user} and {dn}, as values within a filter (RFC 4515,
// section 3).
std::string FillFilter(std::string_view pattern, std::string_view user, std::string_view dn = "");

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_LOGIN_LDAP_H_
