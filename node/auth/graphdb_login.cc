#include "node/auth/graphdb_login.h"

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "net/http/percent.h"
#include "node/base/small_json.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kGraphDbLoginPath = "/rest/login", kGraphDbLoginOfName = "/rest/login/";

}  // namespace

bool IsGraphDbLogin(std::string_view path) {
  return path == kGraphDbLoginPath || path.starts_with(kGraphDbLoginOfName);
}

StatusOr<GraphDbCredentials> CredentialsOfGraphDbLogin(const http::Request& request) {
  GraphDbCredentials shown;
  if (request.path == kGraphDbLoginPath) {
    QR_ASSIGN_OR_RETURN(const nlohmann::json body, ReadSmallObject(request.body));
    shown = {TextIn(body, "username"), TextIn(body, "password")};
  } else {
    QR_ASSIGN_OR_RETURN(shown.user,
                        http::PercentDecode(request.path.substr(kGraphDbLoginOfName.size())));
    shown.password = http::Find(request.headers, "x-graphdb-password");
  }
  if (!shown.user.empty() && !shown.password.empty()) return shown;
  return InvalidArgument(
      R"(the login lacks a name or a password; send {"username": "...", "password": "..."} to )",
      kGraphDbLoginPath, ", or the header X-GraphDB-Password to ", kGraphDbLoginOfName, "NAME");
}

std::string_view GraphDbTokenOf(const http::Request& request) {
  const std::string_view shown = http::Find(request.headers, "authorization");
  if (!absl::StartsWithIgnoreCase(Absl(shown), Absl(kGraphDbScheme))) return {};
  return shown.substr(kGraphDbScheme.size());
}

http::Response GraphDbUserResponse(const PrincipalPtr& by, Access& access) {
  nlohmann::json authorities = nlohmann::json::array({"ROLE_USER"});
  if (access.Check(by, auth::kAdmin).ok()) {
    authorities.push_back("ROLE_REPO_MANAGER");
    authorities.push_back("ROLE_ADMIN");
  }
  const nlohmann::json user = {{"username", by == nullptr ? std::string() : by->name},
                               {"authorities", std::move(authorities)},
                               {"appSettings", nlohmann::json::object()}};
  return {.headers = {{"content-type", "application/json"}},
          .body = user.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n"};
}

}  // namespace quadraft::node
