// The manifests that `quadraft gen kubernetes` prints. docs/kubernetes.md has the procedures.
#ifndef QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_
#define QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_

#include <string>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Returns YAML for a cluster that `options.nodes` pods found with `options.shards` shards.
std::string KubernetesManifests(const GenerateOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_
