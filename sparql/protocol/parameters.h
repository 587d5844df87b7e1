// Which parameters a request may have, in URL and form alike.
//
// A write takes no name that it does not know: what is meant to narrow it (`context`, `Graph`,
// `using-graph-url`) would otherwise be left out, and the write do more than was asked for. A read
// passes over what clients add for themselves (cache busters and the like) and refuses only a known
// name that is written differently, since the answer would be to another question.
//
//   CheckParameter(RequestKind::kGraphWrite, "context")
//   // -> 400 "... 'context' ...: did you mean 'graph'?"
#ifndef QUADRAFT_SPARQL_PROTOCOL_PARAMETERS_H_
#define QUADRAFT_SPARQL_PROTOCOL_PARAMETERS_H_

#include <cstdint>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::sparql {

enum class RequestKind : uint8_t { kQuery = 1, kUpdate = 2, kGraphRead = 4, kGraphWrite = 8 };

// InvalidArgument: see above. It names the parameter that was probably meant, or else lists the
// common ones.
Status CheckParameter(RequestKind kind, std::string_view name);

// Reads the parameter `blank-nodes` of a request for a patch. Returns true if the client asks for
// `<_:label>` (rdf::WithBracketedBlanks).
StatusOr<bool> DecodeBracketedBlanks(std::string_view value);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_PARAMETERS_H_
