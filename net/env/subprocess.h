// Runs a command that the operator has configured, with bounds on its time and its output.
//
//   QR_ASSIGN_OR_RETURN(const CommandResult result,
//                       RunCommand({.command = "/etc/quadraft/judge", .input = credential}));
//   if (result.exit_code != 0) ...
//
// Other users of the machine can read a process's arguments, so secrets belong in `input`.
#ifndef QUADRAFT_NET_ENV_SUBPROCESS_H_
#define QUADRAFT_NET_ENV_SUBPROCESS_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "core/base/status.h"

namespace quadraft::net {

// How much of a command's standard error is kept.
inline constexpr size_t kCommandErrorBytesMax = 4096;

struct Command {
  // The line that /bin/sh runs.
  std::string command;
  // The command reads this on its standard input, and then the end of the file.
  std::string input;
  // NAME=VALUE pairs that add to this process's environment, or replace its values.
  std::vector<std::string> variables;
  std::chrono::milliseconds timeout{10'000};
  size_t output_bytes_max = 64u << 10;
  // If this is true, the command writes to this process's standard error.
  bool shares_errors = false;
};

struct CommandResult {
  int exit_code = 0;
  std::string output;
  // The first kCommandErrorBytesMax bytes of the standard error, with "..." if there were more.
  std::string errors;
};

// Blocks until the command has ended. Any thread may call it. The command inherits no descriptor
// but the standard three, and no blocked or ignored signal. After the first two errors below, it
// has been killed together with its process group.
//   DeadlineExceeded   It did not end within the timeout.
//   ResourceExhausted  It printed more than output_bytes_max.
//   Unavailable        It could not be started, or a signal ended it.
// The messages begin with "it", so the caller has to name the command.
StatusOr<CommandResult> RunCommand(const Command& command);

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_SUBPROCESS_H_
