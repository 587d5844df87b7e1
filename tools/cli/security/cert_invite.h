// Certificates for machines that never see the authority's key.
//
//   quadraft cert invite certs n4 10.0.0.4 node:4 --at 10.0.0.1:7999
//       where the authority is: waits, and prints
//   quadraft cert join certs qi_1f...@10.0.0.1:7999
//       for the new machine, which makes its own key
//
// The invitation has a secret, which is good once, and the authority's certificate, by which the
// two know that they talk to each other.
#ifndef QUADRAFT_TOOLS_CLI_SECURITY_CERT_INVITE_H_
#define QUADRAFT_TOOLS_CLI_SECURITY_CERT_INVITE_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct Invitation {
  std::string secret;     // Hexadecimal.
  std::string authority;  // Its certificate, as PEM.
  std::string address;    // "10.0.0.1:7999"

  std::string Text() const;
  static StatusOr<Invitation> Parse(std::string_view text);
};

int RunCertInvite(const CertOptions& options);
int RunCertJoin(const CertOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SECURITY_CERT_INVITE_H_
