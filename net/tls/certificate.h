// X.509 certificates (RFC 5280) for those who have no authority of their own yet, and for tests: ECDSA keys on P-256, everything in
// PEM form.
//
//   QR_ASSIGN_OR_RETURN(const Identity authority, MakeAuthority("our cluster", 3650));
//   QR_ASSIGN_OR_RETURN(const Identity node, MakeIdentity(authority, "n1", {"10.0.0.1", "n1.example.org"}, 365));
#ifndef QUADRAFT_NET_TLS_CERTIFICATE_H_
#define QUADRAFT_NET_TLS_CERTIFICATE_H_

#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "openssl/x509.h"

namespace quadraft::net {

struct Identity {
  std::string certificate, key;  // PEM
};

// As a number of `days`, this makes a certificate valid from 1970 on and without an end.
inline constexpr int kWithoutExpiry = std::numeric_limits<int>::max();

// Signs itself, and others. InvalidArgument: a name that is empty or too long (64 bytes).
StatusOr<Identity> MakeAuthority(std::string_view name, int days);
// Returns an authority without expiry whose Ed25519 key has the 32 bytes of `seed`, so that all
// holders of the seed have the same authority. It cannot sign further authorities.
StatusOr<Identity> DeriveAuthority(std::string_view name, std::string_view seed);
// For servers at `hosts` (names, or addresses without brackets; "node:3" for the node of that number), and for clients. InvalidArgument: a name, a host, or `authority` is
// none. With `days` below 0 it has ended already.
StatusOr<Identity> MakeIdentity(const Identity& authority, std::string_view name, const std::vector<std::string>& hosts, int days,
                                const std::string& usages = "serverAuth,clientAuth");

// For an authority elsewhere: a key, and in place of the certificate the request (PKCS #10) that asks for one.
StatusOr<Identity> MakeRequest();
// The certificate that answers such a request, with what MakeIdentity would say. InvalidArgument, besides: `request` is none, or whoever made it
// did not have the key.
StatusOr<std::string> AnswerRequest(const Identity& authority, const std::string& request, std::string_view name,
                                    const std::vector<std::string>& hosts, int days, const std::string& usages = "serverAuth,clientAuth");

bool IsAddress(const std::string& host);      // And not a name.
std::string NamesOf(const X509& certificate);  // "n1.example.org, 10.0.0.1, node:1"; what a client may have asked for.
// For whom it may log in: the subject's common name, then all names as Stream::certificate_names has them.
std::vector<std::string> PeopleIn(const X509& certificate);

// What a certificate must be good for, besides its being signed: "" or a sentence that names the usage that it lacks (RFC 5280, section
// 4.2.1.12).
std::string MissingUsage(X509* certificate, bool as_server, bool as_client);

// Whether the node at `host` may show this certificate and say that it is `node`. A certificate that names nodes speaks for these alone. Others
// speak for any, or if `strict` for those at the hosts that they name. PermissionDenied says which it names.
Status CheckSpeaksFor(X509* certificate, NodeId node, const std::string& host, bool strict);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_CERTIFICATE_H_
