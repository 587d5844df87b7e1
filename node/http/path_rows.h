// What a file needs to write rows of the path table (paths.h).
#ifndef QUADRAFT_NODE_HTTP_PATH_ROWS_H_
#define QUADRAFT_NODE_HTTP_PATH_ROWS_H_

#include <utility>

#include "node/http/api_parts.h"
#include "node/http/handlers.h"

namespace quadraft::node {

template <typename Handler>
Handler& OwnerOf(void (Handler::*)(http::Request, http::ResponseWriter), Handlers& handlers) {
  return handlers.Get<Handler>();
}

// Call<&Handler::Method> is the value of Path::handle.
template <auto kMethod>
void Call(Handlers& handlers, http::Request request, http::ResponseWriter writer) {
  (OwnerOf(kMethod, handlers).*kMethod)(std::move(request), std::move(writer));
}

// These return the row with its dataset scope: for GET and for the other methods, or for all.
constexpr Path Scoped(DatasetScope reads_in, DatasetScope writes_in, Path row) {
  row.reads_in = reads_in;
  row.writes_in = writes_in;
  return row;
}
constexpr Path Scoped(DatasetScope scope, const Path& row) { return Scoped(scope, scope, row); }
constexpr Path InOneDataset(const Path& row) { return Scoped(DatasetScope::kOne, row); }
constexpr Path OnlyInDs(const Path& row) { return Scoped(DatasetScope::kFirst, row); }

// The values of Path::has_conditions.
inline constexpr bool kConditional = true, kPlain = false;

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PATH_ROWS_H_
