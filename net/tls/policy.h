// The protocol versions, cipher suites and key exchange groups that a TLS connection may use.
//
//   TlsPolicy policy = {.tls13_only = true};
//   QR_ASSIGN_OR_RETURN(policy.groups, ParseTlsGroups("X25519,P-384", TlsParty::kOthers));
//   QR_ASSIGN_OR_RETURN(auto context, TlsContext::Load(TlsUse::kServer, files, policy));
//
// BoringSSL does not let a program choose among the three suites of TLS 1.3. Its post-quantum group
// depends on its version: Debian 12's has CECPQ2, and Debian 13's has X25519Kyber768. Neither is a
// standard, so only nodes offer them to each other. The program asks the installed library at run
// time, because an upgrade of the host replaces the library under it.
#ifndef QUADRAFT_NET_TLS_POLICY_H_
#define QUADRAFT_NET_TLS_POLICY_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "openssl/base.h"

namespace quadraft::net {

// The other end of a connection is a node of the cluster, or else a client or another server.
enum class TlsParty { kNodes, kOthers };

// Each list holds a result of the parsers below. An empty list stands for the default.
struct TlsPolicy {
  // Nodes always use TLS 1.3 with each other, whatever this says.
  bool tls13_only = false;
  // The suites of TLS 1.2. The default is all that combine ECDHE with an AEAD.
  std::vector<std::string> ciphers;
  // The groups for clients and other servers. The default is X25519, P-256 and P-384.
  std::vector<std::string> groups;
  // The groups for nodes. The default is the post-quantum group, followed by those three. Groups
  // that the library lacks are left out.
  std::vector<std::string> peer_groups;
  // If this is true, this end refuses a certificate of its own with an RSA key below 2,048 bits.
  bool strong_keys = false;
};

// These two read names that are separated by commas or colons, and return them in BoringSSL's
// spelling. Suites may have OpenSSL's names or IANA's. InvalidArgument says what is wrong with the
// first unusable name, and lists the usable ones.
StatusOr<std::vector<std::string>> ParseTlsCiphers(std::string_view text);
StatusOr<std::vector<std::string>> ParseTlsGroups(std::string_view text, TlsParty party);

// Returns the groups that a connection with `party` offers, in order of preference.
std::vector<std::string> TlsGroupsInUse(const TlsPolicy& policy, TlsParty party);

// Returns true if the completed handshake of `connection` has used a post-quantum group.
bool UsesPostQuantumGroup(const SSL* connection);

// Returns the policy's suites that lack forward secrecy or an AEAD.
std::vector<std::string> WeakCiphersOf(const TlsPolicy& policy);

// Configures `context`, which already has its certificate if it will have one. Returns
// InvalidArgument if `serves` is true and no suite of TLS 1.2 fits that certificate's key, or if
// the key is too short.
Status ApplyTlsPolicy(const TlsPolicy& policy, TlsParty party, bool serves, SSL_CTX* context);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_POLICY_H_
