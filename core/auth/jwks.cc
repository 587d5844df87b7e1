#include "core/auth/jwks.h"

#include <openssl/bn.h>
#include <openssl/ec_key.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/nid.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/auth/encoding.h"
#include "core/auth/json_member.h"

namespace quadraft::auth {
namespace {

using Number = bssl::UniquePtr<BIGNUM>;

const uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

Number ToNumber(std::string_view bytes) {
  return Number(BN_bin2bn(Bytes(bytes), bytes.size(), nullptr));
}

StatusOr<std::string> BytesMember(const Json& jwk, std::string_view name) {
  QR_ASSIGN_OR_RETURN(const std::string text, TextMember(jwk, name));
  std::optional<std::string> bytes = DecodeBase64Url(text);
  if (!bytes || bytes->empty()) return InvalidArgument("its `", name, "` has to be base64url");
  return *std::move(bytes);
}

StatusOr<std::string> BytesMember(const Json& jwk, std::string_view name, size_t size) {
  QR_ASSIGN_OR_RETURN(std::string bytes, BytesMember(jwk, name));
  if (bytes.size() != size)
    return InvalidArgument("its `", name, "` has ", bytes.size(), " bytes instead of ", size);
  return bytes;
}

// RFC 7518, section 6.3.
StatusOr<bssl::UniquePtr<EVP_PKEY>> ReadRsa(const Json& jwk) {
  QR_ASSIGN_OR_RETURN(const std::string modulus, BytesMember(jwk, "n"));
  QR_ASSIGN_OR_RETURN(const std::string exponent, BytesMember(jwk, "e"));
  Number n = ToNumber(modulus), e = ToNumber(exponent);
  const unsigned bits = BN_num_bits(n.get());
  if (bits < kRsaBitsMin || bits > kRsaBitsMax)
    return InvalidArgument("RSA keys have ", kRsaBitsMin, " to ", kRsaBitsMax, " bits, not ", bits);
  const bssl::UniquePtr<RSA> rsa(RSA_new());
  // The key owns the numbers from here on.
  if (RSA_set0_key(rsa.get(), n.get(), e.get(), nullptr) == 1) {
    static_cast<void>(n.release());
    static_cast<void>(e.release());
  }
  bssl::UniquePtr<EVP_PKEY> key(EVP_PKEY_new());
  if (RSA_check_key(rsa.get()) != 1 || EVP_PKEY_set1_RSA(key.get(), rsa.get()) != 1)
    return InvalidArgument("its `n` and `e` are not an RSA key");
  return key;
}

// RFC 7518, section 6.2: coordinates have the full length, with leading zeros.
StatusOr<bssl::UniquePtr<EVP_PKEY>> ReadCurve(const Json& jwk, int curve, size_t size) {
  QR_ASSIGN_OR_RETURN(const std::string x, BytesMember(jwk, "x", size));
  QR_ASSIGN_OR_RETURN(const std::string y, BytesMember(jwk, "y", size));
  const bssl::UniquePtr<EC_KEY> point(EC_KEY_new_by_curve_name(curve));
  bssl::UniquePtr<EVP_PKEY> key(EVP_PKEY_new());
  if (EC_KEY_set_public_key_affine_coordinates(point.get(), ToNumber(x).get(), ToNumber(y).get()) !=
          1 ||
      EVP_PKEY_set1_EC_KEY(key.get(), point.get()) != 1)
    return InvalidArgument("its `x` and `y` are not a point on the curve");
  return key;
}

// RFC 8037, section 2.
StatusOr<bssl::UniquePtr<EVP_PKEY>> ReadEd25519(const Json& jwk) {
  QR_ASSIGN_OR_RETURN(const std::string x, BytesMember(jwk, "x", 32));
  return bssl::UniquePtr<EVP_PKEY>(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, Bytes(x), x.size()));
}

StatusOr<KeyType> TypeOf(const Json& jwk) {
  QR_ASSIGN_OR_RETURN(const std::string type, TextMember(jwk, "kty"));
  QR_ASSIGN_OR_RETURN(const std::string curve, TextMember(jwk, "crv"));
  if (type == "RSA") return KeyType::kRsa;
  if (type == "EC" && curve == "P-256") return KeyType::kP256;
  if (type == "EC" && curve == "P-384") return KeyType::kP384;
  if (type == "EC" && curve == "P-521") return KeyType::kP521;
  if (type == "OKP" && curve == "Ed25519") return KeyType::kEd25519;
  return InvalidArgument(
      "only RSA, EC P-256, EC P-384, EC P-521 and OKP Ed25519 are known (`kty`, `crv`)");
}

StatusOr<bssl::UniquePtr<EVP_PKEY>> ReadPublicKey(const Json& jwk, KeyType type) {
  switch (type) {
    case KeyType::kRsa:
      return ReadRsa(jwk);
    case KeyType::kP256:
      return ReadCurve(jwk, NID_X9_62_prime256v1, 32);
    case KeyType::kP384:
      return ReadCurve(jwk, NID_secp384r1, 48);
    case KeyType::kP521:
      return ReadCurve(jwk, NID_secp521r1, 66);
    case KeyType::kEd25519:
      return ReadEd25519(jwk);
  }
  return Internal("the key type is not supported");
}

StatusOr<VerificationKey> ReadKey(const Json& jwk) {
  VerificationKey key;
  QR_ASSIGN_OR_RETURN(key.type, TypeOf(jwk));
  QR_ASSIGN_OR_RETURN(key.id, TextMember(jwk, "kid"));
  QR_ASSIGN_OR_RETURN(key.algorithm, TextMember(jwk, "alg"));
  QR_ASSIGN_OR_RETURN(const std::string use, TextMember(jwk, "use"));
  if (!use.empty() && use != "sig") return InvalidArgument("its `use` is not sig");
  const auto operations = jwk.find("key_ops");
  if (operations != jwk.end() &&
      std::find(operations->begin(), operations->end(), "verify") == operations->end())
    return InvalidArgument("its `key_ops` do not include verify");
  QR_ASSIGN_OR_RETURN(bssl::UniquePtr<EVP_PKEY> read, ReadPublicKey(jwk, key.type));
  key.key = std::shared_ptr<EVP_PKEY>(std::move(read));
  return key;
}

}  // namespace

StatusOr<KeySet> KeySet::Parse(std::string_view json) {
  if (json.size() > kKeySetBytesMax)
    return ResourceExhausted("a key set has at most ", kKeySetBytesMax, " bytes, not ",
                             json.size());
  QR_ASSIGN_OR_RETURN(const Json document, rdf::jsonld::ParseJson(json));
  const auto jwks = document.is_object() ? document.find("keys") : document.end();
  if (jwks == document.end() || !jwks->is_array())
    return InvalidArgument("a key set is a JSON object with a list `keys` (RFC 7517, section 5)");
  if (jwks->size() > kKeySetKeysMax)
    return ResourceExhausted("a key set has at most ", kKeySetKeysMax, " keys, not ", jwks->size());
  KeySet set;
  for (size_t i = 0; i < jwks->size(); ++i) {
    const std::string where = StrCat("keys[", i, "]");
    if (!(*jwks)[i].is_object()) return InvalidArgument(where, " is not a JSON object");
    StatusOr<VerificationKey> key = ReadKey((*jwks)[i]);
    if (key.ok()) {
      set.keys_.push_back(*std::move(key));
    } else {
      set.skipped_.push_back(StrCat(where, ": ", key.status().message()));
    }
  }
  ERR_clear_error();  // Of keys that were skipped.
  return set;
}

}  // namespace quadraft::auth
