// Verifies logins by tokens that an identity provider has signed (core/auth/jwt.h), with keys that
// it fetches from the provider.
//
//   Issuer issuer(env, {.issuer = "https://login.example.org", .audiences = {"quadraft"}});
//   StatusOr<PrincipalPtr> by = co_await issuer.Identify(token);
//
// The provider's discovery document says where its keys are (OpenID Connect Discovery 1.0, section
// 4), unless the operator sets their URL. The keys are fetched when they are first needed, once an
// hour, and when a token names an unknown key, but at most once per kFetchPause. While the provider
// is unreachable, the known keys stay valid. Use this on the event loop only.
#ifndef QUADRAFT_NODE_AUTH_ISSUER_H_
#define QUADRAFT_NODE_AUTH_ISSUER_H_

#include <optional>
#include <string>
#include <vector>

#include "core/auth/jwks.h"
#include "core/auth/jwt.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/auth/access.h"

namespace quadraft::node {

struct IssuerOptions {
  // The `iss` claim of the provider's tokens, or empty if there is no provider.
  std::string issuer;
  std::vector<std::string> audiences;
  // If this is empty, every supported algorithm is accepted.
  std::vector<std::string> algorithms;
  // The URL of the provider's JWKS. If it is empty, the discovery document gives the URL.
  std::string keys;
  std::string name_claim = "sub", groups_claim = "groups";
  // This cluster's credentials at the provider, for users who log in through it (browser_login.h).
  std::string client, client_secret;
  // The scopes that a login asks for besides "openid". If it is empty, Issuer::Scope chooses them.
  std::vector<std::string> scopes;
};

class Issuer {
 public:
  static constexpr Duration kFetchPause = seconds(10), kKeysAge = std::chrono::hours(1);
  static constexpr Duration kFetchTimeout = seconds(10);
  static constexpr size_t kDocumentBytesMax = 1u << 20;

  Issuer(Env& env, IssuerOptions options);

  // Returns Unauthenticated, with the reason, if the token is refused. Returns Unavailable if there
  // are no keys to verify it with, or if it names an unknown key and the provider's keys cannot be
  // fetched right now.
  Task<StatusOr<PrincipalPtr>> Identify(std::string token);
  // Like Identify, but accepts a token for one of `audiences` and returns all of its claims.
  Task<StatusOr<auth::Claims>> Verify(std::string token, std::vector<std::string> audiences);
  auth::Principal PrincipalOf(const auth::Claims& claims) const;

  const IssuerOptions& options() const { return options_; }
  // Returns a member of the discovery document, such as "authorization_endpoint", or Unavailable if
  // it cannot be had.
  Task<StatusOr<std::string>> Endpoint(std::string name);
  // Returns the scopes that a login requests: "openid", and those of "profile", "email" and
  // "groups" that the discovery document lists, because providers refuse scopes that they do not
  // know. IssuerOptions::scopes replaces those three.
  Task<StatusOr<std::string>> Scope();
  // Sends `request` to `url` and returns the response, whatever its HTTP status. Returns
  // Unavailable if there is no response.
  Task<StatusOr<http::Response>> Ask(std::string url, http::Request request);

 private:
  // Only one fetch runs at a time, and other callers wait for it.
  Task<Status> FetchKeys();
  Task<Status> FetchKeysOnce();
  // Fetches the discovery document unless it is cached.
  Task<Status> FetchDocument();
  // Returns the body of a 200 response, or Unavailable if there is none.
  Task<StatusOr<std::string>> Fetch(std::string url);

  Env& env_;
  const IssuerOptions options_;
  std::optional<auth::KeySet> keys_;
  // The time of the last fetch, whether it succeeded or not.
  std::optional<MonotonicTime> fetched_at_;
  Status last_fetch_;
  std::string document_;
  bool fetching_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ISSUER_H_
