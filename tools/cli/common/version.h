// What `quadraft --version` says. The formats are asked of the code that writes them.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_VERSION_H_
#define QUADRAFT_TOOLS_CLI_COMMON_VERSION_H_

#include <string>

namespace quadraft::cli {

// "quadraft 0.3.0", then the commit and a line for each format: messages between nodes, log, state,
// and the formats that `upgrade finalize` allows.
std::string VersionText();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_VERSION_H_
