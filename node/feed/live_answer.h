// The answer of a live query as rows of JSON, and the events that lead from one answer to the next.
// Everything here is pure, and runs on a worker.
#ifndef QUADRAFT_NODE_FEED_LIVE_ANSWER_H_
#define QUADRAFT_NODE_FEED_LIVE_ANSWER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/txn/write_set.h"
#include "sparql/engine.h"

namespace quadraft::node {

inline constexpr size_t kLiveRowsMax = 10'000;
inline constexpr size_t kLiveBytesMax = 16u << 20;

struct LiveAnswer {
  // The member `head` of SPARQL's JSON results.
  std::string head;
  // Each row is a JSON object in a canonical form, so equal rows have equal texts.
  std::vector<std::string> rows;
  // The query has ORDER BY.
  bool ordered = false;
  // Only a change of a quad that matches one of these can change the answer.
  std::vector<txn::ReadPattern> reads;
};

// Returns InvalidArgument unless the query is a SELECT whose answer depends on the quads alone.
Status CheckLiveQuery(const sparql::Query& query);

// Returns an error with the HTTP status 422 if the answer has more than `rows_max` rows, or more
// than kLiveBytesMax bytes.
StatusOr<LiveAnswer> EvaluateLiveQuery(const sparql::Query& query,
                                       std::shared_ptr<const store::ReadView> view,
                                       const sparql::QueryLimits& limits, size_t rows_max);

// Returns the event `rows` or `delta` for a client that has `before`, which may be null. Returns an
// empty string if the answer has not changed.
std::string LiveEvent(const LiveAnswer* before, const LiveAnswer& after, Timestamp at);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_LIVE_ANSWER_H_
