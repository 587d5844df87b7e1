// Reads what `partition plan` needs from a running cluster: its counts of queries, and its quads.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_CLUSTER_SOURCE_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_CLUSTER_SOURCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/rdf/syntax.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/partition/workload.h"

namespace quadraft::cli {

class ClusterSource {
 public:
  ClusterSource(Env& env, std::vector<std::string> endpoints, const ClientCommon& common);

  // Adds the shapes with most calls and those that have moved most bytes. It warns on standard
  // error if some nodes have not sent their counts.
  Task<Status> ReadCounts(Workload* workload);

  // Reads one snapshot of all graphs. If the cluster has more than `quads_max` quads, the shards
  // choose subjects by their hashes, and send about that many. Returns the share that was chosen.
  Task<StatusOr<double>> ReadQuads(uint64_t quads_max, rdf::Reader::QuadHandler handler);

 private:
  Env& env_;
  const std::vector<std::string> endpoints_;
  const ClientCommon common_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_CLUSTER_SOURCE_H_
