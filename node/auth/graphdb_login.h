// The forms in which the clients of GraphDB log in. A login with a password begins a session like
// that of a browser (browser_login.h), which the client shows as `Authorization: GDB ...` instead
// of a cookie.
#ifndef QUADRAFT_NODE_AUTH_GRAPHDB_LOGIN_H_
#define QUADRAFT_NODE_AUTH_GRAPHDB_LOGIN_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "node/auth/access.h"

namespace quadraft::node {

inline constexpr std::string_view kGraphDbScheme = "GDB ";

// Returns true for /rest/login and /rest/login/NAME.
bool IsGraphDbLogin(std::string_view path);

struct GraphDbCredentials {
  std::string user, password;
};
// Reads the path's name with the header X-GraphDB-Password, or the JSON body that GraphDB 10 and
// later take. Returns InvalidArgument if the request has neither.
StatusOr<GraphDbCredentials> CredentialsOfGraphDbLogin(const http::Request& request);

// Returns the sealed session in the request's Authorization header, or "" if there is none.
std::string_view GraphDbTokenOf(const http::Request& request);

// Describes a user as GraphDB does. `by` is null if no login is required.
http::Response GraphDbUserResponse(const PrincipalPtr& by, Access& access);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_GRAPHDB_LOGIN_H_
