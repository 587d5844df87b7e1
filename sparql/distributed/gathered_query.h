// A query over a dataset whose shards lie partly on other nodes.
//
//   QR_CO_ASSIGN_OR_RETURN(auto run, StartGathered(std::move(query), gatherer, format));
//   do {
//     QR_CO_RETURN_IF_ERROR(co_await run->Fill());   // On the event loop.
//     ... run->NextPiece(64 << 10) ...               // On a worker.
//   } while (!run->done());
//
// A query that only lists single patterns streams (simple_patterns.h). Any other runs the steps
// of its plan first (distributed_run.h). If the rest of it still reads quads, that runs in rounds
// (sparql/gather/gatherer.h), and its answer waits in memory and in the spill space until a run
// counts.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_GATHERED_QUERY_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_GATHERED_QUERY_H_

#include <memory>
#include <optional>

#include "core/base/task.h"
#include "sparql/algebra/algebra.h"
#include "sparql/engine.h"
#include "sparql/gather/gatherer.h"

namespace quadraft::sparql {

class GatheredQuery : public RunningQuery {
 public:
  // Fetches and computes what the next piece needs. An error ends the query. The content type is
  // known after the first call.
  virtual Task<Status> Fill() = 0;
};

// Returns true if the answer streams, so that its shards may be read long after its start.
bool IsStreamed(const Query& query);

// With `explain`, the query runs in the same way, and the answer is its plan (explained_query.h).
// The errors of StartQuery come from here or from Fill.
StatusOr<std::shared_ptr<GatheredQuery>> StartGathered(
    Query query, std::shared_ptr<Gatherer> gatherer, ResultFormat format,
    std::optional<ExplainForm> explain = std::nullopt);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_GATHERED_QUERY_H_
