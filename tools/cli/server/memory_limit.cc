#include "tools/cli/server/memory_limit.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

// The program links jemalloc, except under the sanitizers. Users of the library may not.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" [[gnu::weak]] int mallctl(const char*, void*, size_t*, void*, size_t);

namespace quadraft::cli {
namespace {

// The default cache is a quarter of the memory beyond the first gigabyte, which a small node needs for its requests.
constexpr uint64_t kDefaultCacheShare = 4, kUncachedBytes = 1u << 30;
constexpr uint64_t kDefaultCacheBytesMin = 256u << 20;
constexpr uint64_t kDefaultBackgroundWorkersMax = 8;

// What a node takes before it has anything to do, and for its log and recent rows.
// With two hundred clients that ask for large sorts, groups and joins at once, some 300 MB are held beside what queries count.
constexpr uint64_t kNodeBytes = 320u << 20;
constexpr uint64_t kNodeShare = 16;
constexpr uint64_t kLogEntriesShare = 16, kWriteBufferShare = 64;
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
  mallopt(M_ARENA_MAX, static_cast<int>(std::max<uint64_t>(4, CoreLimit())));
  // Larger blocks come from the system one by one. By itself the library raises this to 32 MiB as soon as such a block is freed.
  mallopt(M_MMAP_THRESHOLD, 1 << 20);
  mallopt(M_TRIM_THRESHOLD, 8 << 20);
}

void ReleaseFreeMemory() {
  // By itself jemalloc keeps free pages for ten seconds. The number 4096 names all of its arenas.
  if (mallctl != nullptr) mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0);
  malloc_trim(0);
}

MemoryShares ShareMemory(uint64_t limit, uint64_t cache_wanted) {
  MemoryShares shares;
  const uint64_t spare = limit - std::min(limit, kNodeBytes);
  shares.cache = std::min({cache_wanted, limit / 4, std::max(limit / 16, spare * 3 / 8)});
  shares.request_bodies = std::clamp(limit / 8, kBodiesBytesMin, kBodiesBytesMax);
  shares.log_entries = limit / kLogEntriesShare;
  shares.write_buffer = limit / kWriteBufferShare;
  const uint64_t taken = shares.cache + kNodeBytes + limit / kNodeShare;
  // Half of what is left: updates, whose write sets nobody counts, may take as much again.
  shares.queries = std::max(limit / 16, limit > taken ? (limit - taken) / 2 : 0);
  return shares;
}

uint64_t DefaultCacheBytes(uint64_t memory_limit) {
  return std::max((memory_limit - std::min(memory_limit, kUncachedBytes)) / kDefaultCacheShare, kDefaultCacheBytesMin);
}

uint64_t OffloadThreads(uint64_t cores) { return std::max<uint64_t>(cores, 2) - 1; }

uint64_t DefaultBackgroundWorkers(uint64_t cores) { return std::clamp<uint64_t>(cores / 2, 1, kDefaultBackgroundWorkersMax); }

uint64_t DefaultIoThreads(uint64_t cores) {
  // A smaller machine has no core to spare, and more threads than these would wait for the loop.
  constexpr uint64_t kCoresMin = 4, kThreadsMax = 4;
  return cores < kCoresMin ? 1 : 1 + std::min(cores / 2, kThreadsMax);
}

}  // namespace quadraft::cli
