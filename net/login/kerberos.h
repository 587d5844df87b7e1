// Logging in with a Kerberos ticket, as browsers and curl do by HTTP's Negotiate (RFC 4559): MIT's
// GSSAPI with a keytab.
//
//   QR_ASSIGN_OR_RETURN(const auto login,
//                       KerberosLogin::Make({.keytab = "/etc/quadraft/http.keytab",
//                                            .realms = {"EXAMPLE.ORG"}}));
//   // Of "Authorization: Negotiate TOKEN", not in base64 any more.
//   const auto accepted = login->Accept(token);
//
// Checking a ticket takes the service's key and no other server, but it reads and writes files: it
// belongs on a worker.
#ifndef QUADRAFT_NET_LOGIN_KERBEROS_H_
#define QUADRAFT_NET_LOGIN_KERBEROS_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/principal.h"
#include "core/base/status.h"

namespace quadraft::net {

struct KerberosOptions {
  // A file with the service's keys. It is read at each login, so it may be renewed at any time.
  std::string keytab;
  std::string service;  // "HTTP/db.example.org@EXAMPLE.ORG"; "": any that the keytab has keys for.
  // The realms whose users have short names: alice@EXAMPLE.ORG is alice. Those of others keep the
  // whole name.
  std::vector<std::string> realms;
  // The file that remembers tokens while they are valid, so that none is used twice; "": Kerberos'
  // own, in /var/tmp.
  std::string replay_file;
};

class KerberosLogin {
 public:
  struct Accepted {
    auth::Principal by;  // With proof "kerberos"; tickets know no groups.
    // For "WWW-Authenticate: Negotiate REPLY", in base64. It proves to the client that the server
    // has the service's key.
    std::string reply;
  };

  // InvalidArgument: the keytab cannot be read, or has no key of the service.
  static StatusOr<std::unique_ptr<KerberosLogin>> Make(KerberosOptions options);

  // From any thread. What a client delegates is not taken. Unauthenticated: the token is none, has
  // expired, was used before, is for another service or another key, or wants a second round.
  // Unavailable: the keytab cannot be read any more.
  StatusOr<Accepted> Accept(std::string_view token) const;

 private:
  explicit KerberosLogin(KerberosOptions options) : options_(std::move(options)) {}

  const KerberosOptions options_;
};

// "alice" for "alice@EXAMPLE.ORG" when `realms` has EXAMPLE.ORG, else `principal`. "" for those
// that are nobody in particular (RFC 6111).
std::string NameOfPrincipal(std::string_view principal, const std::vector<std::string>& realms);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_LOGIN_KERBEROS_H_
