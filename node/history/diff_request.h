// What a request for /diff asks for. This is pure.
//
//   /diff?from=1041&to=now&graph=IRI&pred=IRI
//
// Unlike a query, a diff refuses parameters that it does not know. Its answer may be applied as a
// patch, so a misspelt filter must not widen it.
#ifndef QUADRAFT_NODE_HISTORY_DIFF_REQUEST_H_
#define QUADRAFT_NODE_HISTORY_DIFF_REQUEST_H_

#include <cstddef>
#include <vector>

#include "core/base/status.h"
#include "core/http/message.h"
#include "core/txn/write_set.h"
#include "node/feature/filter_term.h"
#include "sparql/protocol/moment.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

inline constexpr size_t kDiffGraphsMax = 256;

struct DiffRequest {
  sparql::Moment from, to;
  // A quad must match one of these.
  std::vector<txn::ReadPattern> patterns;
  // Only the timeout and the coding are set.
  sparql::RequestOptions options;
  // Blank nodes are written as `<_:label>`.
  bool bracketed_blanks = false;
};

StatusOr<DiffRequest> DecodeDiffRequest(const http::Request& request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HISTORY_DIFF_REQUEST_H_
