// What must hold for any bytes. As a token they are refused, except for the very token that the
// key's owner makes of the same header and payload. As the claims of a good token they never crash,
// and what is accepted has a name and a time to come.
#include <algorithm>
#include <cstdint>
#include <string>

#include "core/auth/encoding.h"
#include "core/auth/jwt.h"
#include "core/auth/testing/signing_key.h"
#include "core/base/check.h"

namespace quadraft::auth {
namespace {

constexpr WallTime kNow = {.unix_us = 1'900'000'000'000'000};

struct Issuer {
  SigningKey key = SigningKey(KeyType::kEd25519, "fuzz");
  KeySet keys = KeySet::Parse(KeySetOf({&key})).value();
  Expected expected = {.issuer = "https://login.example.org", .audiences = {"quadraft"}};
};

void CheckToken(const Issuer& issuer, std::string_view token) {
  const auto payload = VerifySignature(token, issuer.keys, issuer.expected.algorithms);
  if (!payload.ok()) return;
  const auto header = DecodeBase64Url(token.substr(0, token.find('.')));
  QR_CHECK(issuer.key.Sign("EdDSA", header.value(), *payload) == token) << "a forged token";
}

void CheckClaims(const Issuer& issuer, std::string_view payload) {
  const std::string token = issuer.key.Sign("EdDSA", R"({"alg":"EdDSA"})", payload);
  if (token.size() > kTokenBytesMax) return;
  const auto read = VerifySignature(token, issuer.keys, issuer.expected.algorithms);
  QR_CHECK(read.ok() && *read == payload) << ToString(read.status());
  const auto claims = Verify(token, issuer.keys, issuer.expected, kNow);
  if (!claims.ok()) return;
  QR_CHECK(!claims->name.empty() && claims->expires > kNow) << claims->expires.unix_us;
  QR_CHECK(claims->issuer == issuer.expected.issuer) << claims->issuer;
  // Any text is a path, too.
  for (size_t at = 0; at < payload.size(); at += 7) {
    const std::string_view path = payload.substr(at, 12);
    const auto text = claims->Text(path);
    const auto texts = claims->Texts(path);
    if (text) QR_CHECK(texts.size() == 1 && texts[0] == *text) << path;
  }
}

}  // namespace
}  // namespace quadraft::auth

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const quadraft::auth::Issuer issuer;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  quadraft::auth::CheckToken(issuer, bytes);
  quadraft::auth::CheckClaims(issuer, bytes);
  return 0;
}
