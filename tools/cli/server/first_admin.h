// How the first admin of a cluster gets in, where everybody has to log in and nobody is known yet:
// by a token in the node's folder, which only its owner can read. It is good until there is an
// admin; then the file goes.
//
//   FirstAdmin first(data_folder);
//   options.logins.first_admin_token = first.token();
//   options.logins.on_first_admin = [&first](bool good) { first.Show(good); };
#ifndef QUADRAFT_TOOLS_CLI_SERVER_FIRST_ADMIN_H_
#define QUADRAFT_TOOLS_CLI_SERVER_FIRST_ADMIN_H_

#include <functional>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::cli {

inline constexpr std::string_view kFirstAdminFile = "admin-token";

std::string KernelSecret(size_t bytes);  // That nobody can guess.

class FirstAdmin {
 public:
  explicit FirstAdmin(const std::string& data_folder);

  const std::string& token() const { return token_; }
  const std::string& path() const { return path_; }
  // Writes the file, or removes it. Unavailable: why not.
  Status Show(bool good) const;

 private:
  const std::string path_, token_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_FIRST_ADMIN_H_
