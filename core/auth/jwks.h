// The public keys of an issuer of tokens, as it publishes them: a JWK Set (RFC 7517).
//
//   QR_ASSIGN_OR_RETURN(const KeySet keys, KeySet::Parse(document));
//   for (const std::string& why : keys.skipped()) Log(why);
//   QR_ASSIGN_OR_RETURN(const Claims claims, Verify(token, keys, expected, now));   // jwt.h
//
// An issuer may add keys of a kind that is unknown here, so one that cannot be used is skipped and
// the others still serve (RFC 7517, section 5). A set is a value: copies share the keys.
#ifndef QUADRAFT_CORE_AUTH_JWKS_H_
#define QUADRAFT_CORE_AUTH_JWKS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

struct evp_pkey_st;  // BoringSSL's EVP_PKEY.

namespace quadraft::auth {

inline constexpr size_t kKeySetBytesMax = 256 << 10;
inline constexpr size_t kKeySetKeysMax = 100;
inline constexpr unsigned kRsaBitsMin = 2048;  // RFC 7518, section 3.3.
inline constexpr unsigned kRsaBitsMax = 8192;  // Longer ones take long to verify.

enum class KeyType : uint8_t { kRsa, kP256, kP384, kEd25519, kP521 };

struct VerificationKey {
  std::string id;  // `kid`; empty: it has none.
  // `alg`, the only one that the key may be used with; empty: any that fits.
  std::string algorithm;
  KeyType type = KeyType::kRsa;
  std::shared_ptr<evp_pkey_st> key;
};

class KeySet {
 public:
  // InvalidArgument says where the document is no JWK Set. ResourceExhausted: it exceeds a limit
  // above.
  static StatusOr<KeySet> Parse(std::string_view json);

  const std::vector<VerificationKey>& keys() const { return keys_; }
  // Why each of the other keys cannot be used, for the log: "keys[2]: ...".
  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  std::vector<VerificationKey> keys_;
  std::vector<std::string> skipped_;
};

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_JWKS_H_
