#include "core/auth/totp.h"

#include <openssl/digest.h>
#include <openssl/hmac.h>
#include <openssl/mem.h>
#include <openssl/sha.h>

#include "core/auth/encoding.h"
#include "core/base/bytes.h"
#include "core/base/check.h"
#include "core/base/strings.h"

namespace quadraft::auth {
namespace {

constexpr uint32_t kCodes = 1'000'000;  // How many there are with kTotpDigits digits.

std::string PercentEncoded(std::string_view text) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
  constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    if (kPlain.find(c) != std::string_view::npos) {
      out.push_back(c);
    } else {
      const auto byte = static_cast<uint8_t>(c);
      StrAppend(&out, '%', kHex[byte >> 4], kHex[byte & 15]);
    }
  }
  return out;
}

}  // namespace

int64_t TotpStepAt(WallTime time) { return time.unix_us / 1'000'000 / kTotpStepS; }

// RFC 4226, section 5.3.
std::string TotpCode(std::string_view secret, int64_t step) {
  std::string counter;
  PutBigEndian64(&counter, static_cast<uint64_t>(step));
  uint8_t mac[SHA_DIGEST_LENGTH];
  unsigned size = 0;
  QR_CHECK(HMAC(EVP_sha1(), secret.data(), secret.size(),
                reinterpret_cast<const uint8_t*>(counter.data()), counter.size(), mac,
                &size) != nullptr);
  const uint8_t* const from = mac + (mac[SHA_DIGEST_LENGTH - 1] & 15);
  const uint32_t number = (from[0] & 127u) << 24 | from[1] << 16 | from[2] << 8 | from[3];
  const std::string digits = StrCat(number % kCodes);
  return std::string(kTotpDigits - digits.size(), '0') + digits;
}

std::optional<int64_t> MatchTotp(std::string_view secret, std::string_view code, WallTime now) {
  if (secret.empty() || code.size() != kTotpDigits) return std::nullopt;
  const int64_t present = TotpStepAt(now);
  std::optional<int64_t> match;
  // All steps are looked at, and the latest counts: a code that two of them share is good only
  // once.
  for (int64_t step = present - kTotpLeewaySteps; step <= present + kTotpLeewaySteps; ++step) {
    if (CRYPTO_memcmp(TotpCode(secret, step).data(), code.data(), kTotpDigits) == 0) match = step;
  }
  return match;
}

std::string TotpUri(std::string_view issuer, std::string_view account, std::string_view secret) {
  const std::string by = PercentEncoded(issuer);
  return StrCat("otpauth://totp/", by, ":", PercentEncoded(account),
                "?secret=", EncodeBase32(secret), "&issuer=", by,
                "&algorithm=SHA1&digits=", kTotpDigits, "&period=", kTotpStepS);
}

}  // namespace quadraft::auth
