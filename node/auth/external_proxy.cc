#include "node/auth/external_proxy.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/bytes.h"
#include "node/auth/external_names.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

// No header can hold a line feed, so no client can send packed credentials.
constexpr char kPackedMark = '\n';

Status UnusableProxyHeader(std::string_view why) {
  return Status(absl::StatusCode::kUnauthenticated,
                Absl(StrCat("the proxy's headers name no usable user: ", why)));
}

// A browser adds its login at the proxy to any request, even to one that a foreign page makes.
// Such a page can set the two headers below only if the setting cors-origin allows it.
bool IsForgedByPage(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD") return false;
  const std::string_view site = http::Find(request.headers, "sec-fetch-site");
  if (site.empty() || site == "same-origin" || site == "none") return false;
  return http::Find(request.headers, "x-requested-with").empty() &&
         !absl::StartsWithIgnoreCase(Absl(http::Find(request.headers, "authorization")), "bearer ");
}

}  // namespace

std::string_view ProxyOf(const ProxyLoginOptions& options, const http::Request& request) {
  const auto found = std::ranges::find_first_of(options.names, request.certificate_names);
  return found == options.names.end() ? std::string_view() : *found;
}

bool ProxyNamesUser(const ProxyLoginOptions& options, const http::Request& request) {
  return !ProxyOf(options, request).empty() &&
         !http::Find(request.headers, options.user_header).empty();
}

StatusOr<auth::Principal> UserOfProxy(const ProxyLoginOptions& options,
                                      const http::Request& request) {
  auth::Principal by{.name = std::string(http::Find(request.headers, options.user_header)),
                     .proof = "proxy",
                     .login = std::string(ProxyOf(options, request))};
  // The HTTP parser joins repeated headers with commas. One of them may be the client's own.
  if (by.name.find(',') != std::string::npos) {
    return UnusableProxyHeader(StrCat(options.user_header,
                                      " has a comma or occurs twice; the proxy must replace that "
                                      "header, and not add to it"));
  }
  const std::string_view groups = options.groups_header.empty()
                                      ? std::string_view()
                                      : http::Find(request.headers, options.groups_header);
  for (const absl::string_view group : absl::StrSplit(Absl(groups), ',', absl::SkipWhitespace()))
    by.groups.emplace_back(absl::StripAsciiWhitespace(group));
  if (const Status usable = CheckExternalNames(by); !usable.ok())
    return UnusableProxyHeader(Message(usable));
  if (!IsForgedByPage(request)) return by;
  return sparql::WithAdvice(
      Status(absl::StatusCode::kPermissionDenied,
             "nothing was done: a page of another origin sent this request with the browser's "
             "login at the proxy"),
      "A page that cors-origin allows must add the header X-Requested-With.");
}

std::string PackCredentials(const ProxyLoginOptions& options, const http::Request& request) {
  if (!ProxyNamesUser(options, request))
    return std::string(http::Find(request.headers, "authorization"));
  std::string packed(1, kPackedMark);
  PutLengthPrefixed(&packed, request.method);
  const std::array<std::string_view, 5> names = {options.user_header, options.groups_header,
                                                 "authorization", "sec-fetch-site",
                                                 "x-requested-with"};
  for (const auto& [name, value] : request.headers) {
    if (std::ranges::find(names, name) == names.end()) continue;
    PutLengthPrefixed(&packed, name);
    PutLengthPrefixed(&packed, value);
  }
  return packed;
}

bool UnpackCredentials(std::string_view packed, http::Request* request) {
  if (!packed.starts_with(kPackedMark)) {
    if (!packed.empty()) request->headers.emplace_back("authorization", packed);
    return true;
  }
  packed.remove_prefix(1);
  std::string_view method, name, value;
  if (!GetLengthPrefixed(&packed, &method)) return false;
  request->method = method;
  while (!packed.empty()) {
    if (!GetLengthPrefixed(&packed, &name) || !GetLengthPrefixed(&packed, &value)) return false;
    request->headers.emplace_back(name, value);
  }
  return true;
}

}  // namespace quadraft::node
