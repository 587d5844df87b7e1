// `quadraft shell`, which runs queries and updates that it reads from a terminal or a script.
#ifndef QUADRAFT_TOOLS_CLI_SHELL_SHELL_H_
#define QUADRAFT_TOOLS_CLI_SHELL_SHELL_H_

#include <string>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct ShellOptions {
  // These apply to every statement. Their text and file are ignored.
  QueryOptions query;
  bool no_history = false;
  // As in Statement.
  std::string prologue;
};

// Returns the exit code. A script ends with 1 at its first failure, or if it leaves a transaction
// open.
int RunShell(const ShellOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SHELL_SHELL_H_
