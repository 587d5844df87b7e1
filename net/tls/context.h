// What a program shows to the other end of a TLS connection, and whom it believes: PEM files made into BoringSSL's contexts.
//
//   QR_ASSIGN_OR_RETURN(auto context, TlsContext::Load(TlsUse::kServer, {.certificate = "n1.crt", .key = "n1.key"}));
//   bssl::UniquePtr<SSL> ssl = context->Accept();     // For one connection.
//   const Status reloaded = context->Reload();        // Now and then: certificates are renewed while programs run.
//
// A TlsPolicy (policy.h) chooses the versions, suites and groups. No session is resumed: connections live long.
#ifndef QUADRAFT_NET_TLS_CONTEXT_H_
#define QUADRAFT_NET_TLS_CONTEXT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "net/tls/certificate.h"
#include "net/tls/policy.h"
#include "net/tls/revocations.h"
#include "openssl/ssl.h"

namespace quadraft::net {

inline constexpr std::string_view kSystemAuthorities = "/etc/ssl/certs/ca-certificates.crt";  // Debian's package ca-certificates.

// Paths of PEM files; "" for none.
struct TlsFiles {
  std::string certificate;  // One's own, then those between it and its authority.
  std::string key;          // Of `certificate`.
  std::string authorities;  // Whose signatures are believed.
  std::string revoked;      // Lists of the authorities' certificates that are not believed any more (revocations.h).
  // A file of peer secrets (peer_secret.h), for kPeers and kPeersToBe. Their authorities are trusted
  // besides `authorities`, and the first one issues the node's certificate if `certificate` is empty.
  std::string secret;
  friend bool operator==(const TlsFiles&, const TlsFiles&) = default;
};

enum class TlsUse {
  kServer,  // Shows its certificate. With `authorities` it takes only clients that have a certificate of theirs.
  kServerOfAll,  // The same, and clients without a certificate are taken, too.
  kClient,  // Wants a certificate for the name that it asked for, of `authorities` or else of the system's; shows its own if it has one.
  kPeers,   // Both ends: each shows its certificate and believes any that `authorities` signed. CheckSpeaksFor (certificate.h) says for whom.
  kPeersToBe,  // As kPeers, but who does not speak TLS yet is talked to without: for the time in which a cluster goes over to it.
};

struct TlsHandshakes {
  uint64_t done = 0, failed = 0;
  int64_t busy_ns = 0;  // Spent on them, not waited for.
  // The completed handshakes that used a post-quantum group.
  uint64_t post_quantum = 0;

  TlsHandshakes& operator+=(const TlsHandshakes& other) {
    done += other.done;
    failed += other.failed;
    busy_ns += other.busy_ns;
    post_quantum += other.post_quantum;
    return *this;
  }
};

class TlsContext {
 public:
  // InvalidArgument: a file that is missing, not readable or not what it should be, by its name. Nodes are servers and clients of each
  // other, and so must be their certificates.
  static StatusOr<std::unique_ptr<TlsContext>> Load(TlsUse use, TlsFiles files);
  // `node` is the node for which a peer secret issues the certificate.
  static StatusOr<std::unique_ptr<TlsContext>> Load(TlsUse use, TlsFiles files, TlsPolicy policy, NodeId node = NodeId{1});

  // One end of one connection. `host`: a name or an address without brackets, which the other's certificate must be for.
  bssl::UniquePtr<SSL> Accept() const;
  bssl::UniquePtr<SSL> Connect(const std::string& host) const;

  // Reads the files again when one has changed; connections made before keep what they had. After an error, as of Load, all stays as
  // it was, and the next call tries again. What is revoked is read by itself: revocations()->Read().
  Status Reload();
  // Makes Reload refuse a certificate that peers would not accept from `node` (CheckSpeaksFor).
  // `strict_host` is the node's host if peers check strictly, and otherwise empty. Returns
  // InvalidArgument if the current certificate is unfit; it stays in use. The context must have one.
  Status BindToNode(NodeId node, std::string strict_host);
  // When the first of the certificates ends that this end shows, and the first authority's: seconds since 1970; 0 without any.
  // The certificates of peer secrets do not end, and do not count.
  int64_t own_end() const;
  int64_t authorities_end() const;
  const std::shared_ptr<Revocations>& revocations() const { return revocations_; }  // Null: nothing can be revoked.
  const TlsFiles& files() const { return files_; }
  // The ids of the peer secrets that are valid now, in the order of their file.
  const std::vector<std::string>& secret_ids() const { return secret_ids_; }
  // Returns the id of the peer secret that issued this end's certificate, or "" if none did.
  std::string own_secret_id() const;
  // Returns true if `certificate` was issued by a peer secret that is not valid any more.
  bool IsOfRemovedSecret(const X509& certificate) const;
  bool plain_too() const { return use_ == TlsUse::kPeersToBe; }
  // Counted by whoever shakes hands (net/env), on its loop.
  TlsHandshakes& handshakes() const { return handshakes_; }

 private:
  bool for_peers() const { return use_ == TlsUse::kPeers || use_ == TlsUse::kPeersToBe; }
  TlsContext(TlsUse use, TlsFiles files, TlsPolicy policy, NodeId node)
      : use_(use), files_(std::move(files)), policy_(std::move(policy)), secret_node_(node) {}
  // Appends the ids of the peer secrets that it has read to `secret_ids`.
  StatusOr<bssl::UniquePtr<SSL_CTX>> Make(std::vector<std::string>* secret_ids) const;
  Status UseSecrets(SSL_CTX* context, std::vector<std::string>* ids) const;
  Status CheckBoundNode(const SSL_CTX& context) const;
  std::string Stamps() const;  // Differs once a file has changed.

  const TlsUse use_;
  const TlsFiles files_;
  const TlsPolicy policy_;
  const NodeId secret_node_;
  std::vector<std::string> secret_ids_;
  std::shared_ptr<Revocations> revocations_;
  bssl::UniquePtr<SSL_CTX> context_;
  std::string stamps_;
  std::optional<NodeId> node_;
  std::string strict_host_;
  mutable TlsHandshakes handshakes_;
};

// Returns a text that differs once the file has changed so that a context would read it again.
std::string StampOfTlsFile(const std::string& path);

// Why the last call on `ssl` failed, and what was wrong with the other's certificate. Empties the thread's queue of errors.
std::string ExplainTls(const SSL* ssl);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_CONTEXT_H_
