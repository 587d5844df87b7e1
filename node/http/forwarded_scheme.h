// Gives a request the scheme by which its client has reached a proxy, so that URLs and cookies fit
// what the client sees. It needs a setting, because many proxies send the header unasked, and the
// scheme is part of stored graph names and of registered redirect URIs.
#ifndef QUADRAFT_NODE_HTTP_FORWARDED_SCHEME_H_
#define QUADRAFT_NODE_HTTP_FORWARDED_SCHEME_H_

#include <string_view>

#include "absl/strings/match.h"
#include "core/base/strings.h"
#include "core/http/message.h"
#include "node/cluster/live_settings.h"

namespace quadraft::node {

inline void TakeForwardedScheme(LiveSettings& settings, http::Request* request) {
  const std::string_view schemes = http::Find(request->headers, "x-forwarded-proto");
  if (schemes.empty() || !settings.Switch("trust-forwarded-proto")) return;
  // A chain of proxies lists the client's scheme first.
  request->secure = absl::StartsWithIgnoreCase(Absl(schemes), "https");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_FORWARDED_SCHEME_H_
