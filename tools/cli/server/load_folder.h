// The files that LOAD <file:///...> may read: those below one folder, where links lead nowhere else.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_LOAD_FOLDER_H_
#define QUADRAFT_TOOLS_CLI_SERVER_LOAD_FOLDER_H_

#include <functional>
#include <string>

#include "core/base/status.h"

namespace quadraft::cli {

// For node::RemoteOptions::read_file. InvalidArgument: there is no such folder. The reader's errors: PermissionDenied (outside),
// NotFound, ResourceExhausted (larger than it may be).
StatusOr<std::function<StatusOr<std::string>(const std::string& path, size_t bytes_max)>> LoadFolder(const std::string& folder);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_LOAD_FOLDER_H_
