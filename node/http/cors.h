// Headers that go with every answer, and OPTIONS: what browsers ask before a page of one site may use another (Fetch standard, section
// 3.2: CORS), and what keeps caches from mixing answers up (RFC 9111).
#ifndef QUADRAFT_NODE_HTTP_CORS_H_
#define QUADRAFT_NODE_HTTP_CORS_H_

#include <string>
#include <string_view>

#include "core/http/message.h"
#include "node/http/paths.h"

namespace quadraft::node {

// For every answer to a request that a browser sent for a page of another origin; none for others. `allowed` is
// NodeOptions::cors_origins.
http::Headers CorsHeaders(const http::Request& request, std::string_view allowed, const ApiTable& api = ProductApi());

// Those, and for caches: an answer is asked for anew each time, and depends on Accept and, where origins are allowed, on Origin.
http::Headers CommonHeaders(const http::Request& request, std::string_view allowed, const ApiTable& api = ProductApi());

// The answer to OPTIONS: 204 with Allow, and to a browser's preflight what it may send.
http::Response OptionsResponse(const http::Request& request, const ApiTable& api = ProductApi());

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_CORS_H_
