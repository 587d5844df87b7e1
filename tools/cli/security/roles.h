// quadraft role: what each role gives, and how much its queries may take.
#ifndef QUADRAFT_TOOLS_CLI_SECURITY_ROLES_H_
#define QUADRAFT_TOOLS_CLI_SECURITY_ROLES_H_

#include <CLI/CLI.hpp>
#include <map>
#include <string>

#include "core/auth/limits.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct RoleOptions {
  ClientCommon common;
  std::string verb;  // list show limit
  std::string name;
  std::map<std::string, uint64_t> limits;  // By the names of auth::LimitFields.
  std::string output = "table";            // table json
};
void AddRoles(CLI::App* app, const AddCommonOptions& common, RoleOptions* options);
int RunRoles(const RoleOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SECURITY_ROLES_H_
