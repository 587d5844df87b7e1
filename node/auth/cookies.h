// Cookies, and sealed texts that only the holder of a key can have made. A server that seals its
// state and gives it to the browser has nothing to store, and any node with the key can read it.
//
//   headers.push_back(
//       SetCookie("login", SealText(key, "alice", now + hours(8)), hours(8), /*secure=*/true));
//   const std::optional<std::string> name = OpenText(key, FindCookie(request, "login"), now);
//
// A sealed text is not encrypted: its holder can read it, but cannot change it.
#ifndef QUADRAFT_NODE_AUTH_COOKIES_H_
#define QUADRAFT_NODE_AUTH_COOKIES_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/time.h"
#include "core/http/message.h"

namespace quadraft::node {

// Returns the sealed text, in characters that are allowed in a cookie.
std::string SealText(std::string_view key, std::string_view text, WallTime until);
// Returns nullopt if the text was sealed with another key, was changed, or has expired.
std::optional<std::string> OpenText(std::string_view key, std::string_view sealed, WallTime now);

// Returns the value of the request's cookie, or "" if there is none.
std::string_view FindCookie(const http::Request& request, std::string_view name);

// Returns the header that gives a browser this cookie for `age`. An age of zero deletes the cookie.
// Scripts cannot read it, and pages of other sites send it only when they navigate here. If
// `secure` is true, the browser sends it only over TLS, and the name must begin with kHostPrefix.
std::pair<std::string, std::string> SetCookie(std::string_view name, std::string_view value,
                                              Duration age, bool secure);
// Browsers accept a cookie whose name has this prefix only from this very host, and only over TLS
// (RFC 6265bis, section 4.1.3.2).
inline constexpr std::string_view kHostPrefix = "__Host-";

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_COOKIES_H_
