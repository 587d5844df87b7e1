// What a shell remembers between statements, and how it runs them.
#ifndef QUADRAFT_TOOLS_CLI_SHELL_SESSION_H_
#define QUADRAFT_TOOLS_CLI_SHELL_SESSION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "tools/cli/common/json_request.h"
#include "tools/cli/common/prefixes.h"
#include "tools/cli/shell/shell.h"

namespace quadraft::cli {

// The methods that return a bool have printed the error if they return false.
class ShellSession {
 public:
  // A request is cancelled when the descriptor `interrupt` is readable. It is -1 in a script.
  ShellSession(const ShellOptions& options, int interrupt)
      : options_(options.query), prologue_(options.prologue), interrupt_(interrupt) {}

  // Checks that the cluster answers, and reads its prefixes.
  bool Open();
  // Runs a query, an update, PREFIX lines, BEGIN, COMMIT or ROLLBACK.
  bool RunStatement(const std::string& text);
  // Runs a line that begins with a backslash, other than \quit.
  bool RunCommand(std::string_view line);
  // Rolls back a transaction that is still open, and then returns false.
  bool Close();

  bool in_transaction() const { return !options_.transaction.empty(); }
  // The session's own declarations hide the stored ones.
  PrefixTable Prefixes() const;
  // Returns the commands, and if `with_terms` is true the dataset's properties and classes.
  std::vector<std::string> WordsToOffer(bool with_terms);

 private:
  using Flow = absl::AnyInvocable<Task<int>(CommandClient&)>;
  // Returns the flow's exit code, or nothing if the user has cancelled it.
  std::optional<int> Run(Flow flow);
  Task<int> ReadPrefixes(CommandClient& client);
  Task<int> ReadTerms(CommandClient& client);
  Task<int> Begin(CommandClient& client, bool read_only);
  Task<int> End(CommandClient& client, bool commits);
  bool Declare(const std::string& text);
  std::optional<int> Send(const std::string& text, bool is_update);

  QueryOptions options_;
  const std::string prologue_;
  const int interrupt_;
  bool timing_ = interrupt_ >= 0;
  PrefixTable stored_, declared_;
  // This is empty until Tab needs it, and again after a change of the data.
  std::optional<std::vector<std::string>> terms_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SHELL_SESSION_H_
