// One-time codes from an app on the user's phone, as the second thing that a login asks for:
// TOTP (RFC 6238) with SHA-1, six digits and thirty seconds, which every such app knows.
//
//   // The app scans it as a QR code.
//   const std::string uri = TotpUri("QuadRaft", "alice", secret);
//   const auto step = MatchTotp(secret, "287082", env.clock().WallNow());
//   // A code is good for one login, so the caller keeps its step.
//   if (!step || *step <= last_step) refuse;
//   last_step = *step;
//
// `secret` is 20 random bytes that the caller draws and keeps. The app shows and reads it as base32
// (encoding.h). Codes are easily guessed by trying, so the caller has to bound how often it asks.
#ifndef QUADRAFT_CORE_AUTH_TOTP_H_
#define QUADRAFT_CORE_AUTH_TOTP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/env/time.h"

namespace quadraft::auth {

inline constexpr int kTotpDigits = 6;
inline constexpr int kTotpStepS = 30;
inline constexpr int kTotpLeewaySteps = 1;  // Before and after the present one: clocks differ.

// The number of whole steps since 1970 at `time`.
int64_t TotpStepAt(WallTime time);

// The code of one step: "287082".
std::string TotpCode(std::string_view secret, int64_t step);

// The step that `code` belongs to, among the present one and its neighbours; nullopt when it
// belongs to none. An empty secret has no codes. How long it takes does not depend on the code's
// digits.
std::optional<int64_t> MatchTotp(std::string_view secret, std::string_view code, WallTime now);

// "otpauth://totp/QuadRaft:alice?secret=...". The app shows both names, and `issuer` has no colon.
std::string TotpUri(std::string_view issuer, std::string_view account, std::string_view secret);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_TOTP_H_
