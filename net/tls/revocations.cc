#include "net/tls/revocations.h"

#include <errno.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <system_error>
#include <utility>

#include "net/tls/pem_files.h"
#include "openssl/err.h"

namespace quadraft::net {
namespace {

constexpr int kRevoked = 1;  // X509_CRL_get0_by_cert: 0 is not listed, 2 was listed and is not now.

bool IsOf(X509_CRL* list, X509* authority) {
  const bool same_name =
      X509_NAME_cmp(X509_CRL_get_issuer(list), X509_get_subject_name(authority)) == 0;
  const bssl::UniquePtr<EVP_PKEY> key(X509_get_pubkey(authority));
  const bool signed_it = same_name && X509_CRL_verify(list, key.get()) == 1;
  ERR_clear_error();
  return signed_it;
}

int Verify(X509_STORE_CTX* handshake, void* revocations) {
  if (X509_verify_cert(handshake) != 1) return 0;
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(handshake);
  for (size_t i = 0; i < sk_X509_num(chain); ++i) {
    if (!static_cast<const Revocations*>(revocations)->Covers(sk_X509_value(chain, i))) continue;
    X509_STORE_CTX_set_error(handshake, X509_V_ERR_CERT_REVOKED);
    return 0;
  }
  return 1;
}

}  // namespace

StatusOr<std::vector<bssl::UniquePtr<X509_CRL>>> Revocations::Load() const {
  if (access(path_.c_str(), R_OK) != 0)
    return InvalidArgument("cannot read ", path_, ": ", std::generic_category().message(errno));
  auto lists = ListsIn(ReadText(path_));
  if (!lists.ok()) return Annotate(lists.status(), path_);
  const std::vector<bssl::UniquePtr<X509>> authorities = CertificatesIn(ReadText(authorities_));
  for (const auto& list : *lists) {
    if (std::none_of(authorities.begin(), authorities.end(),
                     [&](const auto& authority) { return IsOf(list.get(), authority.get()); }))
      return InvalidArgument(path_, ": the list of '", CommonName(*X509_CRL_get_issuer(list.get())),
                             "' is signed by none of the authorities in ", authorities_);
  }
  return lists;
}

Status Revocations::Read() {
  std::string stamps = StampsOf({path_, authorities_});
  if (stamps == stamps_) return OkStatus();
  QR_ASSIGN_OR_RETURN(auto lists, Load());
  stamps_ = std::move(stamps);
  const std::lock_guard lock(mutex_);
  lists_ = std::move(lists);
  return OkStatus();
}

bool Revocations::Covers(const X509* certificate) const {
  const std::lock_guard lock(mutex_);
  return Lists(certificate);
}

bool Revocations::Lists(const X509* certificate) const {
  return std::any_of(lists_.begin(), lists_.end(), [certificate](const auto& list) {
    X509_REVOKED* found = nullptr;
    return X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_issuer_name(certificate)) == 0 &&
           X509_CRL_get0_by_cert(list.get(), &found, const_cast<X509*>(certificate)) == kRevoked;
  });
}

std::string Revocations::Overdue() const {
  const std::lock_guard lock(mutex_);
  std::string names;
  for (const auto& list : lists_) {
    const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(list.get());
    if (next == nullptr || UnixTime(*next) > std::time(nullptr)) continue;
    StrAppend(&names, names.empty() ? "" : ", ", "'", CommonName(*X509_CRL_get_issuer(list.get())),
              "'");
  }
  return names;
}

void Revocations::Guard(SSL_CTX* context) const {
  SSL_CTX_set_cert_verify_callback(context, &Verify, const_cast<Revocations*>(this));
}

Revocations::Connection::Connection(std::shared_ptr<Revocations> revocations, const SSL* ssl,
                                    absl::AnyInvocable<void()> end)
    : revocations_(std::move(revocations)), end_(std::move(end)) {
  const STACK_OF(X509)* const shown = SSL_get_peer_full_cert_chain(ssl);
  for (size_t i = 0; i < sk_X509_num(shown); ++i)
    shown_.push_back(bssl::UpRef(sk_X509_value(shown, i)));
  const std::lock_guard lock(revocations_->mutex_);
  std::list<Connection*>& open = revocations_->open_;
  place_ = open.insert(open.end(), this);
}

Revocations::Connection::~Connection() {
  const std::lock_guard lock(revocations_->mutex_);
  revocations_->open_.erase(place_);
}

size_t Revocations::EndRevoked() {
  const std::lock_guard lock(mutex_);
  size_t ended = 0;
  for (Connection* const connection : open_) {
    for (const auto& certificate : connection->shown_) {
      if (!connection->end_ || !Lists(certificate.get())) continue;
      std::exchange(connection->end_, nullptr)();
      ++ended;
    }
  }
  return ended;
}

}  // namespace quadraft::net
