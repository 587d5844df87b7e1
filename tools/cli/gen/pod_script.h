// The shell scripts of the pods (docs/kubernetes.md). The script of an elastic cluster starts and
// stops a pod. That of a classic cluster only stops one.
#ifndef QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_
#define QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_

#include <string_view>

namespace quadraft::cli {

// The caller replaces @NODES@, @SHARDS@, @REPLICAS@, @PEERS@, @ENDPOINTS@ and @ZONES@.
std::string_view ElasticPodScript();
std::string_view ClassicPodScript();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_GEN_POD_SCRIPT_H_
