// The key of an issuer that exists in tests only.
//
//   const SigningKey key(KeyType::kEd25519, "k1");
//   const KeySet keys = KeySet::Parse(KeySetOf({&key})).value();
//   const std::string token =
//       key.Sign("EdDSA", R"({"alg":"EdDSA","kid":"k1"})", R"({"sub":"alice"})");
#ifndef QUADRAFT_CORE_AUTH_TESTING_SIGNING_KEY_H_
#define QUADRAFT_CORE_AUTH_TESTING_SIGNING_KEY_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/jwks.h"

namespace quadraft::auth {

class SigningKey {
 public:
  // Equal for the same type and id, except that an RSA key is always a new one.
  SigningKey(KeyType type, std::string id);

  // The public key as a JWK without its braces: `"kid":"k1","kty":"OKP",...`.
  const std::string& jwk() const { return jwk_; }
  // A token. `algorithm` is how it is signed; `header` may claim something else.
  std::string Sign(std::string_view algorithm, std::string_view header,
                   std::string_view payload) const;

 private:
  KeyType type_;
  std::shared_ptr<evp_pkey_st> key_;
  std::string jwk_;
};

// The JWK Set of these keys.
std::string KeySetOf(const std::vector<const SigningKey*>& keys);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_TESTING_SIGNING_KEY_H_
