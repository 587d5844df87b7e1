// The parts of S3's protocol that need no connection: where a request goes, and what answers mean.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_S3_PROTOCOL_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_S3_PROTOCOL_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "net/http/percent.h"

namespace quadraft::cli {

// The address and the encoded path of a bucket. The path is empty or begins with '/', and the path
// of an object is this path, '/' and its key. InvalidArgument: the endpoint is no such URL, or the
// bucket cannot be a virtual host there.
StatusOr<http::Url> LocateS3Bucket(std::string_view endpoint, std::string_view bucket,
                                   bool virtual_host);

// The Host header that the HTTP client sends to this address.
std::string S3HostHeader(std::string_view address);

// Where a redirect from the address `from` leads. FailedPrecondition: it leaves TLS or the service,
// so following it would hand the data and the session token to a host that nobody configured.
StatusOr<http::Url> FollowS3Redirect(std::string_view from, std::string_view location);

struct S3ListingPage {
  std::map<std::string, uint64_t> sizes;  // By key, without the prefix.
  std::string next_token;                 // Empty on the last page.
};
// Unavailable unless `xml` is a whole ListBucketResult. S3 may answer 200 with broken XML, and a
// listing that is too short would make old backups look absent.
StatusOr<S3ListingPage> ParseS3Listing(std::string_view xml, std::string_view prefix);

struct S3Error {
  std::string code, message, region;  // Each is empty when the answer does not have it.
};
S3Error ParseS3Error(std::string_view xml);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_S3_PROTOCOL_H_
