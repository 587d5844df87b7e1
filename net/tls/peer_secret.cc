#include "net/tls/peer_secret.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "net/tls/certificate.h"
#include "net/tls/pem_files.h"
#include "openssl/bio.h"
#include "openssl/err.h"
#include "openssl/pem.h"
#include "openssl/ssl.h"

namespace quadraft::net {
namespace {

constexpr std::string_view kSecretAuthorityPrefix = "quadraft peer secret ";
constexpr std::string_view kMakeSecret = "`openssl rand -hex 32` prints a new secret";
constexpr size_t kSecretFileBytesMax = 4096;
constexpr size_t kSecretIdBytes = 4;
// Random bytes have fewer different values than this with a probability below 2^-100.
constexpr size_t kDifferentBytesMin = 8;

bool IsHexText(std::string_view text, size_t bytes) {
  return text.size() == 2 * bytes && std::ranges::all_of(text, [](char c) {
           return absl::ascii_isxdigit(static_cast<unsigned char>(c));
         });
}

// Reads into the caller's string, which the caller wipes whatever the result.
Status ReadSecretFile(const std::string& path, std::string* text) {
  const auto unreadable = [&path] {
    return InvalidArgument("cannot read ", path, ": ", std::generic_category().message(errno));
  };
  // Without O_NONBLOCK, a named pipe would block the event loop.
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return unreadable();
  const absl::Cleanup closer = [file] { close(file); };
  struct stat found = {};
  if (fstat(file, &found) != 0) return unreadable();
  if (!S_ISREG(found.st_mode)) return InvalidArgument(path, " is not a regular file");
  if ((found.st_mode & (S_IROTH | S_IWOTH)) != 0) {
    return InvalidArgument("every user of this machine has access to ", path,
                           ", and could join the cluster with it; run `chmod 600` on it");
  }
  text->resize(kSecretFileBytesMax + 1);
  const ssize_t got = read(file, text->data(), text->size());
  if (got < 0) return unreadable();
  text->resize(static_cast<size_t>(got));
  if (text->size() <= kSecretFileBytesMax) return OkStatus();
  return InvalidArgument(path, " has more than ", kSecretFileBytesMax,
                         " bytes, so it is no file of peer secrets");
}

StatusOr<PeerSecret> ParsePeerSecret(std::string_view line) {
  if (!IsHexText(line, crypto::kKeyBytes))
    return InvalidArgument("a secret is a line of 64 hexadecimal digits; ", kMakeSecret);
  const crypto::Key key = crypto::Key::FromSecret(absl::HexStringToBytes(Absl(line)));
  if (std::set<char>(key.bytes().begin(), key.bytes().end()).size() < kDifferentBytesMin)
    return InvalidArgument("this secret is not random; ", kMakeSecret);
  const std::string id = crypto::Hkdf(key.bytes(), "", "quadraft peer secret id 1", kSecretIdBytes);
  return PeerSecret{.id = absl::BytesToHexString(id),
                    .authority_seed = crypto::DeriveKey(key, "", "quadraft peer authority 1")};
}

StatusOr<Identity> AuthorityOfSecret(const PeerSecret& secret) {
  return DeriveAuthority(StrCat(kSecretAuthorityPrefix, secret.id), secret.authority_seed.bytes());
}

Status SecretRefusedByLibrary() {
  ERR_clear_error();
  return Internal("the TLS library refuses a certificate that was made from the peer secret");
}

}  // namespace

StatusOr<std::vector<PeerSecret>> ReadPeerSecrets(const std::string& path) {
  std::string text;
  const absl::Cleanup wiper = [&text] { crypto::Wipe(&text); };
  QR_RETURN_IF_ERROR(ReadSecretFile(path, &text));
  std::vector<PeerSecret> secrets;
  size_t number = 0;
  for (const absl::string_view whole : absl::StrSplit(text, '\n')) {
    ++number;
    const std::string_view line = Std(absl::StripAsciiWhitespace(whole));
    if (line.empty() || line.starts_with('#')) continue;
    StatusOr<PeerSecret> secret = ParsePeerSecret(line);
    if (!secret.ok()) return Annotate(secret.status(), StrCat(path, ", line ", number));
    if (std::ranges::find(secrets, secret->id, &PeerSecret::id) != secrets.end()) continue;
    secrets.push_back(*std::move(secret));
  }
  if (secrets.empty()) return InvalidArgument(path, " holds no secret; ", kMakeSecret);
  if (secrets.size() <= kPeerSecretsMax) return secrets;
  return InvalidArgument(path, " holds ", secrets.size(), " secrets, but at most ", kPeerSecretsMax,
                         " are valid at a time; remove the oldest");
}

Status TrustPeerSecrets(const std::vector<PeerSecret>& secrets, SSL_CTX* context) {
  for (const PeerSecret& secret : secrets) {
    QR_ASSIGN_OR_RETURN(Identity authority, AuthorityOfSecret(secret));
    crypto::Wipe(&authority.key);
    const auto certificates = CertificatesIn(authority.certificate);
    if (certificates.empty() ||
        X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificates.front().get()) != 1)
      return SecretRefusedByLibrary();
  }
  return OkStatus();
}

Status ShowCertificateOf(const PeerSecret& secret, NodeId node, SSL_CTX* context) {
  QR_ASSIGN_OR_RETURN(Identity authority, AuthorityOfSecret(secret));
  const std::string name = StrCat("node:", node);
  StatusOr<Identity> own = MakeIdentity(authority, name, {name}, kWithoutExpiry);
  crypto::Wipe(&authority.key);
  QR_RETURN_IF_ERROR(own.status());
  const auto certificates = CertificatesIn(own->certificate);
  const bssl::UniquePtr<BIO> key_text(
      BIO_new_mem_buf(own->key.data(), static_cast<int>(own->key.size())));
  const bssl::UniquePtr<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(key_text.get(), nullptr, nullptr, nullptr));
  crypto::Wipe(&own->key);
  const bool taken = !certificates.empty() && key != nullptr &&
                     SSL_CTX_use_certificate(context, certificates.front().get()) == 1 &&
                     SSL_CTX_use_PrivateKey(context, key.get()) == 1;
  return taken ? OkStatus() : SecretRefusedByLibrary();
}

std::string PeerSecretIdOf(const X509& certificate) {
  const std::string issuer = CommonName(*X509_get_issuer_name(&certificate));
  if (!issuer.starts_with(kSecretAuthorityPrefix)) return "";
  const std::string id = issuer.substr(kSecretAuthorityPrefix.size());
  return IsHexText(id, kSecretIdBytes) ? id : "";
}

}  // namespace quadraft::net
