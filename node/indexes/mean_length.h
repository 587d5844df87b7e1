// Measures the constant L of BM25 for a new text index.
#ifndef QUADRAFT_NODE_INDEXES_MEAN_LENGTH_H_
#define QUADRAFT_NODE_INDEXES_MEAN_LENGTH_H_

#include <string>
#include <vector>

#include "node/feature/context.h"

namespace quadraft::node {

// Returns the mean of qr:wordCount over the quads of `predicates` in all graphs whose object has a
// word, or search::kDefaultMeanLength if there is none. An empty list stands for all predicates.
//
// The result is the quotient of two whole numbers at one timestamp, so it does not depend on where
// the quads lie. The shards do the counting. No error means that anything was changed.
Task<StatusOr<double>> MeasureMeanLength(const FeatureContext& context,
                                         std::vector<std::string> predicates,
                                         MonotonicTime deadline, std::string dataset_id = {});

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INDEXES_MEAN_LENGTH_H_
