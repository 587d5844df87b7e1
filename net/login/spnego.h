// What HTTP's Negotiate wraps around a Kerberos token (RFC 4559): SPNEGO's first message and its
// answer (RFC 4178, section 4.2).
//
//   QR_ASSIGN_OR_RETURN(const SpnegoOffer offer, ReadOffer(token));  // offer.token is for GSSAPI.
//   return WriteAnswer(offer, reply);
//
// GSSAPI has this, too, but there it loads every mechanism that the machine has a plug-in for. One
// of them, Debian's gss-ntlmssp, brings OpenSSL into the process, whose calls would end in
// BoringSSL.
#ifndef QUADRAFT_NET_LOGIN_SPNEGO_H_
#define QUADRAFT_NET_LOGIN_SPNEGO_H_

#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::net {

struct SpnegoOffer {
  // Kerberos' own, with its object identifier in front (RFC 4121, section 4.1). Within what was
  // read.
  std::string_view token;
  // The object identifier by which the client calls Kerberos; "": it sent its token without SPNEGO.
  std::string_view mechanism;
};

// Unauthenticated: the bytes are none, or the client's first choice is not Kerberos, which would
// take more rounds.
StatusOr<SpnegoOffer> ReadOffer(std::string_view bytes);

// That the client is accepted, with Kerberos' reply, which is empty when the client wants no proof
// of the server.
std::string WriteAnswer(const SpnegoOffer& offer, std::string_view reply);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_LOGIN_SPNEGO_H_
