// Logging in with a token that another program has signed (core/auth/jwt.h): an identity provider, whose keys are fetched from it.
//
//   Issuer issuer(env, {.issuer = "https://login.example.org", .audiences = {"quadraft"}});
//   StatusOr<By> by = co_await issuer.Identify(token);
//
// The provider's document says where its keys are (OpenID Connect Discovery 1.0, section 4), unless the operator does. They are fetched
// when they are first needed, once an hour, and when a token names a key that is not known: at most once in kFetchPause. While the provider
// cannot be asked, the keys that are known go on to count. Loop only.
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
  std::string issuer;  // As `iss` of its tokens says. Empty: there is none.
  std::vector<std::string> audiences;
  std::vector<std::string> algorithms;  // None: all that can be verified.
  std::string keys;                     // URL of its JWKS; empty: as its document says.
  std::string name_claim = "sub", groups_claim = "groups";
  // How this cluster is known to it, for people who log in through it (browser_login.h).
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

  // Unauthenticated: the token is refused, and why. Unavailable: there are no keys to verify it with,
  // or it names an unknown key and the provider's keys cannot be fetched right now.
  Task<StatusOr<PrincipalPtr>> Identify(std::string token);
  // The same for a token whose audience is one of `audiences`, with all that it says.
  Task<StatusOr<auth::Claims>> Verify(std::string token, std::vector<std::string> audiences);
  auth::Principal PrincipalOf(const auth::Claims& claims) const;

  const IssuerOptions& options() const { return options_; }
  // A member of the provider's document: "authorization_endpoint". Unavailable: it cannot be had.
  Task<StatusOr<std::string>> Endpoint(std::string name);
  // What a login asks the provider to tell: "openid", and "profile", "email" and "groups" where its document lists them, because
  // providers refuse scopes that they do not know. IssuerOptions::scopes replaces those three.
  Task<StatusOr<std::string>> Scope();
  // Sends `request` to `url`; any answer of the provider is OK. Unavailable: there is none.
  Task<StatusOr<http::Response>> Ask(std::string url, http::Request request);

 private:
  Task<Status> FetchKeys();  // One at a time; others wait for it.
  Task<Status> FetchKeysOnce();
  Task<Status> FetchDocument();  // Unless it is here.
  // The body of an answer of 200. Unavailable: there is none.
  Task<StatusOr<std::string>> Fetch(std::string url);

  Env& env_;
  const IssuerOptions options_;
  std::optional<auth::KeySet> keys_;
  std::optional<MonotonicTime> fetched_at_;  // Or tried.
  Status last_fetch_;
  std::string document_;
  bool fetching_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_ISSUER_H_
