// Tokens that another program signed and that say who somebody is: JSON Web Tokens (RFC 7519), as
// OpenID Connect and OAuth 2.0 issue them.
//
//   const Expected expected = {.issuer = "https://login.example.org", .audiences = {"quadraft"}};
//   const StatusOr<Claims> claims = Verify(token, keys, expected, env.clock().WallNow());
//   if (absl::IsNotFound(claims.status())) ...   // Fetch the issuer's keys anew and try again.
//   claims->name                              // "alice"
//   claims->Texts("realm_access.roles")       // {"reader", "editor"}
//
// What a token says about itself is not believed (RFC 8725): the operator's list decides about the
// algorithm, `keys` about the key, and nothing is read from the claims before the signature fits.
#ifndef QUADRAFT_CORE_AUTH_JWT_H_
#define QUADRAFT_CORE_AUTH_JWT_H_

#include <cstddef>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/auth/jwks.h"
#include "core/base/status.h"
#include "core/env/time.h"

namespace quadraft::auth {

inline constexpr size_t kTokenBytesMax = 32 << 10;
// How far the issuer's clock may be ahead of ours: for `nbf` and `iat`. `exp` has no leeway.
inline constexpr Duration kIssuerClockLeeway = seconds(60);

// All that can be verified: RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA.
std::vector<std::string> SignatureAlgorithms();

// What the operator says about the tokens of one issuer.
struct Expected {
  std::string issuer;                  // `iss` equals it, to the last slash.
  std::vector<std::string> audiences;  // `aud` has at least one of them.
  std::vector<std::string> algorithms = SignatureAlgorithms();  // No others are accepted.
  std::string name_claim = "sub";                               // A path: what names the user.
};

// What a verified token says. A path names a claim, or with dots one inside another, and gets the
// longest name that fits at each level: "https://example.org/roles" is a single claim.
struct Claims {
  std::string name;     // Of the user; never empty.
  std::string subject;  // `sub`; may be empty when another claim names the user.
  std::string issuer;
  WallTime expires;  // The first moment at which the token is no longer good.

  // The text at `path`; nullopt when there is none, or something else.
  std::optional<std::string> Text(std::string_view path) const;
  // The texts of the list at `path`, or the only one there. Whatever is not a text is left out.
  std::vector<std::string> Texts(std::string_view path) const;
  // Returns whether the issuer says that the claim at `path` has values which are not in the token:
  // by `_claim_names` (OpenID Connect Core 1.0, section 5.6.2), or by Entra ID's `hasgroups`.
  bool IsLeftOut(std::string_view path) const;

  std::shared_ptr<const nlohmann::json> all;  // An object; never null in what Verify returns.
};

// Verifies signature, issuer, audience and times of `token` (JWS compact form, RFC 7515).
//   NotFound         `keys` lacks the key that the token names. Anybody can send such a token, so
//                    the caller bounds how often it fetches the keys for this reason.
//   InvalidArgument  the token is refused, whatever the keys. The message says why and what is
//                    expected. It repeats nothing of the token, so it may be logged and sent.
StatusOr<Claims> Verify(std::string_view token, const KeySet& keys, const Expected& expected,
                        WallTime now);

// Verifies the signature alone and returns what was signed. The errors are those of Verify.
StatusOr<std::string> VerifySignature(std::string_view token, const KeySet& keys,
                                      const std::vector<std::string>& algorithms);

}  // namespace quadraft::auth

#endif  // QUADRAFT_CORE_AUTH_JWT_H_
