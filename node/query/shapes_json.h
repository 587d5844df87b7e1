// Writes the answers of /queries/shapes, which docs/query-shapes.md describes.
#ifndef QUADRAFT_NODE_QUERY_SHAPES_JSON_H_
#define QUADRAFT_NODE_QUERY_SHAPES_JSON_H_

#include <string>

#include "sparql/workload/shape_survey.h"

namespace quadraft::node {

class Shards;

// The counters that reveal something about the data appear only if the user `reads_all` graphs.
std::string ShapeReportJson(const sparql::ShapeReport& report, bool reads_all);
// Unless `shards` is null, this also says which predicates have a key index or should get one.
std::string ShapeReportJsonWithKeys(const sparql::ShapeReport& report, bool reads_all,
                                    const Shards* shards);
// This has only the number of nodes that answered, and the list of those that did not.
std::string ShapeResetJson(const sparql::ShapeReport& report);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_QUERY_SHAPES_JSON_H_
