// EXPLAIN for a query over remote shards. It runs the query, discards the answer, and reports the
// query's operators below a root named "distributed", whose time includes the waits for shards.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_EXPLAINED_QUERY_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_EXPLAINED_QUERY_H_

#include <memory>
#include <optional>
#include <string>

#include "sparql/distributed/gathered_query.h"

namespace quadraft::sparql {

// `query` must not have been filled yet. `method` becomes the details of the root.
// `learned_time` is what earlier queries of its shape predict.
std::shared_ptr<GatheredQuery> ExplainGathered(std::shared_ptr<GatheredQuery> query,
                                               std::string method, GatherOptions options,
                                               ExplainForm form,
                                               std::optional<Duration> learned_time = std::nullopt);
// This takes both from the details and the expected time of `given`, whose children become the last
// lines of the plan.
std::shared_ptr<GatheredQuery> ExplainWith(std::shared_ptr<GatheredQuery> query,
                                           ReportedOperator given, GatherOptions options,
                                           ExplainForm form);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_EXPLAINED_QUERY_H_
