// What is kept of passwords and tokens, and how one that is shown is compared with it. The secrets
// themselves are kept nowhere.
//
//   const std::string kept = HashPassword("open sesame", sixteen_random_bytes);
//   // -> "$argon2id$v=19$m=19456,t=2,p=1$..."
//   PasswordFits("open sesame", kept)
#ifndef QUADRAFT_CORE_AUTH_SECRETS_H_
#define QUADRAFT_CORE_AUTH_SECRETS_H_

#include <optional>
#include <string>
#include <string_view>

namespace quadraft::auth {

// Argon2id (RFC 9106) takes this much memory and some 20 ms: off the loop, a few at a time.
inline constexpr size_t kHashMemoryBytes = 19u << 20;
inline constexpr size_t kSaltBytes = 16;
inline constexpr size_t kPasswordBytesMin = 8, kPasswordBytesMax = 1024;
std::string HashPassword(std::string_view password, std::string_view salt);
bool PasswordFits(std::string_view password, const std::string& kept);

std::string Sha256Hex(std::string_view bytes);
std::string HmacSha256(std::string_view key, std::string_view bytes);  // 32 bytes.
// Takes as long whether they begin alike or not.
bool SameSecret(std::string_view a, std::string_view b);

// "qr_NAME_SECRET". The name finds what is kept of it.
inline constexpr std::string_view kTokenPrefix = "qr_";
inline constexpr size_t kTokenSecretBytes = 32;
std::string MakeToken(std::string_view name, std::string_view random_bytes);
// nullopt: it is none of ours.
std::optional<std::string_view> NameOfToken(std::string_view token);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_SECRETS_H_
