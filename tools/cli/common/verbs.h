// Gives all kinds of resources the same verbs: list, create, show, set and drop.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_VERBS_H_
#define QUADRAFT_TOOLS_CLI_COMMON_VERBS_H_

namespace CLI {
class App;
}  // namespace CLI

namespace quadraft::cli {

// Adds the common verb where a command has another word for it, and makes `list` the default. Call
// this after all commands have been added. The commands then see only their own words.
void AddCommonVerbs(CLI::App* app);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_VERBS_H_
