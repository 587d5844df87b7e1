// The error for a SERVICE or LOAD that the node's settings do not allow.
#ifndef QUADRAFT_SPARQL_FEDERATION_REFUSAL_H_
#define QUADRAFT_SPARQL_FEDERATION_REFUSAL_H_

#include <string_view>

#include "core/base/status.h"
#include "sparql/protocol/errors.h"

namespace quadraft::sparql {

// Returns PermissionDenied with advice that points to the settings, because no right of the user
// would help. `what` is a sentence without its full stop.
inline Status NotAllowedBySettings(std::string_view what) {
  return WithAdvice(Status(absl::StatusCode::kPermissionDenied, Absl(StrCat(what, "."))),
                    "The node's operator can change that setting.");
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FEDERATION_REFUSAL_H_
