// What must hold for any bytes that claim to be an issuer's keys: no crash, no more keys than the
// limit, and whatever the keys are, a signature that nobody made fits none of them.
#include <cstdint>
#include <string>

#include "core/auth/encoding.h"
#include "core/auth/jwt.h"
#include "core/base/check.h"

namespace quadraft::auth {
namespace {

size_t SignatureBytes(std::string_view algorithm) {
  if (algorithm.starts_with("RS") || algorithm.starts_with("PS")) return kRsaBitsMin / 8;
  if (algorithm == "ES512") return 132;
  return algorithm == "ES384" ? 96 : 64;
}

void CheckOne(std::string_view json) {
  const auto set = KeySet::Parse(json);
  if (!set.ok()) return;
  QR_CHECK(set->keys().size() + set->skipped().size() <= kKeySetKeysMax);
  // The token names no key, so one of the seeds' single keys is asked.
  for (const std::string& algorithm : SignatureAlgorithms()) {
    const std::string header = EncodeBase64Url(StrCat(R"({"alg":")", algorithm, "\"}"));
    const std::string signature = EncodeBase64Url(std::string(SignatureBytes(algorithm), '*'));
    const auto payload = VerifySignature(StrCat(header, ".e30.", signature), *set, {algorithm});
    QR_CHECK(!payload.ok()) << algorithm;
  }
}

}  // namespace
}  // namespace quadraft::auth

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quadraft::auth::CheckOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
