// Finds the control groups of this process, and the cores and memory that they let it use.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_CONTROL_GROUP_H_
#define QUADRAFT_TOOLS_CLI_COMMON_CONTROL_GROUP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quadraft::cli {

// Returns the folders of the process's control groups that may have `controller`, of either
// version, and of all groups that they are in. In a container the upper ones cannot be seen, and
// need not be. `root` is the folder that holds /proc and /sys.
std::vector<std::string> ControlGroupFolders(const std::string& root,
                                             const std::string& controller);

// Returns the smallest processor quota of the process's control groups in cores, such as 0.5.
std::optional<double> ProcessorQuota(const std::string& root = "");

// Returns how many cores this process may keep busy: those that it may run on, or the quota of its
// control group rounded up, whichever is less.
uint64_t CoreLimit(const std::string& root = "");

// Returns the bytes of memory that the machine has or the control group allows, whichever is less.
uint64_t MemoryLimit(const std::string& root = "");
// Returns the size of the cache for a command that opens a store itself. A restore may open two.
uint64_t OfflineCacheBytes();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_CONTROL_GROUP_H_
