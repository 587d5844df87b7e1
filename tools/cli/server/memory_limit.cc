#include "tools/cli/server/memory_limit.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace quadraft::cli {
namespace {

// Of the group at `folder` and all that it is in: in a container the upper ones cannot be seen, and need not be.
uint64_t LimitOfGroup(const std::string& tree, std::string folder, const std::string& file) {
  uint64_t limit = UINT64_MAX;
  while (true) {
    uint64_t bytes = 0;
    if (std::ifstream(tree + folder + "/" + file) >> bytes) limit = std::min(limit, bytes);  // "max" is no number.
    const size_t slash = folder.rfind('/');
    if (slash == std::string::npos) return limit;
    folder.resize(slash);
  }
}

// What a node takes before it has anything to do, and for its log and recent rows.
// With two hundred clients that ask for large sorts, groups and joins at once, some 300 MB are held beside what queries count.
constexpr uint64_t kNodeBytes = 320u << 20;
constexpr uint64_t kNodeShare = 16;
constexpr uint64_t kBodiesBytesMin = 64u << 20;  // One request of the largest size.
constexpr uint64_t kBodiesBytesMax = 512u << 20;

}  // namespace

uint64_t ProcessMemory() {
  uint64_t size = 0, resident = 0;  // In pages.
  std::ifstream("/proc/self/statm") >> size >> resident;
  return resident * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

void TuneAllocator() {
  // Each arena keeps what it once held, and by itself the library makes eight for each core.
  mallopt(M_ARENA_MAX, static_cast<int>(std::max(4L, sysconf(_SC_NPROCESSORS_ONLN))));
  // Larger blocks come from the system one by one. By itself the library raises this to 32 MiB as soon as such a block is freed.
  mallopt(M_MMAP_THRESHOLD, 1 << 20);
  mallopt(M_TRIM_THRESHOLD, 8 << 20);
}

MemoryShares ShareMemory(uint64_t limit, uint64_t cache_wanted) {
  MemoryShares shares;
  shares.cache = std::min(cache_wanted, limit / 4);
  shares.request_bodies = std::clamp(limit / 8, kBodiesBytesMin, kBodiesBytesMax);
  const uint64_t taken = shares.cache + kNodeBytes + limit / kNodeShare;
  // Half of what is left: updates, whose write sets nobody counts, may take as much again.
  shares.queries = std::max(limit / 16, limit > taken ? (limit - taken) / 2 : 0);
  return shares;
}

uint64_t MemoryLimit(const std::string& root) {
  uint64_t limit = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGE_SIZE));
  const std::string groups = root + "/sys/fs/cgroup";
  std::ifstream in(root + "/proc/self/cgroup");  // "0::/path" of version 2, "7:memory:/path" of version 1.
  for (std::string line; std::getline(in, line);) {
    const size_t controllers = line.find(':') + 1, path = line.find(':', controllers) + 1;
    if (controllers == 0 || path == 0) continue;
    const std::string names = line.substr(controllers, path - 1 - controllers);
    if (names.empty()) limit = std::min(limit, LimitOfGroup(groups, line.substr(path), "memory.max"));
    if (names == "memory") limit = std::min(limit, LimitOfGroup(groups + "/memory", line.substr(path), "memory.limit_in_bytes"));
  }
  return limit;
}

}  // namespace quadraft::cli
