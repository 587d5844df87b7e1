// Tells systemd how it stands with this process (sd_notify(3)): for services of Type=notify.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_SERVICE_MANAGER_H_
#define QUADRAFT_TOOLS_CLI_SERVER_SERVICE_MANAGER_H_

#include <string_view>

namespace quadraft::cli {

// "READY=1", "STOPPING=1", "STATUS=..."; does nothing when no service manager listens.
void TellServiceManager(std::string_view state);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_SERVICE_MANAGER_H_
