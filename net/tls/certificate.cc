#include "net/tls/certificate.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "openssl/bio.h"
#include "openssl/ec_key.h"
#include "openssl/err.h"
#include "openssl/evp.h"
#include "openssl/nid.h"
#include "openssl/pem.h"
#include "openssl/rand.h"
#include "openssl/x509v3.h"

namespace quadraft::net {
namespace {

constexpr long kDayS = 24 * 60 * 60;
constexpr long kClockSlackS = 60 * 60;  // A certificate is good from an hour ago on: clocks differ.
constexpr size_t kNameBytesMax = 64;    // RFC 5280, ub-common-name.
constexpr std::string_view kNodePrefix = "node:";          // Of a host that is a node's number,
constexpr std::string_view kNodeUri = "quadraft:node:";  // and of its name in the certificate, a URI.

// Zero: `text` is none.
uint64_t NumberBehind(std::string_view prefix, std::string_view text) {
  uint64_t number = 0;
  if (!text.starts_with(prefix)) return 0;
  const auto parsed = std::from_chars(text.data() + prefix.size(), text.data() + text.size(), number);
  return parsed.ec == std::errc() && parsed.ptr == text.data() + text.size() ? number : 0;
}

std::string AddressText(std::string_view bytes) {
  char text[INET6_ADDRSTRLEN] = {};
  if (bytes.size() == 4) inet_ntop(AF_INET, bytes.data(), text, sizeof(text));
  if (bytes.size() == 16) inet_ntop(AF_INET6, bytes.data(), text, sizeof(text));
  return text;
}

// As `hosts` of MakeIdentity.
std::vector<std::string> HostsOf(const X509& certificate) {
  std::vector<std::string> hosts;
  const bssl::UniquePtr<GENERAL_NAMES> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (size_t i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    const ASN1_STRING* const value = name->type == GEN_DNS     ? name->d.dNSName
                                     : name->type == GEN_IPADD ? name->d.iPAddress
                                     : name->type == GEN_URI   ? name->d.uniformResourceIdentifier
                                                               : nullptr;
    if (value == nullptr) continue;
    const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)), static_cast<size_t>(ASN1_STRING_length(value)));
    if (name->type == GEN_DNS) hosts.emplace_back(bytes);
    if (name->type == GEN_IPADD) hosts.push_back(AddressText(bytes));
    if (const uint64_t node = name->type == GEN_URI ? NumberBehind(kNodeUri, bytes) : 0; node != 0) hosts.push_back(StrCat(kNodePrefix, node));
  }
  return hosts;
}

bssl::UniquePtr<EVP_PKEY> NewKey() {
  bssl::UniquePtr<EC_KEY> curve(EC_KEY_new_by_curve_name(NID_X9_62_prime256v1));
  bssl::UniquePtr<EVP_PKEY> key(EVP_PKEY_new());
  if (curve == nullptr || key == nullptr || EC_KEY_generate_key(curve.get()) != 1) return nullptr;
  return EVP_PKEY_set1_EC_KEY(key.get(), curve.get()) == 1 ? std::move(key) : nullptr;
}

std::string TextOf(BIO* bio) {
  const uint8_t* data = nullptr;
  size_t size = 0;
  BIO_mem_contents(bio, &data, &size);
  return std::string(reinterpret_cast<const char*>(data), size);
}

bool Add(X509* certificate, X509V3_CTX* context, int nid, const std::string& value) {
  const bssl::UniquePtr<X509_EXTENSION> extension(X509V3_EXT_nconf_nid(nullptr, context, nid, value.c_str()));
  return extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
}

// "DNS:a,IP:1.2.3.4" for X509V3_EXT_nconf_nid, to whose eyes a comma is the next name.
StatusOr<std::string> SubjectNames(const std::vector<std::string>& hosts) {
  std::string names;
  for (const std::string& host : hosts) {
    if (const uint64_t node = NumberBehind(kNodePrefix, host); node != 0) {
      StrAppend(&names, names.empty() ? "" : ",", "URI:", kNodeUri, node);
      continue;
    }
    const bool address = IsAddress(host);
    const auto fits = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '.' || c == '*' || c == '_'; };
    if (!address && (host.empty() || !std::all_of(host.begin(), host.end(), fits))) {
      return InvalidArgument("'", host, "' is neither a host's name nor an address nor node:NUMBER");
    }
    StrAppend(&names, names.empty() ? "" : ",", address ? "IP:" : "DNS:", host);
  }
  return names;
}

struct Issuer {
  X509* certificate = nullptr;  // Null: it signs itself.
  EVP_PKEY* key = nullptr;
};

std::string WhatFailed() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown" : reason;
}

StatusOr<std::string> TextOfKey(EVP_PKEY* key) {
  const bssl::UniquePtr<BIO> text(BIO_new(BIO_s_mem()));
  if (key == nullptr || PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return InvalidArgument("cannot make a key: ", WhatFailed());
  return TextOf(text.get());
}

bool SetValidity(X509* certificate, int days) {
  ASN1_TIME* const begin = X509_getm_notBefore(certificate);
  ASN1_TIME* const end = X509_getm_notAfter(certificate);
  // RFC 5280, section 4.1.2.5, reserves this date for certificates that do not expire.
  if (days == kWithoutExpiry) return ASN1_TIME_set(begin, 0) != nullptr && ASN1_TIME_set_string(end, "99991231235959Z") == 1;
  return X509_gmtime_adj(begin, std::min(0L, days * kDayS) - kClockSlackS) != nullptr && X509_gmtime_adj(end, days * kDayS) != nullptr;
}

// `key`: whose certificate it is.
StatusOr<std::string> Make(Issuer issuer, EVP_PKEY* key, std::string_view name, int days, const std::vector<std::pair<int, std::string>>& extensions) {
  if (name.empty() || name.size() > kNameBytesMax) return InvalidArgument("'", name, "': a certificate's name has 1 to ", kNameBytesMax, " bytes");
  const bssl::UniquePtr<X509> made(X509_new());
  uint64_t serial = 0;
  RAND_bytes(reinterpret_cast<uint8_t*>(&serial), sizeof(serial));
  X509* const x = made.get();
  X509_NAME* const subject = X509_get_subject_name(x);
  bool good = key != nullptr && X509_set_version(x, X509_VERSION_3) == 1 &&
              ASN1_INTEGER_set_uint64(X509_get_serialNumber(x), serial >> 1 | 1) == 1 &&
              SetValidity(x, days) && X509_set_pubkey(x, key) == 1 &&
              X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8, reinterpret_cast<const uint8_t*>(name.data()),
                                         static_cast<int>(name.size()), -1, 0) == 1 &&
              X509_set_issuer_name(x, issuer.certificate == nullptr ? subject : X509_get_subject_name(issuer.certificate)) == 1;
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer.certificate == nullptr ? x : issuer.certificate, x, nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) good = good && Add(x, &context, nid, value);
  EVP_PKEY* const signer = issuer.key == nullptr ? key : issuer.key;
  // Ed25519 hashes the message itself.
  good = good && X509_sign(x, signer, EVP_PKEY_id(signer) == EVP_PKEY_ED25519 ? nullptr : EVP_sha256()) > 0;
  const bssl::UniquePtr<BIO> text(BIO_new(BIO_s_mem()));
  if (!good || PEM_write_bio_X509(text.get(), x) != 1) return InvalidArgument("cannot make a certificate for '", name, "': ", WhatFailed());
  return TextOf(text.get());
}

StatusOr<std::string> Sign(const Identity& authority, EVP_PKEY* key, std::string_view name, const std::vector<std::string>& hosts, int days,
                           const std::string& usages) {
  QR_ASSIGN_OR_RETURN(const std::string names, SubjectNames(hosts));
  const bssl::UniquePtr<BIO> certificate_text(BIO_new_mem_buf(authority.certificate.data(), static_cast<int>(authority.certificate.size())));
  const bssl::UniquePtr<BIO> key_text(BIO_new_mem_buf(authority.key.data(), static_cast<int>(authority.key.size())));
  const bssl::UniquePtr<X509> signer(PEM_read_bio_X509(certificate_text.get(), nullptr, nullptr, nullptr));
  const bssl::UniquePtr<EVP_PKEY> signing_key(PEM_read_bio_PrivateKey(key_text.get(), nullptr, nullptr, nullptr));
  if (signer == nullptr || signing_key == nullptr) {
    ERR_clear_error();
    return InvalidArgument("the authority's certificate or key is not in PEM form");
  }
  std::vector<std::pair<int, std::string>> extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                                                         {NID_key_usage, "critical,digitalSignature"},
                                                         {NID_ext_key_usage, usages},
                                                         {NID_authority_key_identifier, "keyid"}};
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, names);
  return Make({signer.get(), signing_key.get()}, key, name, days, extensions);
}

StatusOr<Identity> AuthorityWith(EVP_PKEY* key, std::string_view name, int days, const std::string& constraints) {
  Identity made;
  QR_ASSIGN_OR_RETURN(made.key, TextOfKey(key));
  QR_ASSIGN_OR_RETURN(
      made.certificate,
      Make({}, key, name, days,
           {{NID_basic_constraints, constraints}, {NID_key_usage, "critical,keyCertSign,cRLSign"}, {NID_subject_key_identifier, "hash"}}));
  return made;
}

}  // namespace

StatusOr<Identity> MakeAuthority(std::string_view name, int days) { return AuthorityWith(NewKey().get(), name, days, "critical,CA:TRUE"); }

StatusOr<Identity> DeriveAuthority(std::string_view name, std::string_view seed) {
  const bssl::UniquePtr<EVP_PKEY> key(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, reinterpret_cast<const uint8_t*>(seed.data()), seed.size()));
  return AuthorityWith(key.get(), name, kWithoutExpiry, "critical,CA:TRUE,pathlen:0");
}

StatusOr<Identity> MakeIdentity(const Identity& authority, std::string_view name, const std::vector<std::string>& hosts, int days,
                                const std::string& usages) {
  const bssl::UniquePtr<EVP_PKEY> key = NewKey();
  Identity made;
  QR_ASSIGN_OR_RETURN(made.key, TextOfKey(key.get()));
  QR_ASSIGN_OR_RETURN(made.certificate, Sign(authority, key.get(), name, hosts, days, usages));
  return made;
}

StatusOr<Identity> MakeRequest() {
  const bssl::UniquePtr<EVP_PKEY> key = NewKey();
  Identity made;
  QR_ASSIGN_OR_RETURN(made.key, TextOfKey(key.get()));
  const bssl::UniquePtr<X509_REQ> request(X509_REQ_new());
  const bssl::UniquePtr<BIO> text(BIO_new(BIO_s_mem()));
  if (X509_REQ_set_pubkey(request.get(), key.get()) != 1 || X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0 ||
      PEM_write_bio_X509_REQ(text.get(), request.get()) != 1)
    return InvalidArgument("cannot ask for a certificate: ", WhatFailed());
  made.certificate = TextOf(text.get());
  return made;
}

StatusOr<std::string> AnswerRequest(const Identity& authority, const std::string& request, std::string_view name,
                                    const std::vector<std::string>& hosts, int days, const std::string& usages) {
  const bssl::UniquePtr<BIO> text(BIO_new_mem_buf(request.data(), static_cast<int>(request.size())));
  const bssl::UniquePtr<X509_REQ> asked(PEM_read_bio_X509_REQ(text.get(), nullptr, nullptr, nullptr));
  const bssl::UniquePtr<EVP_PKEY> key(asked == nullptr ? nullptr : X509_REQ_get_pubkey(asked.get()));
  if (key == nullptr || X509_REQ_verify(asked.get(), key.get()) != 1) {
    ERR_clear_error();
    return InvalidArgument("this is not a certificate request signed by its own key");
  }
  return Sign(authority, key.get(), name, hosts, days, usages);
}

bool IsAddress(const std::string& host) {
  in6_addr bytes;
  return inet_pton(AF_INET, host.c_str(), &bytes) == 1 || inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

std::string NamesOf(const X509& certificate) {
  std::string text;
  for (const std::string& host : HostsOf(certificate)) StrAppend(&text, text.empty() ? "" : ", ", host);
  return text.empty() ? "no host" : text;
}

std::vector<std::string> PeopleIn(const X509& certificate) {
  std::vector<std::string> names;
  char common_name[kNameBytesMax * 4 + 1] = {};  // As UTF-8.
  const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(&certificate), NID_commonName, common_name, sizeof(common_name));
  names.emplace_back(common_name, static_cast<size_t>(std::max(size, 0)));
  for (std::string& host : HostsOf(certificate)) names.push_back(std::move(host));
  const bssl::UniquePtr<GENERAL_NAMES> others(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (size_t i = 0; others != nullptr && i < sk_GENERAL_NAME_num(others.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(others.get(), i);
    if (name->type != GEN_EMAIL) continue;
    const ASN1_STRING* const mail = name->d.rfc822Name;
    names.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(mail)), static_cast<size_t>(ASN1_STRING_length(mail)));
  }
  return names;
}

std::string MissingUsage(X509* certificate, bool as_server, bool as_client) {
  if (as_server && X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1) return "it is not for TLS servers (extended key usage serverAuth)";
  if (as_client && X509_check_purpose(certificate, X509_PURPOSE_SSL_CLIENT, 0) != 1) return "it is not for TLS clients (extended key usage clientAuth)";
  return "";
}

Status CheckSpeaksFor(X509* certificate, NodeId node, const std::string& host, bool strict) {
  const std::vector<std::string> hosts = HostsOf(*certificate);
  const auto is_node = [](const std::string& name) { return name.starts_with(kNodePrefix); };
  const bool names_nodes = std::any_of(hosts.begin(), hosts.end(), is_node);
  if (!names_nodes && !strict) return OkStatus();
  if (names_nodes && std::find(hosts.begin(), hosts.end(), StrCat(kNodePrefix, node)) != hosts.end()) return OkStatus();
  const bool at_host = IsAddress(host) ? X509_check_ip_asc(certificate, host.c_str(), 0) == 1
                                       : X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  if (!names_nodes && at_host) return OkStatus();
  return Status(absl::StatusCode::kPermissionDenied, StrCat("its certificate is for ", NamesOf(*certificate), ", not for node:", node,
                                                            names_nodes ? "" : StrCat(" or ", host.empty() ? "its host" : host)));
}

}  // namespace quadraft::net
