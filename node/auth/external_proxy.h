// Logins that a reverse proxy vouches for (the setting auth-proxy).
//
// The proxy authenticates its users in any way, and names them in a header. The node believes that
// header only on a connection whose client certificate has one of the configured names. Such a
// certificate never logs in as a user itself, because the proxy sends the requests of others.
//
//   if (ProxyNamesUser(options, request)) return UserOfProxy(options, request);
#ifndef QUADRAFT_NODE_AUTH_EXTERNAL_PROXY_H_
#define QUADRAFT_NODE_AUTH_EXTERNAL_PROXY_H_

#include <string>
#include <string_view>

#include "core/auth/principal.h"
#include "core/base/status.h"
#include "core/http/message.h"
#include "node/auth/logins.h"

namespace quadraft::node {

// Returns the name under which the request's client is a trusted proxy, or "" if it is none.
std::string_view ProxyOf(const ProxyLoginOptions& options, const http::Request& request);

// Returns true if the request comes from a trusted proxy and has a user's name in its header.
bool ProxyNamesUser(const ProxyLoginOptions& options, const http::Request& request);

// Returns the user of a request for which ProxyNamesUser is true. Returns Unauthenticated if the
// headers are malformed, and PermissionDenied if a page of another origin made a browser send a
// request that may change something.
StatusOr<auth::Principal> UserOfProxy(const ProxyLoginOptions& options,
                                      const http::Request& request);

// A witness passes the Authorization header of a request on to the leader. PackCredentials returns
// that header, unless a proxy names the user. It then returns all that UserOfProxy reads, in a form
// that is no valid header and that older leaders refuse as an unknown scheme.
std::string PackCredentials(const ProxyLoginOptions& options, const http::Request& request);
// Sets the method and the headers of `request`. Returns false if `packed` is malformed.
bool UnpackCredentials(std::string_view packed, http::Request* request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_EXTERNAL_PROXY_H_
