#include "core/auth/jwt.h"

#include <openssl/bn.h>
#include <openssl/digest.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "core/auth/encoding.h"
#include "core/auth/json_member.h"

namespace quadraft::auth {
namespace {

constexpr double kTimeMaxS = 253402300799;  // The last second of the year 9999.

// RFC 7518, section 3.1, and RFC 8037. None of these takes a secret that both sides know (HMAC), so
// a public key can never serve as one.
struct Algorithm {
  std::string_view name;
  KeyType key;
  const EVP_MD* (*digest)();  // Null: the signature has its own.
  bool pss = false;
};
constexpr std::array<Algorithm, 10> kAlgorithms = {{{"RS256", KeyType::kRsa, EVP_sha256},
                                                    {"RS384", KeyType::kRsa, EVP_sha384},
                                                    {"RS512", KeyType::kRsa, EVP_sha512},
                                                    {"PS256", KeyType::kRsa, EVP_sha256, true},
                                                    {"PS384", KeyType::kRsa, EVP_sha384, true},
                                                    {"PS512", KeyType::kRsa, EVP_sha512, true},
                                                    {"ES256", KeyType::kP256, EVP_sha256},
                                                    {"ES384", KeyType::kP384, EVP_sha384},
                                                    {"ES512", KeyType::kP521, EVP_sha512},
                                                    {"EdDSA", KeyType::kEd25519, nullptr}}};

struct Parts {
  std::string_view header, payload, signature;
  std::string_view signed_text;  // Header and payload with the dot between them.
};

const uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

std::string Join(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) StrAppend(&text, text.empty() ? "" : ", ", name);
  return text;
}

StatusOr<Parts> Split(std::string_view token) {
  if (token.size() > kTokenBytesMax)
    return InvalidArgument("the token is longer than ", kTokenBytesMax, " bytes");
  if (std::count(token.begin(), token.end(), '.') != 2)
    return InvalidArgument("a signed token has three parts with dots between them");
  const size_t first = token.find('.'), last = token.rfind('.');
  return Parts{.header = token.substr(0, first),
               .payload = token.substr(first + 1, last - first - 1),
               .signature = token.substr(last + 1),
               .signed_text = token.substr(0, last)};
}

StatusOr<std::string> DecodePart(std::string_view part, std::string_view name) {
  std::optional<std::string> bytes = DecodeBase64Url(part);
  if (!bytes) return InvalidArgument("the token's ", name, " is not base64url without padding");
  return *std::move(bytes);
}

// The parser's own message would repeat what the token says.
StatusOr<Json> ParseObject(std::string_view text, std::string_view name) {
  StatusOr<Json> json = rdf::jsonld::ParseJson(text);
  if (!json.ok() || !json->is_object())
    return InvalidArgument("the token's ", name, " is not a JSON object with distinct names");
  return json;
}

StatusOr<const Algorithm*> ChooseAlgorithm(const Json& header,
                                           const std::vector<std::string>& pinned) {
  QR_ASSIGN_OR_RETURN(const std::string name, TextMember(header, "alg"));
  const auto* const known =
      std::find_if(kAlgorithms.begin(), kAlgorithms.end(),
                   [&](const Algorithm& algorithm) { return algorithm.name == name; });
  if (known == kAlgorithms.end() || std::find(pinned.begin(), pinned.end(), name) == pinned.end())
    return InvalidArgument("the token's algorithm (`alg`) is not accepted, only ", Join(pinned));
  return known;
}

// Exactly one key has to fit: to try them all would let a token choose how much work it makes.
StatusOr<const VerificationKey*> ChooseKey(const Json& header, const Algorithm& algorithm,
                                           const KeySet& keys) {
  QR_ASSIGN_OR_RETURN(const std::string id, TextMember(header, "kid"));
  bool known = false;
  std::vector<const VerificationKey*> fitting;
  for (const VerificationKey& key : keys.keys()) {
    if (!id.empty() && key.id != id) continue;
    known = true;
    const bool algorithm_fits = key.algorithm.empty() || key.algorithm == algorithm.name;
    if (key.type == algorithm.key && algorithm_fits) fitting.push_back(&key);
  }
  if (!known)
    return NotFound("none of the issuer's ", keys.keys().size(),
                    " known keys is the one that the token names (`kid`)");
  if (fitting.empty())
    return InvalidArgument("the token's key is not one for its algorithm, ", algorithm.name);
  if (fitting.size() > 1)
    return InvalidArgument("the token has to name one key (`kid`): ", fitting.size(), " fit");
  return fitting.front();
}

// RFC 7518, section 3.4: both numbers in their full length, one behind the other.
bool EcdsaFits(const Algorithm& algorithm, const VerificationKey& key, std::string_view text,
               std::string_view signature) {
  const size_t half = (static_cast<size_t>(EVP_PKEY_bits(key.key.get())) + 7) / 8;
  if (signature.size() != 2 * half) return false;
  const bssl::UniquePtr<ECDSA_SIG> numbers(ECDSA_SIG_new());
  BN_bin2bn(Bytes(signature), half, numbers->r);
  BN_bin2bn(Bytes(signature) + half, half, numbers->s);
  std::array<uint8_t, EVP_MAX_MD_SIZE> digest;
  unsigned size = 0;
  return EVP_Digest(text.data(), text.size(), digest.data(), &size, algorithm.digest(), nullptr) ==
             1 &&
         ECDSA_do_verify(digest.data(), size, numbers.get(), EVP_PKEY_get0_EC_KEY(key.key.get())) ==
             1;
}

bool SignatureFits(const Algorithm& algorithm, const VerificationKey& key, std::string_view text,
                   std::string_view signature) {
  if (EVP_PKEY_id(key.key.get()) == EVP_PKEY_EC) return EcdsaFits(algorithm, key, text, signature);
  bssl::ScopedEVP_MD_CTX context;
  EVP_PKEY_CTX* padding = nullptr;
  const EVP_MD* const digest = algorithm.digest == nullptr ? nullptr : algorithm.digest();
  if (EVP_DigestVerifyInit(context.get(), &padding, digest, nullptr, key.key.get()) != 1)
    return false;
  // RFC 7518, section 3.5: the salt is as long as the digest, which is what -1 stands for.
  if (algorithm.pss && (EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING) != 1 ||
                        EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, -1) != 1))
    return false;
  return EVP_DigestVerify(context.get(), Bytes(signature), signature.size(), Bytes(text),
                          text.size()) == 1;
}

// Nullopt when there is no such claim.
StatusOr<std::optional<WallTime>> TimeClaim(const Json& claims, std::string_view name) {
  const auto claim = claims.find(name);
  if (claim == claims.end()) return std::nullopt;
  const double unix_s = claim->is_number() ? claim->get<double>() : -1;
  if (unix_s < 0 || unix_s > kTimeMaxS)
    return InvalidArgument("the token's `", name, "` has to be a time, in seconds since 1970");
  return WallTime{.unix_us = static_cast<int64_t>(unix_s * 1e6)};
}

// Returns when the token expires.
StatusOr<WallTime> CheckTimes(const Json& claims, WallTime now) {
  QR_ASSIGN_OR_RETURN(const std::optional<WallTime> expires, TimeClaim(claims, "exp"));
  if (!expires) return InvalidArgument("the token never expires: it has to say when (`exp`)");
  if (now >= *expires)
    return InvalidArgument("the token expired ", (now.unix_us - expires->unix_us) / 1'000'000,
                           " seconds ago (`exp`)");
  const int64_t leeway_us = std::chrono::duration_cast<microseconds>(kIssuerClockLeeway).count();
  for (const std::string_view name : {"nbf", "iat"}) {
    QR_ASSIGN_OR_RETURN(const std::optional<WallTime> from, TimeClaim(claims, name));
    if (from && from->unix_us > now.unix_us + leeway_us)
      return InvalidArgument("the token is not valid yet, but only in ",
                             (from->unix_us - now.unix_us) / 1'000'000, " seconds (`", name, "`)");
  }
  return *expires;
}

Status CheckParties(const Claims& claims, const Expected& expected) {
  if (claims.issuer.empty() || claims.issuer != expected.issuer)
    return InvalidArgument("the token's issuer (`iss`) is not ", expected.issuer);
  const std::vector<std::string> audiences = claims.Texts("aud");
  if (std::find_first_of(audiences.begin(), audiences.end(), expected.audiences.begin(),
                         expected.audiences.end()) == audiences.end())
    return InvalidArgument(
        "the token is meant for another service: its audience (`aud`) has none of ",
        Join(expected.audiences));
  return OkStatus();
}

// What stands at `path` (see Claims), or null.
const Json* Find(const Json* at, std::string_view path) {
  std::string_view name = path;
  while (at->is_object()) {
    if (const auto member = at->find(name); member != at->end()) {
      if (name == path) return &*member;
      at = &*member;
      path.remove_prefix(name.size() + 1);
      name = path;
    } else {
      const size_t dot = name.rfind('.');
      if (dot == std::string_view::npos) return nullptr;
      name = name.substr(0, dot);
    }
  }
  return nullptr;
}

}  // namespace

std::vector<std::string> SignatureAlgorithms() {
  std::vector<std::string> names;
  names.reserve(kAlgorithms.size());
  for (const Algorithm& algorithm : kAlgorithms) names.emplace_back(algorithm.name);
  return names;
}

std::optional<std::string> Claims::Text(std::string_view path) const {
  const Json* const found = Find(all.get(), path);
  if (found == nullptr || !found->is_string()) return std::nullopt;
  return found->get_ref<const std::string&>();
}

std::vector<std::string> Claims::Texts(std::string_view path) const {
  const Json* const found = Find(all.get(), path);
  std::vector<std::string> texts;
  if (found == nullptr || found->is_object()) return texts;
  // To iterate over a single value yields that value.
  for (const Json& text : *found) {
    if (text.is_string()) texts.push_back(text.get_ref<const std::string&>());
  }
  return texts;
}

bool Claims::IsLeftOut(std::string_view path) const {
  if (path == "groups" && all->contains("hasgroups") && !all->contains("groups"))
    return all->at("hasgroups") != false;
  const auto elsewhere = all->find("_claim_names");
  if (elsewhere == all->end() || !elsewhere->is_object()) return false;
  for (const auto& claim : elsewhere->items()) {
    if (path == claim.key() || path.starts_with(claim.key() + ".")) return true;
  }
  return false;
}

StatusOr<std::string> VerifySignature(std::string_view token, const KeySet& keys,
                                      const std::vector<std::string>& algorithms) {
  QR_ASSIGN_OR_RETURN(const Parts parts, Split(token));
  QR_ASSIGN_OR_RETURN(const std::string header_text, DecodePart(parts.header, "header"));
  QR_ASSIGN_OR_RETURN(const Json header, ParseObject(header_text, "header"));
  if (header.contains("crit"))
    return InvalidArgument("the token demands extensions (`crit`), of which none is known");
  QR_ASSIGN_OR_RETURN(const Algorithm* const algorithm, ChooseAlgorithm(header, algorithms));
  QR_ASSIGN_OR_RETURN(const VerificationKey* const key, ChooseKey(header, *algorithm, keys));
  QR_ASSIGN_OR_RETURN(const std::string signature, DecodePart(parts.signature, "signature"));
  const bool fits = SignatureFits(*algorithm, *key, parts.signed_text, signature);
  ERR_clear_error();
  if (!fits) return InvalidArgument("the token's signature is not that of its issuer's key");
  return DecodePart(parts.payload, "payload");
}

StatusOr<Claims> Verify(std::string_view token, const KeySet& keys, const Expected& expected,
                        WallTime now) {
  QR_ASSIGN_OR_RETURN(const std::string payload, VerifySignature(token, keys, expected.algorithms));
  QR_ASSIGN_OR_RETURN(Json all, ParseObject(payload, "payload"));
  Claims claims;
  claims.all = std::make_shared<const Json>(std::move(all));
  QR_ASSIGN_OR_RETURN(claims.issuer, TextMember(*claims.all, "iss"));
  QR_RETURN_IF_ERROR(CheckParties(claims, expected));
  QR_ASSIGN_OR_RETURN(claims.expires, CheckTimes(*claims.all, now));
  QR_ASSIGN_OR_RETURN(claims.subject, TextMember(*claims.all, "sub"));
  claims.name = claims.Text(expected.name_claim).value_or("");
  if (claims.name.empty())
    return InvalidArgument("the token does not name its user: it has no text `",
                           expected.name_claim, "`");
  return claims;
}

}  // namespace quadraft::auth
