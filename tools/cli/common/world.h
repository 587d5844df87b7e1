// A production world for one client command: runs one flow to its end.
//
//   return RunFlow(options.common, [&](Env& env) -> Task<int> { ... co_return 0; });
#ifndef QUADRAFT_TOOLS_CLI_COMMON_WORLD_H_
#define QUADRAFT_TOOLS_CLI_COMMON_WORLD_H_

#include <optional>

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/commands.h"

namespace quadraft::net {
struct TlsOptions;
}  // namespace quadraft::net

namespace quadraft::cli {

// Applies the flags that begin with --tls-. InvalidArgument names a suite that is not known.
Status SetClientTls(const ClientCommon& common, net::TlsOptions* tls);

// The flow's result; 1 with the reason on stderr when the world could not be made.
int RunFlow(const ClientCommon& common, absl::AnyInvocable<Task<int>(Env&)> flow);

// Does the same, but abandons the flow as soon as the descriptor `interrupt` is readable, and then
// returns nothing. That closes the flow's connections, on which a node ends their queries.
std::optional<int> RunInterruptibleFlow(const ClientCommon& common, int interrupt,
                                        absl::AnyInvocable<Task<int>(Env&)> flow);

// "quadraft: " and the error's message on stderr, and what to do next when it is known from the code. Returns the exit code.
int Complain(const Status& status);
// The same for what only reads: its outcome is never in doubt.
int ComplainOfRead(const Status& status);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_WORLD_H_
