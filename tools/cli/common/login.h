// How the client commands log in: QUADRAFT_TOKEN, or QUADRAFT_USER with QUADRAFT_PASSWORD_FILE, or
// what `quadraft login` keeps (kept_login.h). Secrets are no flags, which others on the machine can
// read.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_LOGIN_H_
#define QUADRAFT_TOOLS_CLI_COMMON_LOGIN_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "net/http/client.h"

namespace quadraft::cli {

// The first line of a file; "-" is standard input. InvalidArgument: it cannot be read, or is empty.
StatusOr<std::string> ReadSecret(const std::string& path);

inline constexpr size_t kSecretsBytesMax = 16u << 20;
// A whole file of them. InvalidArgument: it cannot be read.
StatusOr<std::string> ReadSecrets(const std::string& path);

// What the environment says: one Authorization header, or none. InvalidArgument: the password's
// file cannot be read.
StatusOr<http::Headers> LoginHeaders();

// All later connections state this purpose instead of that of QUADRAFT_PURPOSE. LoginHeaders
// returns InvalidArgument if the purpose is malformed.
void StatePurpose(const std::string& purpose);

// All later connections select this dataset. The empty name and `ds` select the first one, for
// which SelectedDataset returns the empty name.
void SelectDataset(const std::string& name);
const std::string& SelectedDataset();

// Of every connection to the node at `endpoint`, as ParseEndpoints has it. RunFlow has complained
// by then if the environment is wrong.
http::ClientOptions ClientOptionsWithLogin(std::string_view endpoint);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_LOGIN_H_
