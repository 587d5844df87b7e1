#include "core/auth/testing/signing_key.h"

#include <openssl/bn.h>
#include <openssl/ec.h>
#include <openssl/ec_key.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/nid.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>

#include <utility>

#include "core/auth/encoding.h"
#include "core/base/check.h"

namespace quadraft::auth {
namespace {

const uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

std::string Padded(const BIGNUM* number, size_t size) {
  std::string bytes(size, '\0');
  QR_CHECK(BN_bn2bin_padded(reinterpret_cast<uint8_t*>(bytes.data()), size, number) == 1);
  return bytes;
}

std::string Member(std::string_view name, std::string_view bytes) {
  return StrCat(",\"", name, "\":\"", EncodeBase64Url(bytes), "\"");
}

struct TestCurve {
  int nid;
  std::string_view name;
  size_t coordinate_bytes;
};

TestCurve CurveOf(KeyType type) {
  if (type == KeyType::kP256) return {NID_X9_62_prime256v1, "P-256", 32};
  if (type == KeyType::kP384) return {NID_secp384r1, "P-384", 48};
  return {NID_secp521r1, "P-521", 66};
}

size_t CoordinateBytes(KeyType type) { return CurveOf(type).coordinate_bytes; }

std::string MakeRsa(EVP_PKEY* key) {
  const bssl::UniquePtr<RSA> rsa(RSA_new());
  const bssl::UniquePtr<BIGNUM> e(BN_new());
  QR_CHECK(BN_set_word(e.get(), RSA_F4) == 1);
  QR_CHECK(RSA_generate_key_ex(rsa.get(), kRsaBitsMin, e.get(), nullptr) == 1);
  QR_CHECK(EVP_PKEY_set1_RSA(key, rsa.get()) == 1);
  return StrCat("\"kty\":\"RSA\"", Member("n", Padded(RSA_get0_n(rsa.get()), kRsaBitsMin / 8)),
                Member("e", Padded(e.get(), 3)));
}

std::string MakeCurve(EVP_PKEY* key, KeyType type, std::string_view id) {
  const bssl::UniquePtr<EC_GROUP> group(EC_GROUP_new_by_curve_name(CurveOf(type).nid));
  const bssl::UniquePtr<EC_KEY> point(EC_KEY_derive_from_secret(group.get(), Bytes(id), id.size()));
  QR_CHECK(EVP_PKEY_set1_EC_KEY(key, point.get()) == 1);
  const bssl::UniquePtr<BIGNUM> x(BN_new()), y(BN_new());
  QR_CHECK(EC_POINT_get_affine_coordinates_GFp(group.get(), EC_KEY_get0_public_key(point.get()),
                                               x.get(), y.get(), nullptr) == 1);
  return StrCat("\"kty\":\"EC\",\"crv\":\"", CurveOf(type).name, "\"",
                Member("x", Padded(x.get(), CoordinateBytes(type))),
                Member("y", Padded(y.get(), CoordinateBytes(type))));
}

std::string MakeEd25519(std::shared_ptr<EVP_PKEY>* key, std::string_view id) {
  uint8_t seed[SHA256_DIGEST_LENGTH];
  SHA256(Bytes(id), id.size(), seed);
  key->reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed, sizeof(seed)),
             EVP_PKEY_free);
  std::string x(32, '\0');
  size_t size = x.size();
  QR_CHECK(EVP_PKEY_get_raw_public_key(key->get(), reinterpret_cast<uint8_t*>(x.data()), &size) ==
           1);
  return StrCat(R"("kty":"OKP","crv":"Ed25519")", Member("x", x));
}

const EVP_MD* DigestOf(std::string_view algorithm) {
  if (algorithm.ends_with("256")) return EVP_sha256();
  if (algorithm.ends_with("384")) return EVP_sha384();
  return algorithm.ends_with("512") ? EVP_sha512() : nullptr;
}

// BoringSSL signs in DER, a token has both numbers in their full length.
std::string WithoutDer(std::string_view der, KeyType type) {
  const bssl::UniquePtr<ECDSA_SIG> numbers(ECDSA_SIG_from_bytes(Bytes(der), der.size()));
  QR_CHECK(numbers != nullptr);
  return Padded(numbers->r, CoordinateBytes(type)) + Padded(numbers->s, CoordinateBytes(type));
}

}  // namespace

SigningKey::SigningKey(KeyType type, std::string id)
    : type_(type), key_(EVP_PKEY_new(), EVP_PKEY_free) {
  std::string members;
  if (type == KeyType::kRsa) {
    members = MakeRsa(key_.get());
  } else if (type == KeyType::kEd25519) {
    members = MakeEd25519(&key_, id);
  } else {
    members = MakeCurve(key_.get(), type, id);
  }
  jwk_ = StrCat("\"kid\":\"", id, "\",", members);
}

std::string SigningKey::Sign(std::string_view algorithm, std::string_view header,
                             std::string_view payload) const {
  const std::string text = StrCat(EncodeBase64Url(header), ".", EncodeBase64Url(payload));
  bssl::ScopedEVP_MD_CTX context;
  EVP_PKEY_CTX* padding = nullptr;
  QR_CHECK(EVP_DigestSignInit(context.get(), &padding, DigestOf(algorithm), nullptr, key_.get()) ==
           1);
  if (algorithm.starts_with("PS")) {
    QR_CHECK(EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING) == 1);
    QR_CHECK(EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, -1) == 1);
  }
  std::string signature(kRsaBitsMin / 8, '\0');
  size_t size = signature.size();
  QR_CHECK(EVP_DigestSign(context.get(), reinterpret_cast<uint8_t*>(signature.data()), &size,
                          Bytes(text), text.size()) == 1);
  signature.resize(size);
  if (algorithm.starts_with("ES")) signature = WithoutDer(signature, type_);
  return StrCat(text, ".", EncodeBase64Url(signature));
}

std::string KeySetOf(const std::vector<const SigningKey*>& keys) {
  std::string text;
  for (const SigningKey* const key : keys)
    StrAppend(&text, text.empty() ? "{" : ",{", key->jwk(), "}");
  return StrCat("{\"keys\":[", text, "]}");
}

}  // namespace quadraft::auth
