// How a request to an S3 service proves who sends it: AWS Signature Version 4, with the headers
// that every request has.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_S3_SIGNATURE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_S3_SIGNATURE_H_

#include <string>
#include <string_view>

#include "core/env/time.h"
#include "core/http/message.h"

namespace quadraft::cli {

struct S3Credentials {
  std::string key_id, secret, session_token;  // The last may be empty.
  friend bool operator==(const S3Credentials&, const S3Credentials&) = default;
};

// Adds x-amz-date, x-amz-content-sha256, x-amz-security-token and authorization, which signs all
// headers. `host`: as the Host header will have it. The request's path and query are encoded as
// they are sent, and the query's parameters are in order.
void SignS3(http::Request* request, std::string_view host, std::string_view region,
            const S3Credentials& credentials, WallTime now);
// Does the same for another service of AWS, such as "ec2".
void SignAws(http::Request* request, std::string_view service, std::string_view host,
             std::string_view region, const S3Credentials& credentials, WallTime now);

// The value of the header Content-MD5 for this body.
std::string ContentMd5(std::string_view body);

// As a path or a parameter has it: all but letters, digits and "-._~" (and '/' in a path) is
// encoded.
std::string EncodeForS3(std::string_view text, bool path);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_S3_SIGNATURE_H_
