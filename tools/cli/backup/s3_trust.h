// An Env whose TLS connections trust the authorities of a service such as S3 or Consul, instead of
// the cluster's. They keep the versions and the suites of the original.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_

#include <memory>
#include <string>

#include "core/base/status.h"
#include "core/env/env.h"
#include "net/tls/context.h"

namespace quadraft::cli {

// With a `ca_bundle`, only its authorities are trusted. Without one, the system's are, and after
// them those of `env` (--tls-ca), since one private authority may sign for nodes and bucket alike.
// `env` outlives the result. InvalidArgument: the bundle cannot be read, or `env` has no real
// network.
StatusOr<std::unique_ptr<Env>> WithS3Trust(Env& env, const std::string& ca_bundle);

// Does the same with `files.authorities` as the bundle, and shows the certificate of `files`.
StatusOr<std::unique_ptr<Env>> WithOwnTls(Env& env, const net::TlsFiles& files);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_S3_TRUST_H_
