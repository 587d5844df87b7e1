// The paths of reads of the past, and their description.
#include "node/http/path_rows.h"

namespace quadraft::node {

void PatchStore(Handlers& handlers, http::Request request, http::ResponseWriter writer) {
  handlers.Get<GraphStoreHandler>().Store(std::move(request), std::move(writer));
}

ApiPart HistoryApi() { return {}; }

}  // namespace quadraft::node
