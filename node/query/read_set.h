// The read set of a query: the patterns that cover every quad that its evaluation may read. With
// several shards, the read set decides which shards the query has to wait for.
#ifndef QUADRAFT_NODE_QUERY_READ_SET_H_
#define QUADRAFT_NODE_QUERY_READ_SET_H_

#include <cstddef>
#include <vector>

#include "core/txn/write_set.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::node {

// A read set names at most this many subjects, or one for each shard if those are more. A request
// with more reads the whole dataset, which then costs less than one view for each subject.
inline constexpr size_t kReadSetSubjectsMax = 64;

// Returns patterns such that only a quad that matches one of them can change the query's answer.
// They have every term that the query fixes, and are at most sparql::kReadPatternsMax.
std::vector<txn::ReadPattern> PatternsReadBy(const sparql::Query& query);

// Returns only the subjects of `patterns`, or the whole dataset if those are unknown or too many.
std::vector<txn::ReadPattern> SubjectsOf(std::vector<txn::ReadPattern> patterns, size_t shards);

// Returns ReadRequest::selective for a query that reads `patterns`. That is empty unless the query
// names all of its subjects, or looks one object up.
std::vector<txn::ReadPattern> SelectivePatternsOf(const sparql::Query& query,
                                                  std::vector<txn::ReadPattern> patterns);

std::vector<txn::ReadPattern> ReadSetOf(const sparql::Query& query, size_t shards = 1);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_READ_SET_H_
