#include "node/http/keys_handler.h"

#include <utility>

#include "node/base/errors.h"
#include "node/http/responses.h"
#include "node/keys/keys.h"

namespace quadraft::node {

void KeysHandler::KeysPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(Serve(request.method == "POST", AcceptOf(request), std::move(writer)));
}

Task<void> KeysHandler::Serve(bool rotates, std::string accept, http::ResponseWriter writer) {
  if (rotates) {
    const MonotonicTime deadline = parts_.env.clock().Now() + parts_.leader_timeout;
    const Status requested = co_await parts_.keys.RequestRotation(deadline);
    if (!requested.ok()) co_return RespondError(writer, requested, accept);
  }
  std::string report = co_await parts_.keys.Report();
  RespondJson(writer, std::move(report));
}

}  // namespace quadraft::node
