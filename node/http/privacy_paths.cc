// The paths for erasures and expiring graphs.
#include "node/http/api_parts.h"

namespace quadraft::node {

ApiPart PrivacyApi() { return {}; }

}  // namespace quadraft::node
