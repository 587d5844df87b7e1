#include "core/crypto/aead.h"

#include <openssl/aead.h>
#include <openssl/digest.h>
#include <openssl/err.h>
#include <openssl/hkdf.h>
#include <openssl/hmac.h>
#include <openssl/mem.h>
#include <openssl/sha.h>

#include <algorithm>
#include <cstdint>

#include "core/base/check.h"

namespace quadraft::crypto {
namespace {

const uint8_t* Bytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

uint8_t* BytesAt(std::string* text, size_t offset) {
  return reinterpret_cast<uint8_t*>(text->data()) + offset;
}

}  // namespace

void Wipe(std::string* secret) {
  secret->resize(secret->capacity());
  OPENSSL_cleanse(secret->data(), secret->size());
  secret->clear();
}

bool EqualSecrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

Key::~Key() { OPENSSL_cleanse(bytes_.data(), bytes_.size()); }

StatusOr<Key> Key::FromBytes(std::string_view bytes) {
  if (bytes.size() != kKeyBytes) {
    return InvalidArgument("a key has ", kKeyBytes, " bytes, but this one has ", bytes.size());
  }
  Key key;
  std::copy(bytes.begin(), bytes.end(), key.bytes_.begin());
  return key;
}

Key Key::FromSecret(std::string secret) {
  const StatusOr<Key> key = FromBytes(secret);
  Wipe(&secret);
  QR_CHECK(key.ok()) << key.status();
  return *key;
}

std::string Hkdf(std::string_view secret, std::string_view salt, std::string_view info,
                 size_t bytes) {
  std::string out(bytes, '\0');
  const int derived = HKDF(BytesAt(&out, 0), bytes, EVP_sha256(), Bytes(secret), secret.size(),
                           Bytes(salt), salt.size(), Bytes(info), info.size());
  QR_CHECK(derived == 1) << "HKDF cannot give " << bytes << " bytes";
  return out;
}

Key DeriveKey(const Key& secret, std::string_view salt, std::string_view info) {
  return Key::FromSecret(Hkdf(secret.bytes(), salt, info, kKeyBytes));
}

std::string KeyedHash(const Key& key, std::string_view message) {
  std::string out(SHA256_DIGEST_LENGTH, '\0');
  unsigned length = 0;
  const uint8_t* const hashed = HMAC(EVP_sha256(), key.bytes().data(), kKeyBytes, Bytes(message),
                                     message.size(), BytesAt(&out, 0), &length);
  QR_CHECK(hashed != nullptr && length == out.size());
  return out;
}

Aead::Aead(const Key& key)
    : context_(
          EVP_AEAD_CTX_new(EVP_aead_aes_256_gcm_siv(), Bytes(key.bytes()), kKeyBytes, kTagBytes)) {
  QR_CHECK(context_ != nullptr);
}

// BoringSSL overwrites the memory that it frees.
Aead::~Aead() { EVP_AEAD_CTX_free(context_); }

void Aead::Seal(std::string_view nonce, std::string_view plain, std::string_view associated,
                std::string* out) const {
  const size_t begin = out->size(), room = plain.size() + kTagBytes;
  out->resize(begin + room);
  size_t length = 0;
  const int sealed =
      EVP_AEAD_CTX_seal(context_, BytesAt(out, begin), &length, room, Bytes(nonce), nonce.size(),
                        Bytes(plain), plain.size(), Bytes(associated), associated.size());
  QR_CHECK(sealed == 1 && length == room) << "a nonce of " << nonce.size() << " bytes";
}

bool Aead::Open(std::string_view nonce, std::string_view sealed, std::string_view associated,
                std::string* out) const {
  if (nonce.size() != kNonceBytes || sealed.size() < kTagBytes) return false;
  const size_t begin = out->size(), room = sealed.size() - kTagBytes;
  out->resize(begin + room);
  size_t length = 0;
  if (EVP_AEAD_CTX_open(context_, BytesAt(out, begin), &length, room, Bytes(nonce), nonce.size(),
                        Bytes(sealed), sealed.size(), Bytes(associated), associated.size()) == 1) {
    return true;
  }
  // A later TLS call on this thread would otherwise report this error as its own.
  ERR_clear_error();
  out->resize(begin);
  return false;
}

std::string Aead::SealBox(std::string_view nonce, std::string_view plain,
                          std::string_view associated) const {
  std::string box;
  box.reserve(plain.size() + kBoxOverheadBytes);
  box.append(nonce);
  Seal(nonce, plain, associated, &box);
  return box;
}

std::optional<std::string> Aead::OpenBox(std::string_view box, std::string_view associated) const {
  std::string plain;
  if (box.size() < kBoxOverheadBytes ||
      !Open(box.substr(0, kNonceBytes), box.substr(kNonceBytes), associated, &plain)) {
    return std::nullopt;
  }
  return plain;
}

}  // namespace quadraft::crypto
