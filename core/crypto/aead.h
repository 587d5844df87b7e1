// Keys, key derivation and authenticated encryption, as thin wrappers over BoringSSL.
//
// The cipher is AES-256-GCM-SIV (RFC 8452). If a nonce is ever repeated, an observer learns only
// whether the two messages are equal. Keys are derived with HKDF-SHA256 (RFC 5869).
//
//   const crypto::Key key = crypto::Key::FromSecret(env.Secret(crypto::kKeyBytes));
//   const crypto::Aead aead(crypto::DeriveKey(key, salt, "quadraft example 1"));
//   const std::string box = aead.SealBox(env.Secret(crypto::kNonceBytes), "text", "its place");
//   const std::optional<std::string> text = aead.OpenBox(box, "its place");
//
// Nothing here draws random bytes, so the caller supplies keys, salts and nonces. All const methods
// may be called on several threads at once.
#ifndef QUADRAFT_CORE_CRYPTO_AEAD_H_
#define QUADRAFT_CORE_CRYPTO_AEAD_H_

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"

struct evp_aead_ctx_st;

namespace quadraft::crypto {

inline constexpr size_t kKeyBytes = 32;
inline constexpr size_t kNonceBytes = 12;
inline constexpr size_t kTagBytes = 16;
// A box is this much longer than its plain text.
inline constexpr size_t kBoxOverheadBytes = kNonceBytes + kTagBytes;

// Overwrites the string's whole buffer with zeros, and leaves the string empty.
void Wipe(std::string* secret);

// Compares in a time that depends only on the lengths.
bool EqualSecrets(std::string_view a, std::string_view b);

// A key of 256 bits. Each copy overwrites its bytes when it is destroyed.
class Key {
 public:
  // The key is all zeros until another is assigned to it.
  Key() = default;
  Key(const Key&) = default;
  Key& operator=(const Key&) = default;
  ~Key();

  // Returns InvalidArgument unless `bytes` has exactly kKeyBytes. The error omits the bytes.
  static StatusOr<Key> FromBytes(std::string_view bytes);
  // Takes the result of Env::Secret(kKeyBytes), and wipes it. Any other length is a crash.
  static Key FromSecret(std::string secret);

  // The view is valid for as long as this object is.
  std::string_view bytes() const { return {bytes_.data(), bytes_.size()}; }

  friend bool operator==(const Key& a, const Key& b) { return EqualSecrets(a.bytes(), b.bytes()); }

 private:
  std::array<char, kKeyBytes> bytes_{};
};

// Returns `bytes` bytes, at most 8,160, of HKDF-SHA256. Each use of a secret has its own `info`.
std::string Hkdf(std::string_view secret, std::string_view salt, std::string_view info,
                 size_t bytes);

// Returns the first kKeyBytes of the same function as a key.
Key DeriveKey(const Key& secret, std::string_view salt, std::string_view info);

// Returns the 32 bytes of HMAC-SHA256.
std::string KeyedHash(const Key& key, std::string_view message);

// AES-256-GCM-SIV under one key. A nonce must have kNonceBytes. The `associated` bytes are not
// stored, and a message opens only with the same ones, which binds it to its place.
class Aead {
 public:
  explicit Aead(const Key& key);
  Aead(const Aead&) = delete;
  Aead& operator=(const Aead&) = delete;
  ~Aead();

  // Appends the ciphertext and the tag to `out`, which the other arguments must not point into.
  void Seal(std::string_view nonce, std::string_view plain, std::string_view associated,
            std::string* out) const;

  // Appends the plain text to `out`. Returns false, and leaves `out` as it was, if the key, the
  // nonce, the associated bytes or any byte of `sealed` differ from those of Seal.
  [[nodiscard]] bool Open(std::string_view nonce, std::string_view sealed,
                          std::string_view associated, std::string* out) const;

  // A box is the nonce, the ciphertext and the tag, in this order.
  std::string SealBox(std::string_view nonce, std::string_view plain,
                      std::string_view associated) const;
  std::optional<std::string> OpenBox(std::string_view box, std::string_view associated) const;

 private:
  evp_aead_ctx_st* const context_;
};

}  // namespace quadraft::crypto

#endif  // QUADRAFT_CORE_CRYPTO_AEAD_H_
