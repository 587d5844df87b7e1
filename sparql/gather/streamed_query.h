// Writes the answer of a SELECT or CONSTRUCT query straight from streams of quads, so that it may
// be larger than memory and spill space.
#ifndef QUADRAFT_SPARQL_GATHER_STREAMED_QUERY_H_
#define QUADRAFT_SPARQL_GATHER_STREAMED_QUERY_H_

#include <memory>
#include <vector>

#include "sparql/gather/gathered_query.h"
#include "sparql/gather/simple_patterns.h"

namespace quadraft::sparql {

// `patterns` are the StreamedPatterns of `query`.
StatusOr<std::shared_ptr<GatheredQuery>> StartStreamed(Query query,
                                                       std::vector<SimplePattern> patterns,
                                                       GatherOptions options, ResultFormat format);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_STREAMED_QUERY_H_
