// Serves the web console, the greeting and the OpenAPI document.
#include "core/base/bytes.h"
#include "node/auth/logins.h"
#include "node/http/handlers.h"
#include "node/http/openapi.h"

namespace quadraft::node {

HttpAnswer Greet(const Call& call) {
  const auto& node = call.Get<Front>();
  if (!WantsPage(call.request) || node.console.empty())
    co_return TextResponse(
        200, StrCat("QuadRaft node ", node.self, "; ", call.node.api.InShort(), "\n"));
  co_return http::Response{.status = 303, .headers = {{"location", "/console/"}}};
}

HttpAnswer ShowConsole(const Call& call) {
  constexpr size_t kNonceBytes = 16;
  co_return ConsolePage(call.Get<Front>().console, call.request,
                        HexEncode(call.Get<Logins>().Secret(kNonceBytes)));
}

HttpAnswer ShowOpenApi(const Call& call) {
  std::string& document = call.Get<Front>().openapi;
  if (document.empty()) document = openapi::DocumentJson(call.node.api);
  co_return JsonTextResponse(document);
}

}  // namespace quadraft::node
