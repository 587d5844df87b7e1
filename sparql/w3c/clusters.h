// Clusters of three nodes for the W3C's tests: in the simulator, where nodes crash and messages are
// lost while the tests run, or processes that somebody has started.
//
//   std::unique_ptr<LiveNode> cluster = SimulatedCluster(/*seed=*/1, /*shards=*/7);
//   QR_ASSIGN_OR_RETURN(auto cluster,
//                       ClusterAt({"127.0.0.1:8001", "127.0.0.1:8002", "127.0.0.1:8003"}));
//
// Each request goes to the next node, and again to another one when nothing was done. Updates are
// done in a session: once, however often they are sent.
#ifndef QUADRAFT_SPARQL_W3C_CLUSTERS_H_
#define QUADRAFT_SPARQL_W3C_CLUSTERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sparql/w3c/live_node.h"

namespace quadraft::sparql::w3c {

std::unique_ptr<LiveNode> SimulatedCluster(uint64_t seed, uint32_t shards);
StatusOr<std::unique_ptr<LiveNode>> ClusterAt(std::vector<std::string> addresses);

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_CLUSTERS_H_
