// The shell script that starts and stops a pod of an elastic cluster (docs/kubernetes.md).
#ifndef QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_
#define QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_

#include <string_view>

namespace quadraft::cli {

// The caller replaces @NODES@, @SHARDS@, @REPLICAS@, @PEERS@, @ENDPOINTS@ and @ZONES@.
std::string_view ElasticPodScript();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_
