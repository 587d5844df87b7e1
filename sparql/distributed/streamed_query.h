// Writes the answer of a SELECT or CONSTRUCT query straight from streams of quads, so that it may
// be larger than memory and spill space.
//
// The order of the rows does not depend on OFFSET and LIMIT, so successive pages of unchanged data
// fit together. That is not so in a run over a partly fetched scan, whose rows ascend by id.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_QUERY_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_QUERY_H_

#include <memory>
#include <vector>

#include "sparql/distributed/gathered_query.h"
#include "sparql/distributed/simple_patterns.h"

namespace quadraft::sparql {

// Fill fetches until it has this many quads, so that a short answer comes in one piece.
inline constexpr size_t kFilledQuads = 256;

// Makes the stream of `patterns` the only operator below `parent`, with the figures of `parent`.
void DescribeStream(const std::vector<SimplePattern>& patterns, ReportedOperator* parent);

// `patterns` are the StreamedPatterns of `query`.
StatusOr<std::shared_ptr<GatheredQuery>> StartStreamed(Query query,
                                                       std::vector<SimplePattern> patterns,
                                                       GatherOptions options, ResultFormat format);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STREAMED_QUERY_H_
