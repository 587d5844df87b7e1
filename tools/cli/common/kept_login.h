// The token that `quadraft login` got, in a file that only its owner can read:
// $XDG_CONFIG_HOME/quadraft/token, or that below ~/.config.
//
//   QR_RETURN_IF_ERROR(KeepLogin({.endpoints = {"tls://rdf.example.org:443"}, .token = token}));
//   KeptTokenFor("tls://rdf.example.org:443")      // The token.
//   KeptTokenFor("tls://elsewhere:443")            // "": nobody else gets to see it.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_KEPT_LOGIN_H_
#define QUADRAFT_TOOLS_CLI_COMMON_KEPT_LOGIN_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::cli {

struct KeptLogin {
  std::vector<std::string> endpoints;  // As ParseEndpoints has them.
  std::string token;
};

// In the place of what was kept before. FailedPrecondition: neither XDG_CONFIG_HOME nor HOME is
// set. Unavailable: it cannot be written.
Status KeepLogin(const KeptLogin& login);
// Empty: nothing is kept for that endpoint.
std::string KeptTokenFor(std::string_view endpoint);
// NotFound: nothing is kept.
Status ForgetLogin();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_KEPT_LOGIN_H_
