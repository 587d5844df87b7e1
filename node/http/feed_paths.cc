// The paths of the change feed, and their description.
#include "node/http/path_rows.h"

namespace quadraft::node {

ApiPart FeedApi() { return {}; }

}  // namespace quadraft::node
