// Certificates that their authority has revoked before their end (RFC 5280, section 5): the lists
// of a file, and the open connections whose other end shows one of them.
//
//   const auto revocations = std::make_shared<Revocations>("crl.pem", "ca.crt");
//   QR_RETURN_IF_ERROR(revocations->Read());  // Now and then: authorities issue new lists.
//   revocations->EndRevoked();
//
// A list counts until another one is read, even when its authority promised a new one for earlier:
// to forget it would let everybody in again whom it keeps out.
//
// Read, Overdue and EndRevoked belong to one thread. Handshakes and connections may be on any.
#ifndef QUADRAFT_NET_TLS_REVOCATIONS_H_
#define QUADRAFT_NET_TLS_REVOCATIONS_H_

#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "openssl/ssl.h"
#include "openssl/x509.h"

namespace quadraft::net {

class Revocations : public std::enable_shared_from_this<Revocations> {
 public:
  // Paths of PEM files: the lists, and the certificates of the authorities that may issue them.
  Revocations(std::string lists, std::string authorities)
      : path_(std::move(lists)), authorities_(std::move(authorities)) {}

  // Reads the lists if one of the files has changed. InvalidArgument names the file and what is
  // wrong with it, or the authority that none of the certificates is of; the lists that were read
  // before stay then, and the next call tries again.
  Status Read();
  const std::string& path() const { return path_; }

  bool Covers(const X509* certificate) const;
  // The authorities whose lists were to be replaced by now, for people: "'our cluster'".
  std::string Overdue() const;

  // Makes handshakes fail with the alert certificate_revoked. `context` keeps a pointer to this.
  void Guard(SSL_CTX* context) const;

  // A connection whose other end has shown `ssl`'s certificates. `end` is called once, by
  // EndRevoked, when one of them is revoked; it must not destroy the Connection. It runs on
  // the thread of EndRevoked, and the destructor waits for it.
  class Connection {
   public:
    Connection(std::shared_ptr<Revocations> revocations, const SSL* ssl,
               absl::AnyInvocable<void()> end);
    ~Connection();
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

   private:
    friend class Revocations;
    const std::shared_ptr<Revocations> revocations_;
    // These are references of its own, because another thread may be using the SSL object.
    std::vector<bssl::UniquePtr<X509>> shown_;
    absl::AnyInvocable<void()> end_;  // Null once it was called.
    std::list<Connection*>::iterator place_;
  };
  // Returns how many connections it has ended.
  size_t EndRevoked();

 private:
  StatusOr<std::vector<bssl::UniquePtr<X509_CRL>>> Load() const;
  // The caller must hold `mutex_`.
  bool Lists(const X509* certificate) const;

  const std::string path_, authorities_;
  std::string stamps_;
  // The mutex guards the members below, and `end_` of every Connection.
  mutable std::mutex mutex_;
  std::vector<bssl::UniquePtr<X509_CRL>> lists_;
  std::list<Connection*> open_;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_TLS_REVOCATIONS_H_
