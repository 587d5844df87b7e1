// A secret that all nodes share, in place of their certificates.
//
// Each node derives the same certificate authority from the secret, and has it sign a certificate
// for a key that never leaves the node's memory. The connections are then ordinary mutual TLS.
//
//   QR_ASSIGN_OR_RETURN(const std::vector<PeerSecret> secrets, ReadPeerSecrets(path));
//   QR_RETURN_IF_ERROR(TrustPeerSecrets(secrets, context));
//   QR_RETURN_IF_ERROR(ShowCertificateOf(secrets.front(), NodeId{1}, context));
//
// The file has one secret on each line, as 64 hexadecimal digits. A node issues its certificate
// from the first one, and accepts those of both. The derivation is part of the protocol between
// nodes: HKDF-SHA256 without a salt gives the seed of the authority's Ed25519 key under the label
// "quadraft peer authority 1", and the secret's id under "quadraft peer secret id 1".
#ifndef QUADRAFT_NET_TLS_PEER_SECRET_H_
#define QUADRAFT_NET_TLS_PEER_SECRET_H_

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "openssl/base.h"

namespace quadraft::net {

// The old and the new secret are both valid during a change.
inline constexpr size_t kPeerSecretsMax = 2;

struct PeerSecret {
  // Eight hexadecimal digits that name the secret in logs and certificates, and reveal nothing.
  std::string id;
  crypto::Key authority_seed;
};

// Returns at least one secret. InvalidArgument names the file and the line, and never quotes them.
// A file that every user of the machine may read or write is refused.
StatusOr<std::vector<PeerSecret>> ReadPeerSecrets(const std::string& path);

// Makes `context` accept the certificates that these secrets have issued.
Status TrustPeerSecrets(const std::vector<PeerSecret>& secrets, SSL_CTX* context);

// Gives `context` a new key, with a certificate that is valid only for `node`. The certificate does
// not expire, since any holder of the secret can issue another. So clocks do not matter to it.
Status ShowCertificateOf(const PeerSecret& secret, NodeId node, SSL_CTX* context);

// Returns the id of the secret that `certificate` names as its issuer, or "" if it names none.
std::string PeerSecretIdOf(const X509& certificate);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_PEER_SECRET_H_
