// The paths for limited grants, logins and audit reports.
#include "node/http/api_parts.h"

namespace quadraft::node {

ApiPart ComplianceApi() { return {}; }

}  // namespace quadraft::node
