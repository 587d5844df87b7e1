// The paths for the keys of encryption at rest.
#include "node/http/api_parts.h"

namespace quadraft::node {

ApiPart KeysApi() { return {}; }

}  // namespace quadraft::node
