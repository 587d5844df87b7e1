#include "net/tls/policy.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "openssl/err.h"
#include "openssl/evp.h"
#include "openssl/nid.h"
#include "openssl/ssl.h"

namespace quadraft::net {
namespace {

constexpr int kRsaBitsMin = 2048;

struct TlsGroup {
  // The number of the group in the protocol.
  uint16_t id;
  // The name in settings, and those of IANA and OpenSSL.
  std::string_view name, iana, openssl;
  bool post_quantum = false;
  bool by_default = true;
};
constexpr TlsGroup kTlsGroups[] = {{0x4138, "CECPQ2", "", "", /*post_quantum=*/true},
                                   {0x6399, "X25519Kyber768", "", "", /*post_quantum=*/true},
                                   {SSL_CURVE_X25519, "X25519", "", ""},
                                   {SSL_CURVE_SECP256R1, "P-256", "secp256r1", "prime256v1"},
                                   {SSL_CURVE_SECP384R1, "P-384", "secp384r1", ""},
                                   {SSL_CURVE_SECP521R1, "P-521", "secp521r1", "",
                                    /*post_quantum=*/false, /*by_default=*/false}};

// Returns the installed library's name for the group, or null if it lacks the group.
const char* LibraryNameOf(std::string_view name) {
  const auto* const group = std::ranges::find(kTlsGroups, name, &TlsGroup::name);
  return group == std::end(kTlsGroups) ? nullptr : SSL_get_curve_name(group->id);
}

bool IsOffered(const TlsGroup& group, TlsParty party) {
  return (party == TlsParty::kNodes || !group.post_quantum) && LibraryNameOf(group.name) != nullptr;
}

std::string OfferedGroupsText(TlsParty party) {
  std::vector<std::string> names;
  for (const TlsGroup& group : kTlsGroups) {
    if (IsOffered(group, party)) names.emplace_back(group.name);
  }
  return absl::StrJoin(names, ", ");
}

// These are BoringSSL's signature algorithms without those that use SHA-1.
constexpr uint16_t kStrongSignatures[] = {
    SSL_SIGN_ECDSA_SECP256R1_SHA256, SSL_SIGN_RSA_PSS_RSAE_SHA256,
    SSL_SIGN_RSA_PKCS1_SHA256,       SSL_SIGN_ECDSA_SECP384R1_SHA384,
    SSL_SIGN_RSA_PSS_RSAE_SHA384,    SSL_SIGN_RSA_PKCS1_SHA384,
    SSL_SIGN_ECDSA_SECP521R1_SHA512, SSL_SIGN_RSA_PSS_RSAE_SHA512,
    SSL_SIGN_RSA_PKCS1_SHA512,       SSL_SIGN_ED25519};

std::vector<std::string> NamesInList(std::string_view text) {
  return absl::StrSplit(Absl(text), absl::ByAnyChar(",: "), absl::SkipEmpty());
}

// Returns the library's suites of TLS 1.2 that work with certificates, in its order of preference.
std::vector<const SSL_CIPHER*> AllSuites() {
  const bssl::UniquePtr<SSL_CTX> context(SSL_CTX_new(TLS_method()));
  std::vector<const SSL_CIPHER*> suites;
  if (context == nullptr || SSL_CTX_set_strict_cipher_list(context.get(), "ALL:!aPSK") != 1)
    return suites;
  for (const SSL_CIPHER* const suite : SSL_CTX_get_ciphers(context.get())) suites.push_back(suite);
  return suites;
}

bool IsStrongSuite(const SSL_CIPHER* suite) {
  return SSL_CIPHER_is_aead(suite) == 1 && SSL_CIPHER_get_kx_nid(suite) == NID_kx_ecdhe;
}

std::vector<std::string> SuiteNames(bool strong) {
  std::vector<std::string> names;
  for (const SSL_CIPHER* const suite : AllSuites()) {
    if (IsStrongSuite(suite) == strong) names.emplace_back(SSL_CIPHER_get_name(suite));
  }
  return names;
}

Status UnknownSuite(const std::string& name) {
  if (name.starts_with("TLS_AES_") || name.starts_with("TLS_CHACHA20_")) {
    return InvalidArgument(name,
                           " is a suite of TLS 1.3, whose three suites cannot be chosen; name "
                           "only suites of TLS 1.2, or use tls-min-version 1.3");
  }
  return InvalidArgument("\"", name, "\" is no known suite of TLS 1.2; the strong ones are ",
                         absl::StrJoin(SuiteNames(true), ", "), ", and the weak ones are ",
                         absl::StrJoin(SuiteNames(false), ", "));
}

Status UnknownGroup(const std::string& name, TlsParty party) {
  const std::string known = OfferedGroupsText(party);
  if (!absl::StrContains(name, "MLKEM"))
    return InvalidArgument("\"", name, "\" is no known group; choose among ", known);
  return InvalidArgument("this program's TLS library lacks ", name,
                         ", so clients that want it need a proxy with OpenSSL 3.5 or later; "
                         "choose among ",
                         known);
}

// A server without a suite for its key would refuse every client of TLS 1.2, and say nothing.
Status CheckSuitesFitKey(const SSL_CTX& context) {
  const EVP_PKEY* const key = SSL_CTX_get0_privatekey(&context);
  const bool rsa = key != nullptr && EVP_PKEY_id(key) == EVP_PKEY_RSA;
  for (const SSL_CIPHER* const suite : SSL_CTX_get_ciphers(&context)) {
    if (SSL_CIPHER_get_auth_nid(suite) == (rsa ? NID_auth_rsa : NID_auth_ecdsa)) return OkStatus();
  }
  return InvalidArgument("no suite of tls-ciphers fits its key; add one that begins with ",
                         rsa ? "ECDHE-RSA" : "ECDHE-ECDSA", ", or use tls-min-version 1.3");
}

Status CheckKeyLength(const SSL_CTX& context) {
  const EVP_PKEY* const key = SSL_CTX_get0_privatekey(&context);
  if (key == nullptr || EVP_PKEY_id(key) != EVP_PKEY_RSA || EVP_PKEY_bits(key) >= kRsaBitsMin)
    return OkStatus();
  return InvalidArgument("its RSA key has ", EVP_PKEY_bits(key), " bits; use one with at least ",
                         kRsaBitsMin, ", or an ECDSA key");
}

}  // namespace

StatusOr<std::vector<std::string>> ParseTlsCiphers(std::string_view text) {
  const std::vector<const SSL_CIPHER*> suites = AllSuites();
  std::vector<std::string> names;
  for (const std::string& name : NamesInList(text)) {
    const auto found = std::ranges::find_if(suites, [&name](const SSL_CIPHER* suite) {
      return name == SSL_CIPHER_get_name(suite) || name == SSL_CIPHER_standard_name(suite);
    });
    if (found == suites.end()) return UnknownSuite(name);
    names.emplace_back(SSL_CIPHER_get_name(*found));
  }
  return names;
}

StatusOr<std::vector<std::string>> ParseTlsGroups(std::string_view text, TlsParty party) {
  std::vector<std::string> names;
  for (const std::string& name : NamesInList(text)) {
    const auto* const found = std::ranges::find_if(kTlsGroups, [&name](const TlsGroup& group) {
      return absl::EqualsIgnoreCase(name, Absl(group.name)) || name == group.iana ||
             name == group.openssl;
    });
    if (found == std::end(kTlsGroups)) return UnknownGroup(name, party);
    if (found->post_quantum && party != TlsParty::kNodes)
      return InvalidArgument("only nodes offer ", found->name, ", so it belongs in peer-groups");
    if (std::ranges::find(names, found->name) == names.end()) names.emplace_back(found->name);
  }
  if (!names.empty() && std::ranges::none_of(names, LibraryNameOf)) {
    return InvalidArgument("the installed TLS library lacks ", absl::StrJoin(names, " and "),
                           ", and has ", OfferedGroupsText(party),
                           "; docs/hardening.md says how a cluster changes its groups");
  }
  return names;
}

std::vector<std::string> TlsGroupsInUse(const TlsPolicy& policy, TlsParty party) {
  std::vector<std::string> names = party == TlsParty::kNodes ? policy.peer_groups : policy.groups;
  if (names.empty()) {
    // A client that prefers a post-quantum group also sends a key share for its second group, so a
    // node without the first costs no further round trip.
    for (const TlsGroup& group : kTlsGroups) {
      if (group.by_default && IsOffered(group, party)) names.emplace_back(group.name);
    }
  }
  std::erase_if(names, [](const std::string& name) { return LibraryNameOf(name) == nullptr; });
  return names;
}

bool UsesPostQuantumGroup(const SSL* connection) {
  const auto* const group =
      std::ranges::find(kTlsGroups, SSL_get_curve_id(connection), &TlsGroup::id);
  return group != std::end(kTlsGroups) && group->post_quantum;
}

std::vector<std::string> WeakCiphersOf(const TlsPolicy& policy) {
  if (policy.ciphers.empty()) return {};
  std::vector<std::string> weak = SuiteNames(false);
  std::erase_if(weak, [&policy](const std::string& name) {
    return std::ranges::find(policy.ciphers, name) == policy.ciphers.end();
  });
  return weak;
}

Status ApplyTlsPolicy(const TlsPolicy& policy, TlsParty party, bool serves, SSL_CTX* context) {
  const bool tls13_only = party == TlsParty::kNodes || policy.tls13_only;
  const std::string ciphers =
      absl::StrJoin(policy.ciphers.empty() ? SuiteNames(true) : policy.ciphers, ":");
  std::string groups;
  for (const std::string& name : TlsGroupsInUse(policy, party))
    StrAppend(&groups, groups.empty() ? "" : ":", LibraryNameOf(name));
  bool good =
      SSL_CTX_set_min_proto_version(context, tls13_only ? TLS1_3_VERSION : TLS1_2_VERSION) == 1 &&
      SSL_CTX_set_strict_cipher_list(context, ciphers.c_str()) == 1 &&
      SSL_CTX_set1_curves_list(context, groups.c_str()) == 1;
  // The old programs for which an operator allows weak suites may also sign only with SHA-1.
  if (good && WeakCiphersOf(policy).empty()) {
    constexpr size_t kCount = std::size(kStrongSignatures);
    good = SSL_CTX_set_signing_algorithm_prefs(context, kStrongSignatures, kCount) == 1 &&
           SSL_CTX_set_verify_algorithm_prefs(context, kStrongSignatures, kCount) == 1;
  }
  if (!good) {
    ERR_clear_error();
    return InvalidArgument("the TLS library refuses the suites ", ciphers, " or the groups ",
                           groups);
  }
  if (policy.strong_keys) QR_RETURN_IF_ERROR(CheckKeyLength(*context));
  return serves && !tls13_only ? CheckSuitesFitKey(*context) : OkStatus();
}

}  // namespace quadraft::net
