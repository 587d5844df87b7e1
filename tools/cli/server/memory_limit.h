// How much memory this process may come to use: what the machine has, or its control group allows (of either version), whichever is less;
// and what each part of a node gets of it.
//
//   const MemoryShares shares = ShareMemory(MemoryLimit(), /*cache_wanted=*/256u << 20);
#ifndef QUADRAFT_TOOLS_CLI_SERVER_MEMORY_LIMIT_H_
#define QUADRAFT_TOOLS_CLI_SERVER_MEMORY_LIMIT_H_

#include <cstdint>
#include <string>

#include "tools/cli/common/control_group.h"

namespace quadraft::cli {

// Returns the size of the pool for offloaded work, which leaves one core to the event loop.
uint64_t OffloadThreads(uint64_t cores);

// These return the sizes that a node uses unless its settings name others.
uint64_t DefaultCacheBytes(uint64_t memory_limit);
uint64_t DefaultBackgroundWorkers(uint64_t cores);
// The result includes the event loop, as the setting io-threads does.
uint64_t DefaultIoThreads(uint64_t cores);

// Bytes that this process has in memory now; 0: the system does not say.
uint64_t ProcessMemory();

// Upper bounds in bytes that a node keeps by itself. Together they are well below the limit: the
// store's recent rows, connections, updates under way and the allocator's holes need the rest.
struct MemoryShares {
  uint64_t cache = 0;           // Blocks of the store.
  uint64_t queries = 0;         // All queries and the WHERE parts of updates together.
  uint64_t request_bodies = 0;  // Requests while they are read.
  // These two lower the defaults on a small machine. Each may be used twice over for a while.
  uint64_t log_entries = 0, write_buffer = 0;
};
// The cache gets `cache_wanted`, but at most a quarter, and less than that below 1 GiB.
MemoryShares ShareMemory(uint64_t limit, uint64_t cache_wanted);

// Has the C library give freed memory back to the system: long-running queries leave by themselves as much unused memory behind
// as they had. Before the first thread is started.
void TuneAllocator();
// Gives the system the free pages in the middle of the heaps, which the allocator keeps by itself.
// This takes some milliseconds.
void ReleaseFreeMemory();

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_MEMORY_LIMIT_H_
