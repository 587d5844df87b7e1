// One connection to a directory server. libldap speaks LDAP (RFC 4511); host names, sockets, TLS
// and deadlines are ours.
//
//   QR_ASSIGN_OR_RETURN(const auto connection,
//                       LdapConnection::Open("ldaps://ldap.example.org", *tls, false, deadline));
//   QR_RETURN_IF_ERROR(connection->Bind("uid=alice,ou=people,dc=example,dc=org", password));
//
// Why not libldap's own connections, of version 2.5: its TLS handshake with a server that stays
// silent never ends and keeps a core busy; one lock of the process is held while any host name is
// looked up; and ldap.conf can turn the check of certificates off.
#ifndef QUADRAFT_NET_LOGIN_LDAP_CONNECTION_H_
#define QUADRAFT_NET_LOGIN_LDAP_CONNECTION_H_

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "net/env/fd.h"
#include "net/tls/context.h"

struct ldap;  // LDAP of <ldap.h>.

namespace quadraft::net {

using Deadline = std::chrono::steady_clock::time_point;

// Must be called before anything else uses libldap.
void PrepareLdap();

// InvalidArgument: no "ldap://HOST[:PORT]" or "ldaps://HOST[:PORT]".
Status CheckLdapServer(const std::string& server);
// InvalidArgument: not the name of an entry, as of RFC 4514.
Status CheckLdapDn(const std::string& dn);
// InvalidArgument: not a filter, as of RFC 4515.
Status CheckLdapFilter(const std::string& filter);

class LdapConnection {
 public:
  struct Entry {
    std::string dn;
    std::vector<std::string> values;  // Of the attribute that was asked for.
  };
  enum class Scope { kBase, kSubtree };

  // ldap:// begins with StartTLS, unless `plain`. All that is done on the connection must end
  // before `deadline`. Unavailable says why there is no connection.
  static StatusOr<std::unique_ptr<LdapConnection>> Open(const std::string& server,
                                                        const TlsContext& tls, bool plain,
                                                        Deadline deadline);
  ~LdapConnection();
  LdapConnection(const LdapConnection&) = delete;
  LdapConnection& operator=(const LdapConnection&) = delete;

  // Logs in: later requests are made as `dn`. Unauthenticated: the server refuses the two, or one
  // is empty, which servers would accept as an anonymous login (RFC 4513, section 5.1).
  // Unavailable: anything else.
  Status Bind(const std::string& dn, const std::string& password);

  // The entries that `filter` matches. ResourceExhausted: there are more than `entries_max`, or
  // than the server returns. Unavailable: any other failure.
  StatusOr<std::vector<Entry>> Search(const std::string& base, Scope scope,
                                      const std::string& filter, const std::string& attribute,
                                      int entries_max);

  // Returns whether a request failed because the server hung up or did not answer in time, as
  // opposed to an error that the server answered with.
  bool broken() const { return broken_; }

 private:
  struct Io;  // How libldap reads and writes here.

  explicit LdapConnection(Deadline deadline) : deadline_(deadline) {}
  Status Connect(const std::string& host, uint16_t port);
  Status Handshake(const std::string& host, const TlsContext& tls);
  Status StartTls();
  Status Wait(short events, Deadline deadline) const;  // Until the socket is ready.
  Status Begin();                                      // Before each request.
  Status Explain(int code);                            // Of libldap's last call.

  const Deadline deadline_;
  Fd socket_;
  bssl::UniquePtr<SSL> ssl_;  // Null: in the clear.
  ldap* ldap_ = nullptr;
  bool broken_ = false;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_LOGIN_LDAP_CONNECTION_H_
