// Sends the calls of sagas to other systems, and says what their answers mean.
//
// A call is a POST of the saga's parameters as JSON. Only URLs in `saga-allow` are called, with the
// logins of `remote-logins`, and redirects are not followed.
#ifndef QUADRAFT_NODE_SAGA_CALLER_H_
#define QUADRAFT_NODE_SAGA_CALLER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/http/message.h"
#include "node/saga/context.h"
#include "node/saga/parameters.h"
#include "node/saga/state.h"

namespace quadraft::node::saga {

struct CallResult {
  enum class Kind : uint8_t {
    // The service has answered with 2xx.
    kAccepted,
    // It has answered with a 4xx that no repetition would change.
    kRefused,
    // Nothing is known, and a repetition may help.
    kRepeat,
    // Nothing is known, and a repetition would not help.
    kHopeless,
  };
  Kind kind = Kind::kRepeat;
  // The HTTP status, or zero if there was no answer.
  int status = 0;
  Parameters parameters;
  std::string error;
};

// Returns the address to ask for `iri`, or PermissionDenied if `saga-allow` does not list it.
StatusOr<std::string> AllowedUrl(const FeatureContext& context, std::string_view iri);

// Returns the request of a step's call or of its undo, without its path. All copies are equal.
http::Request RequestOfCall(const SagaState& state, size_t step, bool undo);

CallResult ResultOf(const StatusOr<http::Response>& answer);

// Sends one copy of a call.
Task<CallResult> SendCall(const FeatureContext& context, std::string iri, http::Request request,
                          Duration timeout);

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_CALLER_H_
