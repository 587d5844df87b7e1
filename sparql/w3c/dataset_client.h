// Lets the W3C tests run in one dataset of a cluster while another dataset changes.
#ifndef QUADRAFT_SPARQL_W3C_DATASET_CLIENT_H_
#define QUADRAFT_SPARQL_W3C_DATASET_CLIENT_H_

#include <memory>
#include <string>

#include "core/base/status.h"
#include "sparql/w3c/live_node.h"

namespace quadraft::sparql::w3c {

// Creates the datasets, and returns a client of `dataset`. The other dataset gets a copy of all
// data that the tests add, and keeps it for some tests. `cluster` must outlive the result.
StatusOr<std::unique_ptr<LiveNode>> BesideAnotherDataset(LiveNode& cluster,
                                                         const std::string& dataset);

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_DATASET_CLIENT_H_
