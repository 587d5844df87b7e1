// The program's own --help, which shows the first steps and then the commands in groups.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_OVERVIEW_H_
#define QUADRAFT_TOOLS_CLI_COMMON_OVERVIEW_H_

namespace CLI {
class App;
}  // namespace CLI

namespace quadraft::cli {

// Call this after all commands have been added, so that they keep the usual form of help.
void UseGroupedHelp(CLI::App* app);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_OVERVIEW_H_
