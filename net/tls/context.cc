#include "net/tls/context.h"

#include <errno.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "net/tls/certificate.h"
#include "net/tls/peer_secret.h"
#include "net/tls/pem_files.h"
#include "openssl/err.h"
#include "openssl/x509.h"
#include "openssl/x509v3.h"

namespace quadraft::net {
namespace {

Status CheckReadable(const std::string& path) {
  if (access(path.c_str(), R_OK) == 0) return OkStatus();
  return InvalidArgument("cannot read ", path, ": ", std::generic_category().message(errno));
}

// SSL_CERT_FILE, or the bundle of Debian, Red Hat, SUSE or Alpine.
std::string FindSystemAuthorities() {
  const char* const named = getenv("SSL_CERT_FILE");
  for (const char* const path : {named, kSystemAuthorities.data(), "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (path != nullptr && access(path, R_OK) == 0) return path;
  }
  return std::string(kSystemAuthorities);
}

std::string LastReason() {
  const uint32_t error = ERR_peek_last_error();
  ERR_clear_error();
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER) return "the other end does not speak TLS";
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) == SSL_R_HANDSHAKE_FAILURE_ON_CLIENT_HELLO)
    return "HANDSHAKE_FAILURE_ON_CLIENT_HELLO: the other end may accept none of the offered cipher suites or groups";
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) == SSL_R_TLSV1_ALERT_UNKNOWN_CA)
    return "TLSV1_ALERT_UNKNOWN_CA: the other end does not trust the authority, or the peer secret, that issued this end's certificate";
  const char* const reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  return reason == nullptr ? "" : reason;
}

Status Unfit(const std::string& path, std::string_view what) {
  const std::string reason = LastReason();
  return InvalidArgument(path, " is not ", what, reason.empty() ? "" : ": ", reason);
}

Status UseCertificate(SSL_CTX* context, const TlsFiles& files) {
  if (files.key.empty()) return InvalidArgument("the certificate ", files.certificate, " needs its key, too");
  QR_RETURN_IF_ERROR(CheckReadable(files.certificate));
  QR_RETURN_IF_ERROR(CheckReadable(files.key));
  if (SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str()) != 1) {
    return Unfit(files.certificate, "a certificate in PEM form");
  }
  if (SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(context) != 1) {
    return Unfit(files.key, StrCat("the key of ", files.certificate, ", in PEM form and without a password"));
  }
  return OkStatus();
}

Status Believe(SSL_CTX* context, const std::string& authorities) {
  QR_RETURN_IF_ERROR(CheckReadable(authorities));
  if (SSL_CTX_load_verify_locations(context, authorities.c_str(), nullptr) != 1) {
    return Unfit(authorities, "a list of certificates in PEM form");
  }
  return OkStatus();
}

int64_t Earlier(int64_t end, const X509* certificate) {
  if (certificate == nullptr || !PeerSecretIdOf(*certificate).empty()) return end;
  const int64_t other = UnixTime(*X509_get0_notAfter(certificate));
  return end == 0 ? other : std::min(end, other);
}

}  // namespace

StatusOr<std::unique_ptr<TlsContext>> TlsContext::Load(TlsUse use, TlsFiles files) { return Load(use, std::move(files), {}); }

StatusOr<std::unique_ptr<TlsContext>> TlsContext::Load(TlsUse use, TlsFiles files, TlsPolicy policy, NodeId node) {
  const bool has_secret = !files.secret.empty();
  if (has_secret && use != TlsUse::kPeers && use != TlsUse::kPeersToBe) return InvalidArgument("a peer secret serves only between nodes");
  if (use == TlsUse::kClient && files.authorities.empty()) files.authorities = FindSystemAuthorities();
  if (use != TlsUse::kClient && files.certificate.empty() && !has_secret) return InvalidArgument("TLS needs a certificate and its key");
  if (files.certificate.empty() && !files.key.empty()) return InvalidArgument("the key ", files.key, " needs its certificate, too");
  std::unique_ptr<TlsContext> context(new TlsContext(use, std::move(files), std::move(policy), node));
  if (context->for_peers() && context->files_.authorities.empty() && !has_secret) {
    return InvalidArgument("TLS between nodes needs the authority that signs their certificates");
  }
  if (const TlsFiles& said = context->files_; !said.revoked.empty()) {
    if (said.authorities.empty()) return InvalidArgument("the revocation list ", said.revoked, " needs the authority that issues it, too");
    context->revocations_ = std::make_shared<Revocations>(said.revoked, said.authorities);
    QR_RETURN_IF_ERROR(context->revocations_->Read());
  }
  context->stamps_ = context->Stamps();
  QR_ASSIGN_OR_RETURN(context->context_, context->Make(&context->secret_ids_));
  return context;
}

StatusOr<bssl::UniquePtr<SSL_CTX>> TlsContext::Make(std::vector<std::string>* secret_ids) const {
  bssl::UniquePtr<SSL_CTX> made(SSL_CTX_new(TLS_method()));
  if (made == nullptr) return Internal("no TLS context: ", LastReason());
  SSL_CTX_set_options(made.get(), SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
  if (!files_.certificate.empty()) QR_RETURN_IF_ERROR(UseCertificate(made.get(), files_));
  if (!files_.secret.empty()) QR_RETURN_IF_ERROR(UseSecrets(made.get(), secret_ids));
  const Status allowed = ApplyTlsPolicy(policy_, for_peers() ? TlsParty::kNodes : TlsParty::kOthers, use_ != TlsUse::kClient, made.get());
  if (!allowed.ok()) return files_.certificate.empty() ? allowed : Annotate(allowed, files_.certificate);
  const std::string missing = for_peers() ? MissingUsage(SSL_CTX_get0_certificate(made.get()), true, true) : "";
  if (!missing.empty()) {
    return InvalidArgument("the certificate ", files_.certificate, " cannot be used between nodes, which connect to each other: ", missing,
                           "; set a separate one with --peer-cert and --peer-key");
  }
  QR_RETURN_IF_ERROR(CheckBoundNode(*made));
  if (!files_.authorities.empty()) QR_RETURN_IF_ERROR(Believe(made.get(), files_.authorities));
  if (!files_.authorities.empty() || !files_.secret.empty()) {
    const int needed = use_ == TlsUse::kServerOfAll ? 0 : SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_CTX_set_verify(made.get(), SSL_VERIFY_PEER | needed, nullptr);
  }
  if (revocations_ != nullptr) revocations_->Guard(made.get());
  // The first handshake would sort the authorities, perhaps on another thread while authorities_end() reads them.
  sk_X509_OBJECT_sort(X509_STORE_get0_objects(SSL_CTX_get_cert_store(made.get())));
  return made;
}

Status TlsContext::UseSecrets(SSL_CTX* context, std::vector<std::string>* ids) const {
  QR_ASSIGN_OR_RETURN(const std::vector<PeerSecret> secrets, ReadPeerSecrets(files_.secret));
  for (const PeerSecret& secret : secrets) ids->push_back(secret.id);
  QR_RETURN_IF_ERROR(TrustPeerSecrets(secrets, context));
  return files_.certificate.empty() ? ShowCertificateOf(secrets.front(), secret_node_, context) : OkStatus();
}

std::string TlsContext::own_secret_id() const { return files_.certificate.empty() && !secret_ids_.empty() ? secret_ids_.front() : ""; }

bool TlsContext::IsOfRemovedSecret(const X509& certificate) const {
  if (secret_ids_.empty()) return false;
  const std::string id = PeerSecretIdOf(certificate);
  return !id.empty() && std::find(secret_ids_.begin(), secret_ids_.end(), id) == secret_ids_.end();
}

bssl::UniquePtr<SSL> TlsContext::Accept() const {
  bssl::UniquePtr<SSL> ssl(SSL_new(context_.get()));
  SSL_set_accept_state(ssl.get());
  return ssl;
}

bssl::UniquePtr<SSL> TlsContext::Connect(const std::string& host) const {
  bssl::UniquePtr<SSL> ssl(SSL_new(context_.get()));
  SSL_set_connect_state(ssl.get());
  if (for_peers()) return ssl;
  if (IsAddress(host)) {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl.get()), host.c_str());
  } else {
    SSL_set_tlsext_host_name(ssl.get(), host.c_str());
    SSL_set1_host(ssl.get(), host.c_str());
    SSL_set_hostflags(ssl.get(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);  // RFC 9110, section 4.3.4: only names that are meant as a host's.
  }
  return ssl;
}

std::string TlsContext::Stamps() const { return StampsOf({files_.certificate, files_.key, files_.authorities, files_.secret}); }

Status TlsContext::Reload() {
  std::string stamps = Stamps();
  if (stamps == stamps_) return OkStatus();
  std::vector<std::string> secret_ids;
  QR_ASSIGN_OR_RETURN(context_, Make(&secret_ids));
  secret_ids_ = std::move(secret_ids);
  stamps_ = std::move(stamps);
  return OkStatus();
}

Status TlsContext::BindToNode(NodeId node, std::string strict_host) {
  node_ = node;
  strict_host_ = std::move(strict_host);
  Status fits = CheckBoundNode(*context_);
  // Peers may know the node under another host, and its renewals must then not be refused.
  if (!fits.ok()) strict_host_.clear();
  return fits;
}

Status TlsContext::CheckBoundNode(const SSL_CTX& context) const {
  if (!node_) return OkStatus();
  X509* const certificate = SSL_CTX_get0_certificate(&context);
  const Status fits = CheckSpeaksFor(certificate, *node_, strict_host_, !strict_host_.empty());
  if (fits.ok()) return OkStatus();
  return InvalidArgument("with ", files_.certificate,
                         " the other nodes would refuse this node: ", Message(fits));
}

int64_t TlsContext::own_end() const {
  int64_t end = Earlier(0, SSL_CTX_get0_certificate(context_.get()));
  STACK_OF(X509)* between = nullptr;
  SSL_CTX_get0_chain_certs(context_.get(), &between);
  for (size_t i = 0; i < sk_X509_num(between); ++i) end = Earlier(end, sk_X509_value(between, i));
  return end;
}

int64_t TlsContext::authorities_end() const {
  int64_t end = 0;
  const STACK_OF(X509_OBJECT)* const believed = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context_.get()));
  for (size_t i = 0; i < sk_X509_OBJECT_num(believed); ++i) end = Earlier(end, X509_OBJECT_get0_X509(sk_X509_OBJECT_value(believed, i)));
  return end;
}

std::string StampOfTlsFile(const std::string& path) { return StampsOf({path}); }

std::string ExplainTls(const SSL* ssl) {
  const long verdict = SSL_get_verify_result(ssl);
  std::string text = LastReason();
  if (verdict == X509_V_OK || verdict == X509_V_ERR_INVALID_CALL) return text;  // The latter: it did not come so far.
  StrAppend(&text, text.empty() ? "" : ": ", X509_verify_cert_error_string(verdict));
  const bssl::UniquePtr<X509> other(SSL_get_peer_certificate(ssl));
  if (other == nullptr) return text;
  if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH) StrAppend(&text, "; it is for ", NamesOf(*other));
  if (const std::string id = PeerSecretIdOf(*other); !id.empty())
    StrAppend(&text, "; the other end uses the peer secret ", id, ", which is not in this node's peer-secret");
  return text;
}

}  // namespace quadraft::net
