#include "tools/cli/server/process_stats.h"

#include <poll.h>
#include <sys/resource.h>

#include <fstream>
#include <string>
#include <vector>

namespace quadraft::cli {
namespace {

Duration Of(const timeval& time) { return seconds(time.tv_sec) + microseconds(time.tv_usec); }

// Of the numbers below `end`. Listing /proc/self/fd takes ten times as long, and before Linux 6.2
// nothing else says it.
uint64_t OpenDescriptors(size_t end) {
  std::vector<pollfd> all(end);
  for (size_t i = 0; i < end; ++i) all[i].fd = static_cast<int>(i);
  poll(all.data(), all.size(), 0);
  uint64_t open = 0;
  for (const pollfd& one : all) open += (one.revents & POLLNVAL) == 0;
  return open;
}

}  // namespace

void ReadProcess(node::MachineStats* stats) {
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  stats->cpu = Of(usage.ru_utime) + Of(usage.ru_stime);
  getrusage(RUSAGE_THREAD, &usage);
  stats->loop_cpu = Of(usage.ru_utime) + Of(usage.ru_stime);
  rlimit files = {};
  getrlimit(RLIMIT_NOFILE, &files);
  stats->descriptors_max = files.rlim_cur;

  std::ifstream status("/proc/self/status");  // "VmRSS:     12345 kB"
  std::string name;
  for (uint64_t value = 0; status >> name;) {
    if (name == "FDSize:" && status >> value) stats->descriptors_open = OpenDescriptors(value);
    if (name == "VmSize:" && status >> value) stats->virtual_bytes = value << 10;
    if (name == "VmRSS:" && status >> value) stats->resident_bytes = value << 10;
    std::getline(status, name);
  }
}

}  // namespace quadraft::cli
