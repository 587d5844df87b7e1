// Cookies, and texts in them that only somebody with a key can have made: a server that seals what it wants to remember and gives it to
// the browser has nothing to keep itself, and any node with the key reads it.
//
//   headers.push_back(SetCookie("login", SealText(key, "alice", now + hours(8)), hours(8), /*secure=*/true));
//   const std::optional<std::string> name = OpenText(key, FindCookie(request, "login"), now);     // "alice"
//
// A sealed text can be read by whoever has it, and not be changed.
#ifndef QUADRAFT_NODE_AUTH_COOKIES_H_
#define QUADRAFT_NODE_AUTH_COOKIES_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/time.h"
#include "core/http/message.h"

namespace quadraft::node {

// In characters that a cookie may have.
std::string SealText(std::string_view key, std::string_view text, WallTime until);
// Nullopt: it was sealed with another key, was changed, or `until` has come.
std::optional<std::string> OpenText(std::string_view key, std::string_view sealed, WallTime now);

// The value of the request's cookie; empty: there is none.
std::string_view FindCookie(const http::Request& request, std::string_view name);

// The header that gives a browser this cookie for `age`; zero takes it back. Scripts cannot read it, and other sites' pages send it only
// when they lead here. `secure`: the browser shows it over TLS alone. Then the name has to begin with kHostPrefix.
std::pair<std::string, std::string> SetCookie(std::string_view name, std::string_view value,
                                              Duration age, bool secure);
// Browsers take a cookie whose name begins so from this very host alone, over TLS (RFC 6265bis, section 4.1.3.2).
inline constexpr std::string_view kHostPrefix = "__Host-";

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_COOKIES_H_
