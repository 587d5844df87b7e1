// The pages of the console as they were built. None: npm was not there.
#ifndef QUADRAFT_TOOLS_CONSOLE_CONSOLE_FILES_H_
#define QUADRAFT_TOOLS_CONSOLE_CONSOLE_FILES_H_

#include <span>

#include "node/http/console.h"

namespace quadraft::cli {

std::span<const node::ConsoleFile> ConsoleFiles();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CONSOLE_CONSOLE_FILES_H_
