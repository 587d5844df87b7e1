// The paths of sagas and triggers, and their description.
#include "node/http/path_rows.h"

namespace quadraft::node {

ApiPart SagaApi() { return {}; }

}  // namespace quadraft::node
