#include "node/http/cors.h"

#include <algorithm>

#include "core/base/strings.h"
#include "node/http/paths.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kPreflightSeconds = "86400";

bool Lists(std::string_view origins, std::string_view origin) {
  while (!origins.empty()) {
    const size_t end = std::min(origins.find(','), origins.size());
    std::string_view one = origins.substr(0, end);
    while (one.starts_with(' ')) one.remove_prefix(1);
    while (one.ends_with(' ')) one.remove_suffix(1);
    if (one == origin) return true;
    origins.remove_prefix(std::min(end + 1, origins.size()));
  }
  return false;
}

// "GET, HEAD, POST, OPTIONS" of a path; empty when nothing is there.
std::string MethodsOf(std::string_view path, const ApiTable& api) {
  const FoundPath found = api.Find(path);
  if (path == "*") return "GET, HEAD, OPTIONS";
  return found.path == nullptr ? std::string() : AllowOf(*found.path);
}

}  // namespace

http::Headers CorsHeaders(const http::Request& request, std::string_view allowed, const ApiTable& api) {
  const std::string_view origin = http::Find(request.headers, "origin");
  if (origin.empty()) return {};
  const bool any = Lists(allowed, "*");
  if (!any && !Lists(allowed, origin)) return {};
  http::Headers headers = {{"access-control-allow-origin", std::string(any ? "*" : origin)},
                           {"access-control-expose-headers", "location, allow, retry-after, etag, quadraft-outcome, quadraft-timestamp, quadraft-mark, quadraft-cursor, quadraft-more, quadraft-warning, quadraft-served-by"}};
  if (!any) headers.emplace_back("vary", "origin");
  if (request.method == "OPTIONS" && !http::Find(request.headers, "access-control-request-method").empty()) {
    headers.emplace_back("access-control-allow-methods", MethodsOf(request.path, api));
    const std::string_view wanted = http::Find(request.headers, "access-control-request-headers");
    if (!wanted.empty()) headers.emplace_back("access-control-allow-headers", wanted);
    headers.emplace_back("access-control-max-age", kPreflightSeconds);
  }
  return headers;
}

http::Headers CommonHeaders(const http::Request& request, std::string_view allowed, const ApiTable& api) {
  http::Headers headers = CorsHeaders(request, allowed, api);
  if (request.method != "OPTIONS" && request.path.starts_with("/console/")) return headers;  // These say it themselves.
  headers.reserve(headers.size() + 2);
  headers.emplace_back("cache-control", "no-cache");
  const bool said = std::any_of(headers.begin(), headers.end(), [](const auto& header) { return header.first == "vary"; });
  headers.emplace_back("vary", allowed.empty() || said ? "accept" : "accept, origin");
  return headers;
}

http::Response OptionsResponse(const http::Request& request, const ApiTable& api) {
  const std::string methods = MethodsOf(request.path, api);
  if (methods.empty()) return {.status = 404};
  return {.status = 204, .headers = {{"allow", methods}}};
}

}  // namespace quadraft::node
