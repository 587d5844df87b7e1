// The parts of `quadraft query` and `quadraft update` that the shell and `query --data` use.
#ifndef QUADRAFT_TOOLS_CLI_DATA_QUERY_H_
#define QUADRAFT_TOOLS_CLI_DATA_QUERY_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "tools/cli/common/commands.h"
#include "tools/cli/common/prefixes.h"

namespace quadraft::cli {

// Returns the text of the argument or of --file. InvalidArgument means that the options give none
// or two, that the argument is the name of a file, or that the options contradict each other.
StatusOr<std::string> CheckedTextOf(const QueryOptions& options);

struct Statement {
  std::string text;
  bool is_update = false;
  // These declarations go before the text. They have no line end, and errors do not count them.
  std::string prologue = {};
  // If this is not null, tables show prefixed names in place of IRIs.
  const PrefixTable* prefixes = nullptr;
};

// Sends the statement to the first endpoint that takes it, and prints the answer or the error. It
// ignores the text and the file of `options`. Returns the exit code.
Task<int> SendStatement(Env& env, const QueryOptions& options, Statement statement);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_QUERY_H_
