// The manifests that `quadraft gen kubernetes` prints. docs/kubernetes.md has the procedures.
#ifndef QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_
#define QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_

#include <string>

#include "core/base/status.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Returns InvalidArgument if the options contradict each other.
Status CheckKubernetesOptions(const GenerateOptions& options);

// Returns YAML for a cluster that `options.nodes` pods found with `options.shards` shards. With
// `options.replicas` it is elastic, and scaling the StatefulSet adds and decommissions nodes.
std::string KubernetesManifests(const GenerateOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_GEN_KUBERNETES_H_
