// The part of a running query that stays on the event loop. Only the files of Queries use it.
#ifndef QUADRAFT_NODE_QUERY_QUERY_ANSWERING_H_
#define QUADRAFT_NODE_QUERY_QUERY_ANSWERING_H_

#include <chrono>
#include <memory>

#include "node/query/query_step.h"
#include "node/query/transaction_scope.h"

namespace quadraft::node {

struct Queries::Answering {
  // The size of the first piece of an answer.
  static constexpr size_t kPieceBytes = 64u << 10;

  const QueryRequest& request;
  Running& running;
  http::ResponseWriter& writer;
  const std::shared_ptr<Step> step;
  QueryTurn turn;
  bool begun = false;  // Part of the answer is on its way, so an error can only break it off.
  sparql::QueryLimits limits = {};
  Duration queued{0};  // In the admission queue.
  // What the query has exchanged with remote shards. It is null if the query has read none.
  std::shared_ptr<sparql::ShapeCounts> moved = nullptr;
  uint64_t copied_bytes = 0;
  Timestamp at = request.at;
  std::shared_ptr<const ReadMoment> moment = nullptr;
  std::shared_ptr<TransactionScope> transaction = nullptr;

  // Returns true if the read barrier has brought other settings than the query was parsed with.
  bool MustParseAgain() const;

  // Returns what the finished query adds to the counts of its shape.
  sparql::ShapeCounts Counts(Duration took, bool failed) const {
    sparql::ShapeCounts counts = moved != nullptr ? *moved : sparql::ShapeCounts();
    counts.calls = 1;
    counts.moved_bytes += copied_bytes;
    counts.errors = failed ? 1 : 0;
    counts.time_us = counts.max_time_us =
        static_cast<uint64_t>(took / std::chrono::microseconds(1));
    counts.rows = running.progress->rows;
    counts.max_memory_bytes = running.progress->memory_bytes_peak;
    counts.spilled_bytes = running.progress->spilled_bytes_peak;
    return counts;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_QUERY_ANSWERING_H_
