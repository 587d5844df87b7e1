// An Env whose TLS connections trust the authorities of an S3 service instead of the cluster's.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_

#include <memory>
#include <string>

#include "core/base/status.h"
#include "core/env/env.h"

namespace quadraft::cli {

// With a `ca_bundle`, only its authorities are trusted. Without one, the system's are, and after
// them those of `env` (--tls-ca), since one private authority may sign for nodes and bucket alike.
// `env` outlives the result. InvalidArgument: the bundle cannot be read, or `env` has no real
// network.
StatusOr<std::unique_ptr<Env>> WithS3Trust(Env& env, const std::string& ca_bundle);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_
