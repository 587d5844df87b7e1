// The settings and credentials for S3 and EC2, from the variables and files that AWS's own tools
// read. docs/backups.md lists them. Nothing here uses the network or starts a program.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_AWS_CONFIG_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_AWS_CONFIG_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "tools/cli/backup/s3_signature.h"

namespace quadraft::cli {

struct AwsConfig {
  std::string region;
  std::string endpoint;       // A URL, which may have a path.
  std::string ca_bundle;      // A PEM file, or empty for the system's authorities.
  bool virtual_host = false;  // Whether the bucket's name goes into the host instead of the path.
  // No variable and no profile names a region, so `region` is AWS's oldest one.
  bool region_is_default = false;
};

// `service` is "s3" or "ec2". InvalidArgument names a setting whose value is not known.
StatusOr<AwsConfig> ReadAwsConfig(std::string_view service = "s3");

// Reads the files at each call, since temporary credentials are replaced while a command runs.
// InvalidArgument says where the credentials were looked for.
StatusOr<S3Credentials> ReadAwsCredentials(std::string_view service = "s3");

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_AWS_CONFIG_H_
