#include "tools/cli/common/control_group.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <fstream>

namespace quadraft::cli {

std::vector<std::string> ControlGroupFolders(const std::string& root,
                                             const std::string& controller) {
  std::vector<std::string> folders;
  std::ifstream in(
      root + "/proc/self/cgroup");  // "0::/path" of version 2, "7:cpu,cpuacct:/path" of version 1.
  for (std::string line; std::getline(in, line);) {
    const size_t controllers = line.find(':') + 1, path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0) continue;
    const std::string names = line.substr(controllers, path - 1 - controllers);
    if (!names.empty() && ("," + names + ",").find("," + controller + ",") == std::string::npos)
      continue;
    const std::string tree = root + "/sys/fs/cgroup" + (names.empty() ? "" : "/" + controller);
    for (std::string folder = line.substr(path);; folder.resize(folder.rfind('/'))) {
      folders.push_back(tree + folder);
      if (folder.find('/') == std::string::npos) break;
    }
  }
  return folders;
}

std::optional<double> ProcessorQuota(const std::string& root) {
  std::optional<double> least;
  for (const std::string& folder : ControlGroupFolders(root, "cpu")) {
    double quota = 0, period = 0;  // A group without a quota has "max" or -1.
    if (!(std::ifstream(folder + "/cpu.max") >> quota >> period)) {
      std::ifstream(folder + "/cpu.cfs_quota_us") >> quota;
      std::ifstream(folder + "/cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0 && (!least || quota / period < *least)) least = quota / period;
  }
  return least;
}

uint64_t CoreLimit(const std::string& root) {
  cpu_set_t allowed;
  int64_t cores = sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                      ? CPU_COUNT(&allowed)
                      : sysconf(_SC_NPROCESSORS_ONLN);
  if (const std::optional<double> quota = ProcessorQuota(root))
    cores = std::min(cores, static_cast<int64_t>(std::ceil(*quota)));
  return static_cast<uint64_t>(std::max<int64_t>(cores, 1));
}

uint64_t MemoryLimit(const std::string& root) {
  uint64_t limit = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) *
                   static_cast<uint64_t>(sysconf(_SC_PAGE_SIZE));
  for (const std::string& folder : ControlGroupFolders(root, "memory")) {
    // The kernel throttles a group above memory.high, which would delay the node's heartbeats.
    for (const char* file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      uint64_t bytes = 0;
      if (std::ifstream(folder + file) >> bytes)
        limit = std::min(limit, bytes);  // "max" is no number.
    }
  }
  return limit;
}

uint64_t OfflineCacheBytes() {
  constexpr uint64_t kShare = 5;
  return MemoryLimit() / kShare;
}

}  // namespace quadraft::cli
