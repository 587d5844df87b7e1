// Generates texts about the program's command line from the definitions that parse it: shell
// completions, the man page and docs/commands.md.
#ifndef QUADRAFT_TOOLS_CLI_GEN_COMMAND_LINE_H_
#define QUADRAFT_TOOLS_CLI_GEN_COMMAND_LINE_H_

#include <string>
#include <string_view>

namespace CLI {
class App;
}

namespace quadraft::cli {

// Returns the text of that `kind`, which is bash, zsh, fish, man or markdown.
std::string AboutCommands(const CLI::App& app, std::string_view kind);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_GEN_COMMAND_LINE_H_
